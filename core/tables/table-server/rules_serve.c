/* Finds the tables that lack the rules of a release, and has their engine migrate them. */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <core.cell.h>
#include <ops_rules.cell.h>
#include <string.h>

void rules_known_deinit(struct known *known)
{
	for (size_t i = 0; i < known->n; i++) {
		schema_free((struct schema *)known->at[i].wanted);
		schema_free((struct schema *)known->at[i].now);
	}
}

/* A user's cell has the same store as the shipped cell of its name. */
static bool may_declare(const char *program, const struct table_table *table)
{
	return table->shared ||
	       (strcmp(table->store, program) == 0 &&
		!facts_have(facts_shipped(program), "cell", "tables", table->name));
}

static int lineage_read(struct cell_call *call, const struct rules_engine *engine,
			const struct table_table *table, struct lineage *ret)
{
	if (engine->tables->replicated)
		return engine->tables->replicated(call, engine->self, table_mode_of(table),
						  table->store, table->name, ret);
	return engine->tables->past(call, engine->self, table->store, table->name, ret);
}

/* The present schema of the table that has had WANTED. *RET stays NULL if there is none. */
static int present_read(struct cell_call *call, const struct rules_engine *engine,
			const struct table_table *wanted, struct schema **ret)
{
	struct cell_arena *arena = cell_arena(call);
	const struct cell_bytes body = message_encode(arena, &table_table_type, wanted);
	struct cell_bytes present = { 0 };
	struct lineage lineage;
	int r = lineage_read(call, engine, wanted, &lineage);

	if (r < 0 || !lineage.n || lineage.versions->shared != wanted->shared ||
	    strcmp(lineage.versions->store, wanted->store) != 0)
		return r;
	for (size_t i = 0; i < lineage.n; i++) {
		const struct cell_bytes past =
			message_encode(arena, &table_table_type, &lineage.versions[i]);

		if (!body.at || !past.at)
			return no_memory(cell_error_slot(call), "table %s", wanted->name);
		if (i == 0)
			present = past;
		if (past.len == body.len && memcmp(past.at, body.at, body.len) == 0)
			return schema_new(ret, present.at, present.len,
					  cell_error_slot(call));
	}
	return 0;
}

int rules_known_read(struct cell_call *call, const struct rules_engine *engine,
		     const char *program, const struct cell_bytes *all, size_t n,
		     struct known *known)
{
	known->at = cell_arena_calloc(cell_arena(call), n + 1, sizeof *known->at);
	if (!known->at)
		return no_memory(cell_error_slot(call), "%zu tables", n);
	for (size_t i = 0; i < n; i++) {
		cell_cleanup(schema_freep) struct schema *wanted = NULL;
		struct schema *now = NULL;
		int r = schema_new(&wanted, all[i].at, all[i].len, cell_error_slot(call));

		if (r == 0 && may_declare(program, wanted->told))
			r = present_read(call, engine, wanted->told, &now);
		if (r < 0)
			return r;
		if (now)
			known->at[known->n++] =
				(struct rules_pair){ .wanted = cell_steal(&wanted),
						     .now = now };
	}
	return 0;
}

/* How KNOWN declares TABLE; or NULL. */
static const struct schema *known_find(const struct known *known,
				       const struct table_table *table)
{
	for (const struct rules_pair *it = known->at; it < known->at + known->n; it++)
		if (strcmp(it->now->told->store, table->store) == 0 &&
		    strcmp(it->now->told->name, table->name) == 0)
			return it->wanted;
	return NULL;
}

/* Whether the table may become NEXT. REPLACED is how the other version declares it, or NULL.
 */
static bool is_due(struct rules_pair pair, const struct schema *next,
		   const struct schema *replaced, bool is_mixed, struct cell_arena *arena)
{
	const struct rules_pair other = { .wanted = replaced, .now = pair.now };
	const bool can_wait = migration_harms(pair.wanted, pair.now, NULL) == 0;

	/* Another program may have given a shared table its rules. They change in one step.
	 */
	if (pair.now->told->shared && (!replaced || rules_can_restore(other, arena)))
		return false;
	return !is_mixed || !replaced || !can_wait ||
	       migration_harms(replaced, next, NULL) == 0;
}

/* A restored copy has the original's server. Only a changed declaration counts there. */
static bool is_left_alone(const struct rules_engine *engine, const struct schema *wanted,
			  const struct schema *replaced)
{
	if (!table_engine_has(table_engine_of_cell(engine->tables->cell), ENGINE_SAME_ROWS))
		return false;
	return !replaced ||
	       memcmp(replaced->digest, wanted->digest, sizeof wanted->digest) == 0;
}

int rules_declared_add(struct cell_call *call, const struct rules_engine *engine,
		       const struct derived *next, struct macro_provision_request *request)
{
	const struct schema *schema = next->schema;
	const struct macro_declared declared = {
		.ns = engine->tables->ns,
		.name = cell_arena_strdup(cell_arena(call), schema->told->name),
		.digest = arena_copy(cell_arena(call), schema->digest, sizeof schema->digest),
		.n_digest = sizeof schema->digest,
		.body = next->body,
		.n_body = next->len,
	};

	if (!declared.name || !declared.digest)
		return no_memory(cell_error_slot(call), "table %s", schema->told->name);
	return cell_append(call, request->n_declared, request->declared, declared);
}

int rules_plan(struct cell_call *call, const struct rules_engine *engine,
	       const struct ops_rules_request *in, struct macro_provision_request *ret)
{
	cell_cleanup(rules_known_deinit) struct known wanted = { 0 }, replaced = { 0 };
	int r = rules_known_read(call, engine, in->program, in->tables, in->n_tables,
				 &wanted);

	if (r == 0)
		r = rules_known_read(call, engine, in->program, in->replaced, in->n_replaced,
				     &replaced);
	*ret = (struct macro_provision_request){ .program = in->program };
	for (size_t i = 0; r == 0 && i < wanted.n; i++) {
		const struct rules_pair pair = wanted.at[i];
		const struct rules_scope scope = { .tables = wanted.at,
						   .n_tables = wanted.n,
						   .is_mixed = in->is_mixed &&
							       !pair.now->told->shared };
		const struct schema *other = known_find(&replaced, pair.now->told);
		struct derived next;

		if (is_left_alone(engine, pair.wanted, other))
			continue;
		r = rules_restore(&next, pair, &scope, cell_arena(call),
				  cell_error_slot(call));
		if (next.schema &&
		    is_due(pair, next.schema, other, in->is_mixed, cell_arena(call)))
			r = rules_declared_add(call, engine, &next, ret);
		schema_free(next.schema);
	}
	return r;
}

/* ---- the service ---- */

/* The nucleus has no channel on which it could provision by itself. */
bool rules_are_restored_by(const struct cell_call *call)
{
	return facts_caller_is(call, "nucleus");
}

static int caller_check(struct cell_call *call)
{
	struct core_node_status own;
	int r = core_status(call, &own);

	if (r < 0)
		return r;
	if (!rules_are_restored_by(call) || strcmp(cell_call_peer(call)->node, own.node) != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only this node's nucleus tells of releases");
	return 0;
}

int rules_migrate(struct cell_call *call, const struct rules_engine *engine,
		  const struct macro_provision_request *request)
{
	struct macro_provisioned done;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	int r = cell_macro_provision(call, engine->macros, engine->self, request, &done);

	if (r < 0)
		return r;
	if (done.status)
		return cell_refuse(call, cell_status_from_wire(done.status), "%s",
				   done.n_diagnostics ? done.diagnostics[0].text : "refused");
	for (size_t i = 0; i < done.n_changes; i++)
		cell_log(CELL_LOG_INFO, "table", "rule_restored", "of=%s change=\"%s\"",
			 request->program,
			 cell_log_quote(quoted, sizeof quoted, done.changes[i]));
	return 0;
}

static int restore(struct cell_call *call, void *engine, const struct ops_rules_request *in,
		   struct ops_rules_reply *out)
{
	struct macro_provision_request request = { 0 };
	int r = caller_check(call) ?: rules_plan(call, engine, in, &request);

	for (size_t i = 0; r == 0 && i < request.n_declared; i++)
		r = cell_append(call, out->n_tables, out->tables, request.declared[i].name);
	if (r < 0 || in->only_compare || !request.n_declared)
		return r;
	r = rules_migrate(call, engine, &request);
	/* During a rollout, the refusal may still stop the version. Then nothing must change.
	 */
	if (r != CELL_FAILED_PRECONDITION || in->is_mixed)
		return r;
	return rules_migrate_partly(call, engine, in, &request);
}

int rules_serve(struct cell_call *call, const struct rules_engine *engine)
{
	static const struct ops_table_rules_handlers handlers = { .restore = restore };
	struct rules_engine *copy = arena_copy(cell_arena(call), engine, sizeof *engine);

	if (!copy)
		return no_memory(cell_error_slot(call), "a service");
	return cell_serve(call, &ops_table_rules_service, &handlers, copy)
		       ?: rules_running_serve(call, copy);
}
