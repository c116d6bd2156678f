#include "homes.h"

#include "../peers.h"
#include "../raft/replica.h"
#include "fan.h"
#include "home_backups.h"
#include "inside.h"

#include <cell/cell.h>
#include <move.cell.h>
#include <shard.cell.h>
#include <upkeep.cell.h>

/* How long to wait for another node or region, if its answer is optional. */
#define ASK_MS 1500

static struct shard_map map_of(const void *region, size_t len)
{
	struct shard_map map = { .n_homes = 1 };

	cell_assert(len <= HOME_NAME_MAX);
	memcpy(map.homes[0], region, len);
	return map;
}

static int first_ask(struct shards *shards, struct cell_call *call, enum op op,
		     const void *in, void *out)
{
	const struct request request = {
		.op = op, .peer = REQUEST_OWNER, .in = in, .out = out
	};

	return shards_ask_first(shards, call, &request);
}

int homes_list(struct shards *shards, struct cell_call *call, const struct shard_map *map,
	       uint32_t i, const struct request *request, const void **ret_replies)
{
	return fan_ask(shards, cell_within_ms(call, ASK_MS), map, shard_span_of_home(map, i),
		       request, ret_replies);
}

int homes_is_here(struct shards *shards, struct cell_call *call, const char *region)
{
	int r = peers_cluster(shards->context->peers, call);

	if (r == 0)
		r = peers_check_home(shards->context->peers, call, region);
	if (r == CELL_FAILED_PRECONDITION)
		return 0;
	return r < 0 ? r : 1;
}

int homes_check_releases(struct shards *shards, struct cell_call *call)
{
	const char *const *nodes;
	size_t n = 0;
	int r = peers_list(shards->context->peers, call, &nodes, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct upkeep_report report;
		struct cell_call *to;

		r = peers_to(shards->context->peers, call, nodes[i], &to);
		if (r == 0 && upkeep_survey(cell_within_ms(to, ASK_MS), &report) == 0 &&
		    !report.keeps_homes)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s runs an older release, which has no tables with a home: upgrade Cell there",
				nodes[i]);
	}
	return r;
}

void homes_set_unmoved(struct shards *shards, const struct cell_error *why)
{
	shards->unmoved = *why;
}

int homes_check_moved(const struct shards *shards, struct cell_call *call)
{
	if (!shards->unmoved.code)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", shards->unmoved.text);
}

/* ---- adding ---- */

/* CELL_RESOURCE_EXHAUSTED if MAP cannot take REGION. */
static int room_check(struct cell_call *call, const struct shard_map *map, const char *region)
{
	if (map->n_homes < HOMES_MAX)
		return 0;
	return cell_refuse(
		call, CELL_RESOURCE_EXHAUSTED,
		"'%s' cannot be a home: the limit is %d regions (to free an empty one: cell db shards --forget REGION)",
		region, HOMES_MAX);
}

/* A move has marked the shards that it knows, and would overlook new ones. */
static int moves_check(struct shards *shards, struct cell_call *call)
{
	struct move_marks all = { 0 };
	int r = first_ask(shards, call, OP_MARKS, &(struct move_marks){ 0 }, &all);

	for (size_t i = 0; r == 0 && i < all.n_marks; i++)
		if (all.marks[i].state != MOVE_MARK_STATE_GONE)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "the regions can change when %s/%s has moved",
					   all.marks[i].store, all.marks[i].name);
	return r;
}

/* Older programs may still run, so the shards need each declaration of each table. */
static int tables_collect(struct shards *shards, struct cell_call *call,
			  struct shard_step *step)
{
	struct celldb_table_list list = { 0 };
	struct replica_past *tables = NULL;
	int r = first_ask(shards, call, OP_LIST, &(struct celldb_tables_query){ .store = "" },
			  &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++) {
		const struct table_table_ref ref = { .store = list.tables[i].store,
						     .name = list.tables[i].name };
		struct replica_past past = { 0 };

		r = first_ask(shards, call, OP_PAST, &ref, &past);
		if (r == 0 && past.n_versions && table_home_column(past.versions))
			r = cell_append(call, step->n_tables, tables, past);
	}
	step->tables = tables;
	return r;
}

int homes_seed(struct shards *shards, struct cell_call *call, const char *region, uint64_t id)
{
	struct shard_step step = { .kind = SHARD_STEP_KIND_SEED,
				   .id = id,
				   .change = &(struct shard_change){ 0 } };
	const struct request request = { .op = OP_SHARD_STEP,
					 .peer = REQUEST_OWNER,
					 .in = &step };
	struct shard_map map;
	int r = shards_map(shards, call, &map);

	if (r < 0 || shard_map_find(&map, region, strlen(region)))
		return r;
	r = room_check(call, &map, region) ?: moves_check(shards, call);
	if (r == 0)
		r = tables_collect(shards, call, &step);
	if (r < 0)
		return r;
	map = map_of(region, strnlen(region, HOME_NAME_MAX));
	return fan_ask(shards, call, &map, shard_span_of_all(&map), &request, NULL);
}

static int add(struct shards *shards, struct cell_call *call, const struct value *region,
	       struct shard_map *ret_map)
{
	const struct shard_map own = map_of(region->bytes, region->len);
	struct peers *peers = shards->context->peers;
	const char *name = own.homes[0];
	char first[SHARD_NAME_SIZE];
	int r = shards_map(shards, call, ret_map);

	if (r < 0 || shard_map_find(ret_map, region->bytes, region->len))
		return r;
	r = room_check(call, ret_map, name);
	if (r == 0 && !ret_map->n_homes)
		r = homes_check_releases(shards, call);
	if (r == 0 && peers_cluster(peers, call) == PEERS_ALONE)
		r = peers_check_home(peers, call, name);
	else if (r == 0)
		r = replicas_check_place(call, shard_name(&own, 0, first));
	if (r == 0)
		r = migrate_create(shards, call, &own, shard_span_of_all(&own));
	if (r < 0)
		return r;
	r = migrate_homes(shards, call, &(struct shard_change){ .add_home = name });
	/* Another node may have added it at the same time. */
	if (r < 0 && r != CELL_UNAVAILABLE)
		return r;
	if (shards_map(shards, call, ret_map) == 0 &&
	    shard_map_find(ret_map, region->bytes, region->len))
		return 0;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "making the shards of '%s'",
			 name);
}

int homes_add(struct shards *shards, struct cell_call *call, const struct value *region,
	      struct shard_map *ret_map)
{
	int r;

	if (!home_is_valid(region->bytes, region->len))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a row's home must name a region: 1 to %d small letters, digits and '-'",
			HOME_NAME_MAX);
	r = task_lock_take(&shards->adding, call);
	if (r < 0)
		return r;
	r = add(shards, call, region, ret_map);
	task_lock_release(&shards->adding);
	return r;
}

/* ---- forgetting ---- */

/* How many tables with a home SHARD has, or an error. */
static int tables_count(struct shards *shards, struct cell_call *call,
			const struct shard_map *map, uint32_t shard)
{
	const struct celldb_tables_query all = { .store = "" };
	struct celldb_table_list list = { 0 };
	const struct request request = {
		.op = OP_LIST, .peer = REQUEST_OWNER, .in = &all, .out = &list
	};
	struct replica *replica;
	int r = shards_replica(shards, call, map, shard, &replica);

	if (r < 0)
		return r;
	replica_refresh(replica, call);
	r = replica_exists(replica, call);
	if (r <= 0)
		return r;
	r = replica_peek(replica, call, &request);
	for (size_t i = 0; r >= 0 && i < list.n_tables; i++)
		r += list.tables[i].has_home;
	return r;
}

static bool is_lost(struct shards *shards, struct cell_call *call, const char *region)
{
	const struct shard_map map = map_of(region, strnlen(region, HOME_NAME_MAX));
	int n = 1;

	for (uint32_t i = 0; n > 0 && i < HOME_SHARDS; i++)
		n = tables_count(shards, cell_within_ms(call, ASK_MS), &map, i);
	return n == 0 &&
	       tables_count(shards, call, &(struct shard_map){ .n_common = 1 }, 0) > 0;
}

const char *homes_find_lost(struct shards *shards, struct cell_call *call,
			    const struct shard_state *state)
{
	struct shard_state now = { 0 };

	if (!state->n_homes || peers_cluster(shards->context->peers, call) != 0)
		return NULL;
	/* During a migration the shards may differ. */
	for (size_t i = 0; !state->is_pending && i < state->n_homes; i++)
		if (is_lost(shards, call, state->homes[i]) &&
		    shards_state(shards, call, 0, &now) == 0 && now.id == state->id)
			return state->homes[i];
	return NULL;
}

/* The shard must lose its tables. Then it takes no rows from nodes that still know it. */
static int unused_check(struct shards *shards, struct cell_call *call,
			const struct shard_map *map, uint32_t shard, int *n_whole)
{
	const struct celldb_tables_query all = { .store = "" };
	struct celldb_table_list list = { 0 };
	const struct request request = {
		.op = OP_LIST, .peer = REQUEST_OWNER, .in = &all, .out = &list
	};
	char name[SHARD_NAME_SIZE];
	int r = shards_ask(shards, call, map, shard, &request);

	*n_whole += list.n_tables > 0;
	/* The first: its log was dropped, and no member could hold a new one. */
	if (r == CELL_FAILED_PRECONDITION || (r == 0 && !shards_rows_in(&list)))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "'%s' may still have rows: delete them, or give up "
			   "its log (see: cell consensus logs, cell consensus drop)",
			   shard_name(map, shard, name));
}

/* How many shards of REGION have tables. An error if one may have rows. */
static int region_check(struct shards *shards, struct cell_call *call, const char *region)
{
	struct shard_map map = { 0 };
	uint32_t first;
	int n = 0, r = shards_exist(shards, call);

	if (r > 0)
		r = shards_map(shards, call, &map);
	if (r < 0)
		return r;
	first = shard_map_find(&map, region, strlen(region));
	if (!first)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "the region '%.40s' has no shards (see: cell db shards)",
				   region);
	for (uint32_t i = 0; r == 0 && i < HOME_SHARDS; i++)
		r = unused_check(shards, call, &map, first + i, &n);
	return r < 0 ? r : n;
}

/* Calls must not answer without the rows of lost shards, until the owner gives them up too.
 */
static int loss_note(struct shards *shards, struct cell_call *call, const char *region)
{
	struct celldb_table_list list = { 0 };
	int r = first_ask(shards, call, OP_LIST, &(struct celldb_tables_query){ .store = "" },
			  &list);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		if (list.tables[i].has_home)
			return home_backups_await(shards, call, region);
	return r;
}

int homes_forget(struct shards *shards, struct cell_call *call, const char *region)
{
	const int n_whole = region_check(shards, call, region);
	const struct cell_error refusal = *cell_error(call);
	const struct shard_change change = { .forget_home = region,
					     .drops_at_homes = n_whole > 0 };
	int r;

	if (n_whole >= 0 && n_whole < HOME_SHARDS) {
		r = loss_note(shards, call, region);
		if (r < 0)
			return r;
	} else {
		r = home_backups_give_up(shards, call, region);
		if (r != CELL_NOT_FOUND)
			return r;
	}
	if (n_whole < 0)
		return cell_refuse(call, n_whole, "%s", refusal.text);
	r = change.drops_at_homes ? moves_check(shards, call) : 0;
	if (r < 0)
		return r;
	return migrate_homes(shards, call, &change);
}
