/* Keeps a start from changing a table of a deployed cell, unless the mesh wants its version.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/migrate.h>
#include <cell/macro.h>
#include <core.cell.h>
#include <ops_starts.cell.h>
#include <string.h>

#define NUCLEUS       "nucleus"
#define DEPLOYED_TEXT "%s is deployed, so only `cell deploy` changes its table %s"
/* A version that has passed must start without a majority, so it waits only this long. */
#define GLANCE_MS 500
/* For the nucleus, which may have to ask another node. */
#define ASK_MS 15000

static bool is_deployed(struct cell_call *call, const char *cell)
{
	return core_get_deployment(call, &(struct core_deployment_request){ .cell = cell },
				   &(struct core_deployment){ 0 }) == 0;
}

/* The table that the start of NEXT would migrate, or replace by one of another mode. */
static int changed_find(struct cell_call *call, const struct schema *next,
			struct history *ret)
{
	const struct table_table *table = next->told;
	const enum table_mode mode = table_mode_of(table);
	int r = rules_table_read(call, mode, table->store, table->name, ret);

	if (r < 0)
		return r;
	if (ret->n || rules_n_modes() == 1)
		return rules_unmigrated_find(call, next, ret);
	/* The start itself judges a table with rows, and a mode that does not answer. */
	for (size_t i = 0; i < rules_n_modes(); i++) {
		struct rules_count count = { 0 };

		r = rules_engine.count(call, rules_engine.self, rules_modes[i], table->store,
				       table->name, &count);
		if (r == 0 && !count.n_rows && rules_modes[i] != mode)
			return rules_table_read(call, rules_modes[i], table->store,
						table->name, ret);
	}
	return rules_unmigrated_find(call, next, ret);
}

/* ---- a start by hand ---- */

static bool is_same_table(struct cell_call *call, struct cell_bytes body,
			  const struct table_table *table)
{
	struct past its;

	if (rules_past_decode(call, body, &its) < 0 ||
	    strcmp(its.table->store, table->store) != 0)
		return false;
	return strcmp(its.table->name, table->name) == 0 ||
	       strcmp(its.table->name, former_name(table)) == 0;
}

/* Set *RET_CELL if a deployed instance here has declared TABLE, perhaps at run time. */
static int instance_find(struct cell_call *call, const struct table_table *table,
			 const char **ret_cell)
{
	struct running_tables uses;
	int r = rules_uses_read(call, &uses);

	for (size_t i = 0; r == 0 && i < uses.n_tables; i++) {
		const struct running_table *use = &uses.tables[i];
		const struct cell_bytes body = { .at = use->body, .len = use->n_body };

		if (use->instance && is_same_table(call, body, table) &&
		    is_deployed(call, use->program))
			*ret_cell = use->program;
	}
	return r;
}

/* Set *RET_CELL if the release of a deployed cell declares TABLE. */
static int release_find(struct cell_call *call, const struct table_table *table,
			const char **ret_cell)
{
	const char *const names[] = { table->name, former_name(table) };
	const struct ops_declared_request request = { .names = names, .n_names = 2 };
	struct ops_declared_tables found;
	struct core_cell_page page;
	int r = core_list_cells(call, &(struct core_list_request){ .cell = NUCLEUS }, &page);

	/* A node without a nucleus has no deployments, and a call would start one. */
	if (r < 0 || !page.n_cells || page.cells->of_user ||
	    page.cells->state == CORE_INSTANCE_STATE_GONE)
		return r;
	r = ops_table_starts_list_declared(cell_within_ms(cell_to(call, NUCLEUS, 0), ASK_MS),
					   &request, &found);
	/* The nucleus is of an earlier release. */
	if (r == CELL_UNIMPLEMENTED)
		return 0;
	for (size_t i = 0; r == 0 && i < found.n_tables; i++) {
		const struct ops_declared_table *it = &found.tables[i];
		const struct cell_bytes body = { .at = it->body, .len = it->n_body };

		if (is_same_table(call, body, table))
			*ret_cell = it->program;
	}
	return r;
}

/* Set *RET_CELL if a deployed cell uses TABLE. */
static int user_find(struct cell_call *call, const struct table_table *table,
		     const char **ret_cell)
{
	if (table->shared)
		return instance_find(call, table, ret_cell)
			       ?: release_find(call, table, ret_cell);
	if (is_deployed(call, table->store))
		*ret_cell = table->store;
	return 0;
}

/* Fail if NEXT would change the table of a deployed cell. */
static int manual_check(struct cell_call *call, const struct schema *next)
{
	const char *cell = NULL;
	struct history history;
	int r = user_find(call, next->told, &cell);

	if (r < 0 || !cell)
		return r;
	r = changed_find(call, next, &history);
	if (r < 0 || !history.n)
		return r;
	return cell_refuse(call, CELL_FAILED_PRECONDITION, DEPLOYED_TEXT, cell,
			   history.at->table->name);
}

/* ---- a build ---- */

/* As changed_find(). But a build also takes a table back to a declaration that it has had. */
static int rebuilt_find(struct cell_call *call, const struct schema *next,
			struct history *ret)
{
	const struct table_table *table = next->told;
	cell_cleanup(schema_freep) struct schema *now = NULL;
	struct migration migration = { 0 };
	int r = changed_find(call, next, ret);

	if (r < 0 || ret->n)
		return r;
	r = rules_table_read(call, table_mode_of(table), table->store, table->name, ret);
	if (r < 0 || !ret->n)
		return r;
	r = schema_new(&now, ret->at->body.at, ret->at->body.len, cell_error_slot(call));
	if (r == 0 && migration_plan(&migration, now, next, NULL, cell_arena(call)) == 0 &&
	    !migration.n_steps)
		ret->n = 0;
	return r;
}

/* The build of a deployed program only checks. But another program may share its table. */
static int build_check(struct cell_call *call, const struct schema *next)
{
	const char *cell = NULL;
	struct history history;
	int r = next->told->shared ? user_find(call, next->told, &cell) : 0;

	if (r < 0 || !cell)
		return r;
	r = rebuilt_find(call, next, &history);
	if (r < 0 || !history.n)
		return r;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   DEPLOYED_TEXT "; build this program on a node outside the mesh",
			   cell, history.at->table->name);
}

/* ---- an instance of a deployed cell ---- */

/*
 * Its node may have been cut off since it began, and may have missed the end of its rollout.
 * GLANCE is CALL with a short deadline.
 */
static int instance_check(struct cell_call *call, struct cell_call *glance,
			  const struct schema *next)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const struct ops_confirm_request request = { .program = peer->cell,
						     .instance = peer->instance };
	struct history history;
	int r = changed_find(glance, next, &history);

	if (r == 0 && !history.n)
		return 0;
	r = ops_table_starts_confirm(cell_within_ms(cell_to(call, NUCLEUS, 0), ASK_MS),
				     &request);
	/* The nucleus may be of an earlier release. */
	if (r == 0 || r == CELL_UNIMPLEMENTED)
		return 0;
	return cell_wrap(
		cell_error_slot(call), r,
		"table %s stays as it is, since the mesh has not confirmed this version",
		next->told->name);
}

/* ---- all tables of a start ---- */

int rules_check_start(struct cell_macro_work *work)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_peer *peer = cell_call_peer(call);
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);
	const bool is_build = facts_caller_is(call, "macro");
	struct cell_call *glance;
	bool is_manual;

	/* The other cells that come with Cell provision their own tables. */
	if (!rules_engine.tables || (facts_of_caller(call) && !is_build))
		return 0;
	is_manual = peer->is_outside || !is_deployed(call, peer->cell);
	glance = cell_within_ms(call, GLANCE_MS);
	for (size_t i = 0; i < n; i++) {
		cell_cleanup(schema_freep) struct schema *next = NULL;
		int r;

		/* The engine refuses a damaged declaration itself. */
		if (all[i]->attribute == RULES_NOT_A_START ||
		    schema_new(&next, all[i]->body, all[i]->n_body,
			       &(struct cell_error){ 0 }) < 0)
			continue;
		if (is_build)
			r = build_check(call, next);
		else if (is_manual)
			r = manual_check(call, next);
		else
			r = instance_check(call, glance, next);
		if (r < 0)
			return cell_provision_refuse(work, all[i], r, "%s",
						     cell_error(call)->text);
	}
	return 0;
}
