#include "inside.h"

#include "../peers.h"
#include "../raft/replica.h"
#include "../storage/mark.h"
#include "../storage/reader.h"
#include "fan.h"
#include "home_backups.h"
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

static const struct shard_map only_first = { .n_common = 1 };

int shards_replica(struct shards *shards, struct cell_call *call, const struct shard_map *map,
		   uint32_t shard, struct replica **ret)
{
	char name[SHARD_NAME_SIZE];
	int r = 0;

	cell_assert(shard < shard_map_size(map));
	if (shard_home(map, shard))
		return replicas_get(shards->replicas, call, shard_name(map, shard, name),
				    ret);
	if (!shards->each[shard])
		r = replicas_get(shards->replicas, call, shard_name(map, shard, name),
				 &shards->each[shard]);
	*ret = shards->each[shard];
	return r;
}

int shards_ask(struct shards *shards, struct cell_call *call, const struct shard_map *map,
	       uint32_t shard, const struct request *request)
{
	struct replica *replica;
	int r = shards_replica(shards, call, map, shard, &replica);

	if (r < 0)
		return r;
	return replica_serve(replica, call, request);
}

int shards_ask_first(struct shards *shards, struct cell_call *call,
		     const struct request *request)
{
	return shards_ask(shards, call, &only_first, 0, request);
}

int shards_exist(struct shards *shards, struct cell_call *call)
{
	struct replica *replica;
	int r = shards_replica(shards, call, &only_first, 0, &replica);

	if (r < 0)
		return r;
	return replica_exists(replica, call);
}

/* ---- what shard 0 knows ---- */

int shards_state(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		 struct shard_state *ret)
{
	const struct shard_state none = { 0 };
	const struct request request = { .op = OP_SHARD_STATE,
					 .peer = REQUEST_OWNER,
					 .max_age_ms = max_age_ms,
					 .in = &none,
					 .out = ret };

	return shards_ask_first(shards, call, &request);
}

int shards_map_aged(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		    struct shard_map *ret)
{
	bool is_alone = peers_cluster(shards->context->peers, call) == PEERS_ALONE;
	struct shard_state state = { 0 };
	int r = shards_state(shards, call, max_age_ms, &state);

	if (r == 0)
		r = steps_map(&state, ret, cell_error_slot(call));
	if (r == 0)
		shards->lacks_rows = home_backups_missing(&state, NULL) != NULL;
	if (r == 0 && state.id) {
		shards->map = *ret;
		shards->is_count_alone = is_alone;
	}
	return r;
}

int shards_map(struct shards *shards, struct cell_call *call, struct shard_map *ret)
{
	return shards_map_aged(shards, call, 0, ret);
}

int shards_map_known(struct shards *shards, struct cell_call *call, uint32_t max_age_ms,
		     struct shard_map *ret)
{
	bool is_alone = peers_cluster(shards->context->peers, call) == PEERS_ALONE;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (!shards->map.n_common || shards->is_count_alone != is_alone) {
		shards->counted_ms = now_ms;
		return shards_map_aged(shards, call, max_age_ms, ret);
	}
	if (now_ms >= shards->counted_ms + COUNT_AGAIN_MS) {
		shards->counted_ms = now_ms;
		(void)shards_map_aged(shards, cell_within_ms(call, COUNT_WAIT_MS),
				      COUNT_AGAIN_MS, ret);
	}
	*ret = shards->map;
	return 0;
}

uint64_t shards_rows_in(const struct celldb_table_list *list)
{
	uint64_t rows = 0;

	for (size_t i = 0; i < list->n_tables; i++)
		rows += list->tables[i].rows;
	return rows;
}

static int rows_count(struct shards *shards, struct cell_call *call,
		      const struct shard_state *state, struct celldb_shards *out)
{
	struct cell_arena *arena = cell_arena(call);
	uint64_t *rows = cell_arena_calloc(arena, SHARDS_MAX, sizeof *rows);
	struct celldb_home_rows *homes = cell_arena_calloc(arena, HOMES_MAX, sizeof *homes);
	const struct celldb_tables_query all = { .store = "" };
	const struct request request = { .op = OP_LIST, .peer = REQUEST_OWNER, .in = &all };
	const void *replies[SHARDS_ALL_MAX];
	struct shard_map map;
	int r = steps_map(state, &map, cell_error_slot(call));

	if (!rows || !homes)
		return no_memory(cell_error_slot(call), "a list of shards");
	if (r == 0)
		r = fan_ask(shards, call, &map, (struct shard_span){ .end = map.n_common },
			    &request, replies);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < map.n_common; i++)
		rows[i] = shards_rows_in(replies[i]);
	for (uint32_t i = 0; i < map.n_homes; i++) {
		const struct shard_span span = shard_span_of_home(&map, i);

		homes[i].region = state->homes[i];
		r = homes_list(shards, call, &map, i, &request, replies);
		if (r < 0)
			homes[i].trouble =
				cell_arena_strdup(arena, cell_error(call)->text) ?: "?";
		for (uint32_t shard = span.first; r == 0 && shard < span.end; shard++)
			homes[i].rows += shards_rows_in(replies[shard]);
	}
	out->rows = rows;
	out->n_rows = map.n_common;
	out->homes = homes;
	out->n_homes = map.n_homes;
	return 0;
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
		r = shards_ask_first(shards, call, &choose);
	} else {
		r = shards_exist(shards, call);
		if (r > 0)
			r = shards_state(shards, call, 0, &state);
	}
	*ret = (struct celldb_shards){ .count = state.count ?: SHARDS_DEFAULT,
				       .is_fixed = state.id != 0,
				       .is_migrating = state.is_pending };
	if (r < 0 || !state.id)
		return r;
	return rows_count(shards, call, &state, ret);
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
	r = shards_ask_first(shards, call,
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

static int key_of(struct cell_call *call, const struct request *request,
		  const struct schema *schema, struct shard_key *ret)
{
	const struct table_get_request *get = request->in;
	const struct table_turn *turn = request->in;
	struct cell_error *err = cell_error_slot(call);
	const enum op op = request->op;

	if (op == OP_GET)
		return shard_key_of_row(schema, get->key, get->n_key, ret, cell_arena(call),
					err);
	if (op == OP_SCAN || op == OP_COUNT)
		return shard_key_of_range(schema, request->in, ret, cell_arena(call), err);
	if ((op == OP_TAKE_TURN || op == OP_LEAVE_TURN) && !turn_is_of_table(turn))
		return shard_key_of_row(schema, turn->key, turn->n_key, ret, cell_arena(call),
					err);
	*ret = (struct shard_key){ .has_home = table_home_column(schema->told) != 0 };
	return 0;
}

/* A move brings the missing rows, so it must not wait for them. */
static bool needs_rows(const struct request *request)
{
	const enum op op = request->op;

	return (op == OP_GET || op == OP_SCAN || op == OP_COUNT || op == OP_WATCH) &&
	       strcmp(request->peer.cell, MARK_MOVER) != 0;
}

/* Carry out REQUEST on the shards that may have rows of KEY. */
static int key_serve(struct shards *shards, struct cell_call *call,
		     const struct request *request, const struct schema *schema,
		     const struct shard_key *key)
{
	struct shard_span span;
	struct shard_map map;
	int r = shards_map_known(shards, call, request->max_age_ms, &map);

	if (r == 0 && shard_key_is_unsure(key, &map))
		r = shards_map_aged(shards, call, request->max_age_ms, &map);
	if (r == 0 && key->has_home && needs_rows(request))
		r = home_backups_admit(shards, call, &key->home);
	if (r < 0)
		return r;
	map = shard_map_of_table(&map, key->has_home);
	if (request->op == OP_WATCH)
		return follow_watch(shards, call, request, &map, key->has_home);
	if (request->op == OP_NEXT)
		return serial_next(shards, call, request, &map);
	span = shard_span_of(key, &map);
	if (key->key.kind == VALUE_NULL || shard_key_is_unsure(key, &map)) {
		if (request->op == OP_SCAN)
			return merge_scan(shards, call, request, schema, &map, span);
		if (request->op == OP_COUNT)
			return merge_count(shards, call, request, schema, &map, span);
	}
	for (uint32_t shard = span.first; r == 0 && shard < span.end; shard++)
		r = shards_ask(shards, call, &map, shard, request);
	return r;
}

/* REQUEST is about rows of the table REF. */
static int rows_serve(struct shards *shards, struct cell_call *call,
		      const struct request *request, const struct table_table_ref *ref)
{
	const struct schema *schema;
	struct shard_key key;
	int r = schema_get(shards, call, &request->peer, ref, request->max_age_ms, &schema);

	if (r == 0)
		r = key_of(call, request, schema, &key);
	if (r)
		return r;
	return key_serve(shards, call, request, schema, &key);
}

int shards_scan_at(struct shards *shards, struct cell_call *call,
		   const struct request *request, const struct value *value)
{
	const struct table_scan_request *scan = request->in;
	const struct schema *schema;
	struct shard_key key;
	int r = shards_schema(shards, call, &request->peer, scan->table, &schema);

	if (r == 0)
		r = key_of(call, request, schema, &key);
	if (r)
		return r;
	if (key.has_home)
		key.home = *value;
	else
		key.key = *value;
	return key_serve(shards, call, request, schema, &key);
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
		return shards_ask_first(shards, call, request);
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
	health_clear(&shards->context->health, &shards->backup_trouble);
	free(shards);
}
