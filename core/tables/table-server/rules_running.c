/*
 * Compares tables with the programs that run. A start cannot tell a change back from an old
 * program, whose cascade or expiry would delete rows. So the owner decides.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <ops_running.cell.h>
#include <string.h>

struct finding {
	struct ops_table_use use;
	struct macro_provision_request
		migration; /* empty if the table has the program's rules */
};

struct findings {
	const struct finding *at; /* the oldest start first */
	size_t n;
};

static int finding_add(struct cell_call *call, const struct rules_engine *engine,
		       const char *program, const struct known *known, size_t i,
		       struct findings *all)
{
	const struct rules_scope scope = { .tables = known->at, .n_tables = known->n };
	const struct rules_pair pair = known->at[i];
	const struct table_table *table = pair.now->told;
	const char *cell = engine->tables->cell;
	struct finding it = { .use.program = program, .migration.program = program };
	struct derived next;
	int r = rules_restore(&next, pair, &scope, cell_arena(call), cell_error_slot(call));

	/* No migration helps such a program, and its calls fail. */
	if (!next.schema && migration_harms(pair.wanted, pair.now, NULL))
		return 0;
	if (next.schema)
		r = rules_declared_add(call, engine, &next, &it.migration);
	schema_free(next.schema);
	it.use.is_local = table_mode_of(table) == TABLE_LOCAL &&
			  !table_engine_has(table_engine_of_cell(cell), ENGINE_SAME_ROWS);
	it.use.table = cell_arena_printf(cell_arena(call), "%s:%s/%s", cell, table->store,
					 table->name);
	if (!it.use.table)
		return no_memory(cell_error_slot(call), "table %s", table->name);
	if (r < 0)
		it.use.fault = cell_arena_printf(cell_arena(call),
						 "table %s cannot get its rules: %s",
						 it.use.table, cell_error(call)->text);
	return cell_append(call, all->n, all->at, it);
}

/* Whether a later instance of the program has made the same declaration. */
static bool is_repeated(const struct running_tables *starts, size_t i)
{
	const struct running_table *table = &starts->tables[i];

	for (const struct running_table *it = table + 1;
	     it < starts->tables + starts->n_tables; it++)
		if (strcmp(it->program, table->program) == 0 && it->n_body == table->n_body &&
		    memcmp(it->body, table->body, it->n_body) == 0)
			return true;
	return false;
}

static int program_compare(struct cell_call *call, const struct rules_engine *engine,
			   const struct running_tables *starts, const char *program,
			   struct findings *all)
{
	cell_cleanup(rules_known_deinit) struct known known = { 0 };
	const struct cell_bytes *bodies = NULL;
	size_t n = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < starts->n_tables; i++) {
		const struct running_table *table = &starts->tables[i];
		const struct cell_bytes body = { .at = table->body, .len = table->n_body };

		if (strcmp(table->program, program) == 0 && !is_repeated(starts, i))
			r = cell_append(call, n, bodies, body);
	}
	if (r == 0)
		r = rules_known_read(call, engine, program, bodies, n, &known);
	for (size_t i = 0; r == 0 && i < known.n; i++)
		r = finding_add(call, engine, program, &known, i, all);
	return r;
}

static bool is_first_of_program(const struct running_tables *starts, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (strcmp(starts->tables[k].program, starts->tables[i].program) == 0)
			return false;
	return true;
}

static bool some_have_rules(const struct findings *all, const char *table)
{
	for (const struct finding *it = all->at; it < all->at + all->n; it++)
		if (!it->migration.n_declared && !it->use.fault &&
		    strcmp(it->use.table, table) == 0)
			return true;
	return false;
}

/* A restored copy would change the original's table. */
static const char *caution_of(const struct rules_engine *engine)
{
	if (table_engine_has(table_engine_of_cell(engine->tables->cell), ENGINE_SAME_ROWS))
		return " (not in a drill)";
	return "";
}

static int compare(struct cell_call *call, void *engine, const struct ops_compare_request *,
		   struct ops_comparison *out)
{
	struct running_tables starts;
	struct findings all = { 0 };
	int r;

	if (!cell_call_peer(call)->is_owner && !facts_caller_is(call, "nucleus"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	r = rules_starts_read(call, &starts);
	for (size_t i = 0; r == 0 && i < starts.n_tables; i++)
		if (is_first_of_program(&starts, i))
			r = program_compare(call, engine, &starts, starts.tables[i].program,
					    &all);
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		struct ops_table_use use = all.at[i].use;

		if (some_have_rules(&all, use.table))
			use.fault = "";
		else if (!use.fault)
			use.fault = cell_arena_printf(
				cell_arena(call),
				"its table has the rules of another version; start that version, or change the table%s: cell db apply-rules %s %s",
				caution_of(engine), use.table, use.program);
		if (!use.fault)
			return no_memory(cell_error_slot(call), "table %s", use.table);
		r = cell_append(call, out->n_uses, out->uses, use);
	}
	return r;
}

static int apply(struct cell_call *call, void *engine, const struct ops_table_use *in,
		 struct ops_table_use *out)
{
	struct running_tables starts;
	struct findings all = { 0 };
	int r;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	r = rules_starts_read(call, &starts)
		    ?: program_compare(call, engine, &starts, in->program, &all);
	if (r < 0)
		return r;
	for (size_t i = all.n; i-- > 0;) {
		const struct finding *it = &all.at[i];

		if (strcmp(it->use.table, in->table) != 0)
			continue;
		if (it->use.fault)
			return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s",
					   it->use.fault);
		*out = it->use;
		return it->migration.n_declared ? rules_migrate(call, engine, &it->migration)
						: 0;
	}
	return cell_refuse(call, CELL_NOT_FOUND,
			   "no instance of '%s' on this node uses table %s", in->program,
			   in->table);
}

int rules_running_serve(struct cell_call *call, struct rules_engine *engine)
{
	static const struct ops_running_rules_handlers handlers = { .compare = compare,
								    .apply = apply };

	return cell_serve(call, &ops_running_rules_service, &handlers, engine);
}
