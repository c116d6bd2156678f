/* It adds a linked record, which libcell finds. So the database's text stays as it is. */
#include "macro_table.h"

#include "client/name.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/external.h>
#include <cell/row.h>
#include <string.h>

/* The layout is struct cell_cache_table. */
static const char record[] =
	"int cell_cache_get(struct cell_call *, const void *, const void *, void *, uint64_t *);\n"
	"void cell_cache_skip(struct cell_call *);\n"
	"static const struct {\n"
	"\tstruct cell_linked linked;\n"
	"\tconst struct cell_table *table;\n"
	"\tint (*get)(struct cell_call *, const void *, const void *, void *, uint64_t *);\n"
	"\tvoid (*skip)(struct cell_call *);\n"
	"\tuint64_t ttl_ms;\n"
	"} cell_cache_table_$NOUN$ = {\n";

static const char link[] =
	"cell_cache_get, cell_cache_skip, $ttl$u\n};\n"
	"static const struct cell_linked *const cell_cache_table_$NOUN$_link\n"
	"\t__attribute__((used, retain, section(\"cell_linked\"))) =\n"
	"\t\t&cell_cache_table_$NOUN$.linked;\n";

static const char *database_of(const struct cell_macro_work *work)
{
	const struct macro_attribute *table = table_engine_attribute(work, "table");

	return table ? table->ns : "db";
}

int table_check(struct cell_macro_work *work, const struct macro_attribute *mine, void *,
		struct cell_wrapper *)
{
	const char *tag = cell_macro_declaration(work)->name, *ns = database_of(work);
	const struct facts *engine = table_engine_of_namespace(ns);

	if (!table_engine_attribute(work, "table")) {
		(void)cell_macro_refuse(work, mine, NULL, "'%s' is not a table", tag);
		cell_macro_note(work, "write: struct [[db::table, cache::table]] %s {", tag);
		return CELL_INVALID_ARGUMENT;
	}
	if (table_engine_has(engine, ENGINE_SEES_ALL_WRITES) ||
	    cell_macro_has(work, ns, "outside_writes"))
		return 0;
	(void)cell_macro_refuse(work, mine, NULL,
				"the cache would miss what SQL and cascades do to '%s'", tag);
	if (!table_engine_has(engine, ENGINE_OUTSIDE_WRITES))
		cell_macro_note(work, "%s cannot report those writes", engine->name);
	else if (cell_macro_has(work, ns, "encrypted"))
		cell_macro_note(work,
				"%s::outside_writes would tell it, but a table with "
				"encrypted columns cannot have that",
				ns);
	else
		cell_macro_note(
			work,
			"add %s::outside_writes beside %s::table, unless that is external",
			ns, ns);
	return CELL_INVALID_ARGUMENT;
}

int table_plan(struct cell_macro_work *work, const struct macro_attribute *mine, const void *)
{
	return cell_plan_header(work, "<cell/linked.h>")
		       ?: cell_plan_wants(work, mine, database_of(work), "table", false);
}

int table_facts(struct cell_macro_work *work, const struct macro_attribute *mine,
		struct reader_facts *ret_facts)
{
	struct cell_bytes fact;
	int r = cell_macro_query(work, database_of(work), "table", &fact.at, &fact.len, NULL);

	if (r == 0)
		r = message_decode(cell_arena(cell_macro_call(work)), &reader_facts_type,
				   fact, ret_facts, NULL);
	if (r < 0 || !ret_facts->table)
		return cell_macro_refuse(work, mine, NULL, "%s:: has not described the table",
					 database_of(work));
	if (table_is_external(ret_facts->table))
		return cell_macro_refuse(work, mine, NULL, EXTERNAL_UNWATCHED_TEXT,
					 ret_facts->table->name);
	return 0;
}

/* Whether the member NAME has a type that only its database can compare. */
static bool is_foreign(struct cell_macro_work *work, const char *name)
{
	const struct macro_type *table =
		cell_macro_type(work, cell_macro_declaration(work)->type);

	for (size_t i = 0; i < table->n_members; i++) {
		const struct macro_member *member = &table->members[i];

		if (strcmp(member->name, name) == 0)
			return cell_macro_find(member->attributes, member->n_attributes,
					       database_of(work), "type");
	}
	return false;
}

/* Equal keys must have equal names, and 0.0 equals -0.0. */
static int key_check(struct cell_macro_work *work, const struct table_table *table)
{
	const struct table_column *column;

	for (size_t i = 0; (column = memo_key_column(table, i)); i++) {
		if (is_foreign(work, column->name))
			return cell_macro_refuse_member(
				work, column->name,
				"'%s' may have several spellings, so it cannot be the key of a cached table",
				column->name);
		if (column->type == TABLE_COLUMN_TYPE_DECIMAL)
			return cell_macro_refuse_member(
				work, column->name,
				"'%s' is a cell_decimal, so it cannot be the key of a cached table",
				column->name);
		if (column->type == TABLE_COLUMN_TYPE_FLOAT ||
		    column->type == TABLE_COLUMN_TYPE_DOUBLE)
			return cell_macro_refuse_member(
				work, column->name,
				"'%s' is a floating-point number, so it cannot be the key of "
				"a cached table",
				column->name);
	}
	return 0;
}

int table_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *)
{
	struct reader_facts facts;
	struct cell_piece *piece;
	int r = table_facts(work, mine, &facts);

	if (r == 0)
		r = key_check(work, facts.table);
	if (r < 0)
		return r;
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	cell_kit_put(piece, record);
	cell_piece_put(piece, "\t{ %d, sizeof cell_cache_table_%s }, &cell_%s_table, ",
		       CELL_LINKED_GETTER, cell_macro_declaration(work)->name, facts.prefix);
	cell_kit_put(piece, link);
	return 0;
}
