/* After rows have refused a rule of a release: gives the tables as much of it as they take.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/unit.h>
#include <macro.cell.h>
#include <ops_rules.cell.h>

static int schema_without_expiry(struct cell_call *call, const struct schema *now,
				 struct schema **ret)
{
	struct table_table table = *now->told;
	struct table_index *indexes =
		cell_arena_calloc(cell_arena(call), table.n_indexes, sizeof *indexes);
	struct cell_bytes body;

	if (!indexes)
		return no_memory(cell_error_slot(call), "table %s", table.name);
	table.indexes = indexes;
	table.n_indexes = 0;
	/* Key 0 is the primary one. */
	for (size_t i = 0; i < now->told->n_indexes; i++)
		if (i + 1 != now->expires)
			indexes[table.n_indexes++] = now->told->indexes[i];
	body = message_encode(cell_arena(call), &table_table_type, &table);
	if (!body.at)
		return no_memory(cell_error_slot(call), "table %s", table.name);
	return schema_new(ret, body.at, body.len, cell_error_slot(call));
}

/* No row can refuse this step. */
static int expiry_end(struct cell_call *call, const struct rules_engine *engine,
		      const char *program, const struct schema *now)
{
	struct macro_provision_request request = { .program = program };
	cell_cleanup(schema_freep) struct schema *wanted = NULL;
	struct derived next;
	int r = schema_without_expiry(call, now, &wanted);

	if (r < 0)
		return r;
	r = rules_restore(&next, (struct rules_pair){ .wanted = wanted, .now = now },
			  &(struct rules_scope){ 0 }, cell_arena(call),
			  cell_error_slot(call));
	if (next.schema)
		r = rules_declared_add(call, engine, &next, &request)
			    ?: rules_migrate(call, engine, &request);
	schema_free(next.schema);
	return r;
}

/* A shared table changes in one step, since another program may want its expiry. */
static int expiries_end(struct cell_call *call, const struct rules_engine *engine,
			const struct ops_rules_request *in)
{
	cell_cleanup(rules_known_deinit) struct known known = { 0 };
	int r = rules_known_read(call, engine, in->program, in->tables, in->n_tables, &known);

	for (size_t i = 0; r == 0 && i < known.n; i++) {
		const struct rules_pair pair = known.at[i];

		if (!pair.now->told->shared && expiry_is_new(pair.wanted, pair.now))
			r = expiry_end(call, engine, in->program, pair.now);
	}
	return r;
}

int rules_migrate_partly(struct cell_call *call, const struct rules_engine *engine,
			 const struct ops_rules_request *in,
			 const struct macro_provision_request *request)
{
	struct cell_error first = { .code = 0 };

	for (size_t i = 0; i < request->n_declared; i++) {
		const struct macro_provision_request one = { .program = request->program,
							     .declared =
								     &request->declared[i],
							     .n_declared = 1 };

		if (rules_migrate(call, engine, &one) < 0 && !first.code)
			first = *cell_error(call);
	}
	if (!first.code)
		return 0;
	return expiries_end(call, engine, in)
		       ?: cell_refuse(call, first.code, "%s", first.text);
}
