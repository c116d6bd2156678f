#include "macro_mutations.h"

#include "reader.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>

#define SERIES(kind) "\t\t\"table_mutations_total\\nkind:" kind "\\ntable:$table$\",\n"
/* In the order of enum cell_write_kind. */
#define ALL_SERIES SERIES("put") SERIES("insert") SERIES("update") SERIES("delete")

static const char text[] =
	"void cell_telemetry_mutation(struct cell_call *, const void *, enum cell_write_kind);\n"
	"__attribute__((constructor)) static void cell_telemetry_observe_$prefix$(void)\n"
	"{\n"
	"\tstatic const char *const cell_series[] = {\n" ALL_SERIES "\t};\n"
	"\tstatic struct cell_table_observer cell_observer = {\n"
	"\t\t&cell_$prefix$_table, cell_telemetry_mutation, cell_series, 0\n"
	"\t};\n\n"
	"\tcell_table_observe(&cell_observer);\n"
	"}\n";

int mutations_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const void *)
{
	const struct macro_attribute *table = table_engine_attribute(work, "table");

	if (!table)
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' is not a table; add db::table",
					 cell_macro_declaration(work)->name);
	return cell_plan_header(work, "<cell/observe.h>")
		       ?: cell_plan_wants(work, mine, table->ns, "table", false);
}

int mutations_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *)
{
	const char *engine = table_engine_attribute(work, "table")->ns;
	struct reader_facts facts;
	struct cell_bytes fact;

	if (cell_macro_query(work, engine, "table", &fact.at, &fact.len, NULL) < 0 ||
	    message_decode(cell_arena(cell_macro_call(work)), &reader_facts_type, fact,
			   &facts, NULL) < 0)
		return cell_macro_refuse(work, mine, NULL, "%s:: has not described the table",
					 engine);
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE),
			    text,
			    (const char *const[]){ "prefix", facts.prefix, "table",
						   cell_macro_declaration(work)->name,
						   NULL });
	return 0;
}
