#include "inside.h"

#include "../peers.h"
#include "../raft/replica.h"
#include "../storage/reader.h"
#include "fan.h"
#include "steps.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/turn.h>
#include <cell/internal/path.h>
#include <cell/internal/timer.h>
#include <stdlib.h>

/*
 * A new cluster may have another number of shards, so the number is read again at intervals.
 * Any copy may answer. If none answers in time, the known number stays in use.
 */
#define COUNT_AGAIN_MS 5000
#define COUNT_WAIT_MS  500
/* A migration that is pending for this long may have lost the node that began it. */
#define FINISH_AFTER_S 2.0

struct known_schema {
	struct hash_link link;
	struct schema *schema;
};

/* ---- one shard ---- */

int shards_replica(struct shards *shards, struct cell_call *call, uint32_t shard,
		   struct replica **ret)
{
	char name[SHARD_NAME_SIZE];
	int r = 0;

	cell_assert(shard < SHARDS_MAX);
	if (!shards->each[shard])
		r = replicas_get(shards->replicas, call, shard_name(shard, name),
				 &shards->each[shard]);
	*ret = shards->each[shard];
	return r;
}

int shards_ask(struct shards *shards, struct cell_call *call, uint32_t shard,
	       const struct request *request)
{
	struct replica *replica;
	int r = shards_replica(shards, call, shard, &replica);

	if (r < 0)
		return r;
	return replica_serve(replica, call, request);
}

int shards_exist(struct shards *shards, struct cell_call *call)
{
	struct replica *replica;
	int r = shards_replica(shards, call, 0, &replica);

	if (r < 0)
		return r;
	return replica_exists(replica, call);
}

/* ---- what shard 0 knows ---- */

static int state_read(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		      struct shard_state *ret)
{
	const struct shard_state none = { 0 };
	const struct request request = { .op = OP_SHARD_STATE,
					 .peer = REQUEST_OWNER,
					 .max_age_ms = max_age_ms,
					 .in = &none,
					 .out = ret };
	int r = shards_ask(shards, call, 0, &request);

	if (r == 0 && ret->count > SHARDS_MAX)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the cluster has %u shards, and this celldb can use %d: upgrade it",
			ret->count, SHARDS_MAX);
	return r;
}

int shards_count_aged(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		      uint32_t *ret_n)
{
	bool is_alone = peers_cluster(shards->context->peers, call) == PEERS_ALONE;
	bool is_known = shards->count && shards->is_count_alone == is_alone;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct shard_state state = { 0 };
	int r;

	*ret_n = shards->count;
	if (is_known && now_ms < shards->counted_ms + COUNT_AGAIN_MS)
		return 0;
	shards->counted_ms = now_ms;
	if (is_known) {
		r = state_read(shards, cell_within_ms(call, COUNT_WAIT_MS), COUNT_AGAIN_MS,
			       &state);
		if (r < 0 || !state.id)
			return 0;
	} else {
		r = state_read(shards, call, max_age_ms, &state);
		if (r < 0)
			return r;
	}
	shards->count = state.id ? state.count : 0;
	shards->is_count_alone = is_alone;
	*ret_n = state.count ?: SHARDS_DEFAULT;
	return 0;
}

int shards_count(struct shards *shards, struct cell_call *call, uint32_t *ret_n)
{
	return shards_count_aged(shards, call, 0, ret_n);
}

static int rows_count(struct shards *shards, struct cell_call *call,
		      struct celldb_shards *out)
{
	uint64_t *rows = cell_arena_calloc(cell_arena(call), out->count, sizeof *rows);
	const struct celldb_tables_query all = { .store = "" };
	const struct request request = { .op = OP_LIST, .peer = REQUEST_OWNER, .in = &all };
	const void *replies[SHARDS_MAX];
	int r;

	if (!rows)
		return no_memory(cell_error_slot(call), "a list of shards");
	r = fan_ask(shards, call, 0, out->count, &request, replies);
	for (uint32_t i = 0; r == 0 && i < out->count; i++) {
		const struct celldb_table_list *list = replies[i];

		for (size_t k = 0; k < list->n_tables; k++)
			rows[i] += list->tables[k].rows;
	}
	out->rows = rows;
	out->n_rows = out->count;
	return r;
}

int shards_choose(struct shards *shards, struct cell_call *call, uint32_t count,
		  struct celldb_shards *ret)
{
	const struct shard_step step = { .kind = SHARD_STEP_KIND_CHOOSE,
					 .change = &(struct shard_change){ 0 },
					 .count = count };
	struct shard_state state = { 0 };
	const struct request choose = {
		.op = OP_SHARD_STEP, .peer = REQUEST_OWNER, .in = &step, .out = &state
	};
	int r;

	if (count) {
		r = shards_ask(shards, call, 0, &choose);
	} else {
		r = shards_exist(shards, call);
		if (r > 0)
			r = state_read(shards, call, 0, &state);
	}
	*ret = (struct celldb_shards){ .count = state.count ?: SHARDS_DEFAULT,
				       .is_fixed = state.id != 0,
				       .is_migrating = state.is_pending };
	if (r < 0 || !state.id)
		return r;
	return rows_count(shards, call, ret);
}

static const struct schema *schema_known(const struct shards *shards, uint64_t version)
{
	struct hash_link *link = hash_first(&shards->schemas, version);

	return link ? cell_container_of(link, struct known_schema, link)->schema : NULL;
}

static int schema_learn(struct shards *shards, const struct shard_declaration *declaration,
			struct cell_error *err)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct known_schema *known;
	int r = schema_new(&schema, declaration->body, declaration->n_body, err);

	if (r < 0)
		return r;
	known = calloc(1, sizeof *known);
	if (!known || hash_add(&shards->schemas, &known->link, declaration->version) < 0) {
		free(known);
		return no_memory(err, "a declaration");
	}
	known->schema = cell_steal(&schema);
	return 0;
}

static int schema_get(struct shards *shards, struct cell_call *call,
		      const struct catalog_peer *peer, const struct table_table_ref *ref,
		      uint32_t max_age_ms, const struct schema **ret)
{
	struct shard_declaration declaration = { 0 };
	int r;

	/* Each shard checks by itself whether the peer may use it. */
	*ret = ref->version ? schema_known(shards, ref->version) : NULL;
	if (*ret)
		return 0;
	r = shards_ask(shards, call, 0,
		       &(struct request){ .op = OP_SHARD_DECLARATION,
					  .peer = *peer,
					  .max_age_ms = max_age_ms,
					  .in = ref,
					  .out = &declaration });
	if (r == 0 && !schema_known(shards, declaration.version))
		r = schema_learn(shards, &declaration, cell_error_slot(call));
	*ret = schema_known(shards, declaration.version);
	return r;
}

int shards_schema(struct shards *shards, struct cell_call *call,
		  const struct catalog_peer *peer, const struct table_table_ref *ref,
		  const struct schema **ret)
{
	return schema_get(shards, call, peer, ref, 0, ret);
}

/* ---- requests ---- */

/* REQUEST is about rows of the table REF. */
static int rows_serve(struct shards *shards, struct cell_call *call,
		      const struct request *request, const struct table_table_ref *ref)
{
	const struct table_get_request *get = request->in;
	const struct table_turn *turn = request->in;
	struct cell_error *err = cell_error_slot(call);
	const struct schema *schema;
	uint32_t n = 0, shard = 0;
	int r = schema_get(shards, call, &request->peer, ref, request->max_age_ms, &schema);

	if (r == 0)
		r = shards_count_aged(shards, call, request->max_age_ms, &n);
	if (r < 0)
		return r;
	if (request->op == OP_WATCH)
		return follow_watch(shards, call, request, n);
	if (request->op == OP_NEXT)
		return serial_next(shards, call, request, n);
	if ((request->op == OP_TAKE_TURN || request->op == OP_LEAVE_TURN) &&
	    turn_is_of_table(turn)) {
		for (shard = 0; r == 0 && shard < n; shard++)
			r = shards_ask(shards, call, shard, request);
		return r;
	}
	if (request->op == OP_GET)
		r = shard_of_row(schema, get->key, get->n_key, n, &shard, cell_arena(call),
				 err);
	else if (request->op == OP_TAKE_TURN || request->op == OP_LEAVE_TURN)
		r = shard_of_row(schema, turn->key, turn->n_key, n, &shard, cell_arena(call),
				 err);
	else
		r = shard_of_range(schema, request->in, n, &shard, cell_arena(call), err);
	if (r < 0)
		return r;
	if (shard != SHARD_ALL)
		return shards_ask(shards, call, shard, request);
	if (request->op == OP_SCAN)
		return merge_scan(shards, call, request, schema, n);
	return merge_count(shards, call, request, n);
}

int shards_serve(struct shards *shards, struct cell_call *call, const struct request *request)
{
	const void *in = request->in;

	switch (request->op) {
	case OP_GET:
		return rows_serve(shards, call, request,
				  ((const struct table_get_request *)in)->table);
	case OP_SCAN:
	case OP_COUNT:
		return rows_serve(shards, call, request,
				  ((const struct table_scan_request *)in)->table);
	case OP_WATCH:
		return rows_serve(shards, call, request,
				  ((const struct table_watch_request *)in)->table);
	case OP_NEXT:
		return rows_serve(shards, call, request,
				  ((const struct table_next_request *)in)->table);
	case OP_TAKE_TURN:
	case OP_LEAVE_TURN:
		return rows_serve(shards, call, request,
				  ((const struct table_turn *)in)->table);
	case OP_LIST:
	case OP_DESCRIBE: return merge_tables(shards, call, request);
	case OP_ALTER: return migrate_alter(shards, call, request);
	case OP_DROP: return migrate_drop(shards, call, request);
	default: break;
	}
	/* Other reads are about declarations. */
	if (!operations[request->op].is_write)
		return shards_ask(shards, call, 0, request);
	return cell_refuse(call, CELL_UNIMPLEMENTED, "sharded tables have no operation '%s'",
			   operations[request->op].name);
}

/* ---- migrations that nobody drives ---- */

static bool is_pending(struct database *db)
{
	struct shard_state state = { 0 };
	const struct view *view;
	struct cell_arena arena;
	struct cell_error err;

	cell_arena_init(&arena, 0);
	if (reader_view(db->reader, &view, &err) == 0)
		(void)steps_state(view, &state, &arena, &err);
	cell_arena_deinit(&arena);
	return state.is_pending;
}

void shards_notice(struct shards *shards, struct database *db)
{
	if (!shards->is_stopped && !shards->is_finishing &&
	    !ev_is_active(&shards->finish_timer) && is_pending(db))
		timer_start_after(cell_loop_ev(shards->context->call), &shards->finish_timer,
				  FINISH_AFTER_S);
}

static void finish_task(struct cell_call *call, void *userdata)
{
	struct shards *shards = userdata;
	struct database *db;
	int r = migrate_finish(shards, call);

	shards->is_finishing = false;
	list_walk(db, &shards->context->databases, struct database, link)
		shards_notice(shards, db);
	if (r < 0 && ev_is_active(&shards->finish_timer))
		health_set(
			&shards->context->health, &shards->trouble,
			"a migration of the shards cannot end yet (see: cell db replicas): %s",
			cell_error(call)->text);
	else
		health_clear(&shards->context->health, &shards->trouble);
}

static void on_finish_timer(struct ev_loop *loop, ev_timer *timer, int)
{
	struct shards *shards = cell_container_of(timer, struct shards, finish_timer);

	shards->is_finishing =
		cell_spawn_task(shards->context->call, finish_task, shards) == 0;
	if (!shards->is_finishing)
		timer_start_after(loop, timer, FINISH_AFTER_S);
}

/* ---- life ---- */

struct shards *shards_new(struct context *context, struct replicas *replicas)
{
	struct shards *shards = calloc(1, sizeof *shards);

	if (shards) {
		shards->context = context;
		shards->replicas = replicas;
		ev_init(&shards->finish_timer, on_finish_timer);
	}
	return shards;
}

void shards_start(struct shards *shards)
{
	struct cell_call *call = shards->context->call;
	const char *first =
		cell_arena_printf(cell_arena(call), "%s/alone/shard-0", shards->context->dir);

	if (first && path_exists(first))
		timer_start_after(cell_loop_ev(call), &shards->finish_timer, 0.);
}

void shards_stop(struct shards *shards)
{
	if (!shards)
		return;
	shards->is_stopped = true;
	if (ev_is_active(&shards->finish_timer))
		ev_timer_stop(cell_loop_ev(shards->context->call), &shards->finish_timer);
}

void shards_free(struct shards *shards)
{
	struct hash_link *link;

	if (!shards)
		return;
	while ((link = hash_each(&shards->schemas, NULL))) {
		struct known_schema *known =
			cell_container_of(link, struct known_schema, link);

		hash_remove(&shards->schemas, link);
		schema_free(known->schema);
		free(known);
	}
	hash_deinit(&shards->schemas);
	health_clear(&shards->context->health, &shards->trouble);
	free(shards);
}
