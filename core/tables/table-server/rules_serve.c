/* Finds the tables that lack the rules of a release, and has their engine migrate them. */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/interim.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/moving.h>
#include <cell/internal/table/unit.h>
#include <cell/internal/text.h>
#include <cell/macro.h>
#include <core.cell.h>
#include <string.h>

struct rules_engine rules_engine;

bool rules_engine_has_server(void)
{
	return table_engine_has(table_engine_of_cell(rules_engine.tables->cell),
				ENGINE_SAME_ROWS);
}

bool rules_engine_has_files(void)
{
	return table_engine_has(table_engine_of_cell(rules_engine.tables->cell),
				ENGINE_ONE_STORE);
}

void rules_known_deinit(struct known *known)
{
	for (size_t i = 0; i < known->n; i++) {
		schema_free((struct schema *)known->at[i].wanted);
		schema_free((struct schema *)known->at[i].now);
	}
}

static int schema_parse(struct cell_call *call, struct cell_bytes body, struct schema **ret)
{
	return schema_new(ret, body.at, body.len, cell_error_slot(call));
}

/* As rules_known_add(). The table is called NAME now; with NULL, as in BODY. */
static int known_add_as(struct cell_call *call, const char *program, struct cell_bytes body,
			const char *name, struct known *known)
{
	cell_cleanup(schema_freep) struct schema *wanted = NULL, *now = NULL;
	const struct table_table *table;
	struct history history;
	int r = schema_parse(call, body, &wanted);

	if (r < 0 || !rules_may_declare(program ?: wanted->told->store, wanted->told))
		return r;
	table = wanted->told;
	r = rules_history_read(call, table_mode_of(table), table->store, name ?: table->name,
			       &history);
	if (r < 0 || !rules_history_find(&history, wanted->version))
		return r;
	r = schema_parse(call, history.at->body, &now);
	if (r < 0 || now->told->shared != table->shared ||
	    strcmp(now->told->store, table->store) != 0)
		return r;
	r = cell_append(call, known->n, known->at,
			(struct rules_pair){ .wanted = wanted, .now = now });
	if (r == 0)
		wanted = now = NULL;
	return r;
}

int rules_known_add(struct cell_call *call, const char *program, struct cell_bytes body,
		    struct known *known)
{
	return known_add_as(call, program, body, NULL, known);
}

/* The same for the replaced version. A WANTED table may have had its name, and not say so. */
static int replaced_add(struct cell_call *call, const char *program, struct cell_bytes body,
			const struct known *wanted, struct known *replaced)
{
	const size_t n_before = replaced->n;
	int r = rules_known_add(call, program, body, replaced);

	for (size_t i = 0; r == 0 && replaced->n == n_before && i < wanted->n; i++)
		r = known_add_as(call, program, body, wanted->at[i].now->told->name,
				 replaced);
	return r;
}

bool rules_differ(struct cell_call *call, struct cell_bytes body)
{
	cell_cleanup(rules_known_deinit) struct known known = { 0 };

	return rules_known_add(call, NULL, body, &known) == 0 && known.n &&
	       rules_can_restore(*known.at, cell_arena(call));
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
static bool is_left_alone(struct rules_pair pair, const struct schema *replaced)
{
	const struct table_table *now = pair.now->told;

	if (!rules_engine_has_server() || interim_is_for(pair.now, pair.wanted) ||
	    strings_have(now->dropped, now->n_dropped, RULES_ENTRY_UNUSED))
		return false;
	return !replaced ||
	       memcmp(replaced->digest, pair.wanted->digest, sizeof replaced->digest) == 0;
}

int rules_unmigrated_find(struct cell_call *call, const struct schema *next,
			  struct history *ret)
{
	const struct table_table *table = next->told;
	const enum table_mode mode = table_mode_of(table);
	int r = rules_table_read(call, mode, table->store, table->name, ret);

	if (r == 0 && !ret->n && *former_name(table))
		r = rules_table_read(call, mode, table->store, former_name(table), ret);
	if (r < 0 || table_is_external(table) || rules_history_find(ret, next->version))
		ret->n = 0;
	return r;
}

/* Announce the declaration BODY if it is new, and drops columns or indexes. */
static int interim_add(struct cell_call *call, struct cell_bytes body,
		       struct macro_provision_request *request, struct ops_rules_reply *out)
{
	cell_cleanup(schema_freep) struct schema *next = NULL, *now = NULL;
	struct derived announced = { 0 };
	struct history history = { 0 };
	int r = schema_parse(call, body, &next);

	if (r == 0 && rules_may_declare(request->program, next->told))
		r = rules_unmigrated_find(call, next, &history);
	if (r < 0 || !history.n)
		return r;
	r = cell_append(call, out->n_unmigrated, out->unmigrated, history.at->table->name);
	if (r == 0)
		r = schema_parse(call, history.at->body, &now);
	if (r == 0)
		r = interim_announce(&announced, now, next, cell_arena(call));
	if (announced.schema)
		r = rules_declared_add(call, announced.schema->told, request);
	schema_free(announced.schema);
	return r;
}

/* ---- the rules of a release ---- */

/* The migrations that IN needs, each with its table's name. */
static int plan(struct cell_call *call, const struct ops_rules_request *in,
		struct macro_provision_request *ret, struct ops_rules_reply *out)
{
	cell_cleanup(rules_known_deinit) struct known wanted = { 0 }, replaced = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = rules_known_add(call, in->program, in->tables[i], &wanted);
	for (size_t i = 0; r == 0 && i < in->n_replaced; i++)
		r = replaced_add(call, in->program, in->replaced[i], &wanted, &replaced);
	*ret = (struct macro_provision_request){ .program = in->program };
	for (size_t i = 0; r == 0 && i < wanted.n; i++) {
		const struct rules_pair pair = wanted.at[i];
		const struct schema *other = known_find(&replaced, pair.now->told);
		const bool is_private = !pair.now->told->shared;
		const bool is_mixed = in->is_mixed || table_is_moving(pair.now->told);
		const struct rules_scope scope = { .tables = wanted.at,
						   .n_tables = wanted.n,
						   .is_mixed = is_mixed && is_private,
						   .drops_indexes = other && is_private };
		struct derived next = { 0 };

		if (!in->is_first && is_left_alone(pair, other))
			continue;
		if (!is_mixed && !in->may_go_back)
			r = interim_end(&next, pair.now, pair.wanted, cell_arena(call));
		if (r == 0 && !next.schema)
			r = rules_restore(&next, pair, &scope, cell_arena(call),
					  cell_error_slot(call));
		if (next.schema &&
		    is_due(pair, next.schema, other, in->is_mixed, cell_arena(call)))
			r = rules_declared_add(call, next.schema->told, ret);
		schema_free(next.schema);
	}
	if (!in->is_mixed && !in->may_go_back)
		return r;
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = interim_add(call, in->tables[i], ret, out);
	return r;
}

/* ---- the service ---- */

/* The nucleus has no channel on which it could provision by itself. */
bool rules_are_restored_by(const struct cell_call *call)
{
	return facts_caller_is(call, "nucleus");
}

int rules_caller_check(struct cell_call *call)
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

static int restored_migrate(struct cell_call *call,
			    const struct macro_provision_request *request)
{
	return rules_nulls_check(call, request) ?: rules_migrate(call, request);
}

int rules_apply(struct cell_call *call, const char *program, struct rules_pair pair,
		const struct rules_scope *scope)
{
	struct macro_provision_request request = { .program = program };
	struct derived next;
	int r = rules_restore(&next, pair, scope, cell_arena(call), cell_error_slot(call));

	if (next.schema)
		r = rules_declared_add(call, next.schema->told, &request)
			    ?: restored_migrate(call, &request);
	schema_free(next.schema);
	return r;
}

/* End an expiry that BODY lacks. Another program may want that of a shared table. */
static int expiry_end(struct cell_call *call, const char *program, struct cell_bytes body)
{
	cell_cleanup(rules_known_deinit) struct known known = { 0 };
	int r = rules_known_add(call, program, body, &known);

	if (!known.n || known.at->now->told->shared ||
	    !expiry_is_new(known.at->wanted, known.at->now))
		return r;
	return rules_apply(call, program,
			   (struct rules_pair){ .wanted = known.at->now,
						.now = known.at->now },
			   &(struct rules_scope){ .drops_expiry = true });
}

/* Migrate each table of ALL alone. One that fails still loses an expiry that IN lacks. */
static int migrate_partly(struct cell_call *call, const struct ops_rules_request *in,
			  const struct macro_provision_request *all)
{
	struct macro_provision_request one = { .program = in->program, .n_declared = 1 };
	struct cell_error first = { .code = 0 };
	int r = 0;

	for (size_t i = 0; i < all->n_declared; i++) {
		one.declared = &all->declared[i];
		if (restored_migrate(call, &one) < 0 && !first.code)
			first = *cell_error(call);
	}
	if (!first.code)
		return 0;
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = expiry_end(call, in->program, in->tables[i]);
	return r ?: cell_refuse(call, first.code, "%s", first.text);
}

static int restore(struct cell_call *call, void *, const struct ops_rules_request *in,
		   struct ops_rules_reply *out)
{
	struct macro_provision_request request = { 0 };
	int r = rules_caller_check(call) ?: plan(call, in, &request, out);

	for (size_t i = 0; r == 0 && i < request.n_declared; i++)
		r = cell_append(call, out->n_tables, out->tables, request.declared[i].name);
	if (r < 0 || (in->only_compare && request.n_declared))
		return r;
	if (request.n_declared)
		r = restored_migrate(call, &request);
	if (r == 0)
		rules_undo_mark(call, in);
	/* During a rollout, the refusal may still stop the version. Then nothing must change.
	 */
	if (r != CELL_FAILED_PRECONDITION || in->is_mixed)
		return r;
	return migrate_partly(call, in, &request);
}

static int get_history(struct cell_call *call, void *, const struct ops_history_request *in,
		       struct ops_table_history *out)
{
	struct history history;
	int r;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	if (in->mode >= TABLE_MODES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no table has this mode");
	r = rules_history_read(call, in->mode, in->store, in->name, &history);
	for (size_t i = 0; r == 0 && i < history.n; i++)
		r = cell_append(call, out->n_declarations, out->declarations,
				history.at[i].body);
	return r;
}

int rules_serve(struct cell_call *call, const struct rules_engine *engine)
{
	static const struct ops_table_rules_handlers handlers = {
		.restore = restore,
		.rename = rules_rename,
		.finish_moves = rules_finish_moves,
		.preview = rules_rename_preview,
		.retire = rules_retire,
		.get_history = get_history,
	};

	rules_engine = *engine;
	return cell_serve(call, &ops_table_rules_service, &handlers, NULL)
		       ?: rules_running_serve(call) ?: rules_inventory_serve(call);
}
