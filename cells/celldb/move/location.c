#include "location.h"

#include "../engine/group_commit.h"
#include "../raft/fork.h"
#include "../raft/replica.h"
#include "../rpc/serve.h"
#include "../shard/shards.h"
#include "../shard/steps.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <celldb.cell.h>
#include <replica.cell.h>
#include <stdio.h>
#include <stdlib.h>

/* How long to retry a database that is busy or has no leader, and the pause between tries. */
#define PATIENCE_MS 10000
#define AGAIN_MS    50
/* A folder's databases get few writes, so their journals are small. */
#define JOURNAL_BYTES ((size_t)1 << 20)

/* ---- folders ---- */

const char *location_path(const struct modes *modes, struct cell_call *call, const char *name)
{
	return cell_arena_printf(cell_arena(call), "%s/%s", modes->context->dir, name) ?: "";
}

static const char *path_below(const struct location *location, const char *name)
{
	return cell_arena_printf(cell_arena(location->call), "%s/%s/%s",
				 location->modes->context->dir, location->name, name)
		       ?: "";
}

/* A lone node's database may still have a call that reads it. */
static int part_open(struct location *location, const char *below, const char *keys)
{
	const struct database_options options = { .dir = path_below(location, below),
						  .keys = keys,
						  .journal_bytes = JOURNAL_BYTES };
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;

	for (;;) {
		int r = database_open(&location->databases[location->n_parts],
				      location->modes->context, location->call, &options);

		if (r == 0)
			location->n_parts++;
		if (r != CELL_ALREADY_EXISTS)
			return r;
		if (clock_ms(CLOCK_MONOTONIC) > until_ms)
			return cell_refuse(location->call, CELL_UNAVAILABLE,
					   "%s is still in use", location->name);
		r = cell_sleep_ms(location->call, AGAIN_MS);
		if (r < 0)
			return r;
	}
}

static int shards_open(struct location *location)
{
	struct shard_map *map = &location->map;
	char name[SHARD_NAME_SIZE];
	struct shard_state state;
	int r = 0;

	map->n_common = SHARDS_MAX;
	for (uint32_t i = 0; r == 0 && i < SHARDS_MAX; i++)
		if (path_exists(path_below(location, shard_name(map, i, name))))
			r = part_open(location, name, NULL);
	if (r < 0 || !location->n_parts)
		return r;
	r = location_ask(location, 0, OP_SHARD_STATE, &(struct shard_state){ 0 }, &state);
	if (r == 0)
		r = steps_map(&state, map, cell_error_slot(location->call));
	map->n_common = location->n_parts;
	while (r == 0 && location->n_parts < shard_map_size(map))
		r = part_open(location, shard_name(map, location->n_parts, name), NULL);
	return r;
}

/* A folder holds one database, or the generations of a raft copy, or one for each shard. */
static int folder_open(struct location *location)
{
	const char **stores, *newest = NULL;
	size_t n;
	int r = folder_list(path_below(location, ""), "store.[0-9]*",
			    cell_arena(location->call), &stores, &n,
			    cell_error_slot(location->call));

	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++)
		if (!newest || strverscmp(stores[i], newest) > 0)
			newest = stores[i];
	if (newest)
		return part_open(location, newest, path_below(location, "keys"));
	if (path_exists(path_below(location, "data.mdb")))
		return part_open(location, ".", NULL);
	return shards_open(location);
}

int location_open(struct location *ret, struct modes *modes, struct cell_call *call,
		  const char *name)
{
	int r;

	*ret = (struct location){
		.modes = modes, .call = call, .name = name, .mode = table_mode_by_name(name)
	};
	if (location_is_folder(ret))
		return folder_open(ret);
	ret->n_parts = 1;
	if (ret->mode != TABLE_SHARDED)
		return 0;
	r = shards_map(modes->shards, call, &ret->map);
	ret->n_parts = shard_map_size(&ret->map);
	return r;
}

static const char *aside_name(struct cell_call *call, const char *kind)
{
	return cell_arena_printf(cell_arena(call), LOCATION_ASIDE "/%s.%" PRIu64, kind,
				 clock_ms(CLOCK_REALTIME));
}

int location_create(struct location *ret, const struct location *from)
{
	*ret = (struct location){ .modes = from->modes,
				  .call = from->call,
				  .name = aside_name(from->call, from->name),
				  .mode = -1 };
	if (!ret->name)
		return no_memory(cell_error_slot(from->call), "a path");
	return part_open(ret, "", NULL);
}

void location_close(struct location *location)
{
	for (uint32_t i = 0; i < SHARDS_ALL_MAX; i++)
		database_unref(cell_steal(&location->databases[i]));
}

static int run_remove(void *path)
{
	return path_remove(path, NULL);
}

int location_remove(struct location *location, bool force)
{
	const char *removed = location_path(location->modes, location->call, "removed.move");
	struct plan_table *tables;
	size_t n = 0;
	int r = 0;

	if (!force)
		r = location_tables(location, "", &tables, &n);
	if (r < 0 || n)
		return r;
	location_close(location);
	location->n_parts = 0;
	if (!path_exists(path_below(location, "")))
		return 0;
	/* Half a folder must not be taken for a whole one. */
	(void)thread_run(location->call, run_remove, (void *)removed);
	r = path_rename(location_path(location->modes, location->call, location->name),
			removed, cell_error_slot(location->call));
	(void)thread_run(location->call, run_remove, (void *)removed);
	return r;
}

int location_set_aside(struct location *location, const char *kind)
{
	struct cell_call *call = location->call;
	struct cell_error *err = cell_error_slot(call);
	const char *name = aside_name(call, kind);
	int r;

	location_close(location);
	if (!name)
		return no_memory(err, "a path");
	r = folder_create(location_path(location->modes, call, LOCATION_ASIDE), err);
	if (r)
		return r;
	return path_rename(location_path(location->modes, call, location->name),
			   location_path(location->modes, call, name), err);
}

int location_resolve(const struct location *folder)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;

	for (;;) {
		struct group_doubt doubt;
		size_t n = 0;
		int r;

		for (uint32_t i = 0; i < folder->n_parts; i++) {
			n += group_doubts(folder->databases[i]->group, UINT64_MAX, &doubt, 1);
			doubt_ask(folder->databases[i]);
		}
		if (!n)
			return 0;
		if (clock_ms(CLOCK_MONOTONIC) > until_ms)
			return cell_refuse(
				folder->call, CELL_UNAVAILABLE,
				"%s has an undecided transaction (see: cell txn list)",
				folder->name);
		r = cell_sleep_ms(folder->call, AGAIN_MS);
		if (r < 0)
			return r;
	}
}

bool location_is_damaged_copy(const struct location *folder, int status)
{
	return status == CELL_DATA_LOSS && path_exists(path_below(folder, "log"));
}

int location_compare(const struct location *folder)
{
	struct cell_call *call = cell_within_ms(folder->call, LOCATION_ASK_MS);
	struct replica_head ours = { 0 }, theirs = { 0 };
	const struct request head = {
		.op = OP_HEAD, .peer = REQUEST_OWNER, .in = &ours, .out = &theirs
	};
	const char *base = folder->name + sizeof LOCATION_ASIDE;
	char name[SHARD_NAME_SIZE];
	struct replica *replica;
	int r;

	if (folder->n_parts != 1)
		return 0;
	r = location_ask(folder, 0, OP_HEAD, &theirs, &ours);
	if (r < 0 || !ours.index)
		return r;
	(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(base, "."), base);
	if (replicas_get(folder->modes->replicas, call, name, &replica) < 0)
		return 0;
	r = replica_exists(replica, call);
	if (r > 0)
		r = replica_serve(replica, call, &head);
	if (r < 0)
		return r;
	if (theirs.origin != ours.origin)
		return 0;
	if (!fork_contains(&theirs, &ours) ||
	    path_exists(path_below(folder, REPLICA_DIVERGED)))
		return LOCATION_DIVERGED_COPY;
	return LOCATION_OLD_COPY;
}

/* ---- requests ---- */

static int serve_once(const struct location *location, uint32_t part,
		      const struct request *request)
{
	struct replica *replica;
	int r;

	if (location_is_folder(location))
		return database_serve(location->databases[part == LOCATION_WHOLE ? 0 : part],
				      location->call, request);
	/* Not celldb_serve(): its mover_admit() may wait for the lock that we hold. */
	if (location->mode != TABLE_SHARDED || part == LOCATION_WHOLE)
		return modes_serve(location->modes, (enum table_mode)location->mode,
				   location->call, request);
	r = shards_replica(location->modes->shards, location->call, &location->map, part,
			   &replica);
	if (r < 0)
		return r;
	return replica_serve(replica, location->call, request);
}

static bool may_retry(const struct request *request, int status)
{
	if (request->sink)
		return false;
	if (status == CELL_ABORTED)
		return request->op != OP_COMMIT;
	return status == CELL_UNAVAILABLE;
}

int location_serve(const struct location *location, uint32_t part,
		   const struct request *request)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;

	for (;;) {
		int r;

		if (request->out)
			memset(request->out, 0, operations[request->op].out->size);
		r = serve_once(location, part, request);
		if (!may_retry(request, r) || clock_ms(CLOCK_MONOTONIC) > until_ms)
			return r;
		r = cell_sleep_ms(location->call, AGAIN_MS);
		if (r < 0)
			return r;
	}
}

int location_ask(const struct location *location, uint32_t part, enum op op, const void *in,
		 void *out)
{
	const struct request request = {
		.op = op, .peer = LOCATION_MOVER, .in = in, .out = out
	};

	return location_serve(location, part, &request);
}

/* ---- tables ---- */

/* A mode knows how to ask all of its parts. Those of a folder are asked one by one. */
static uint32_t n_asked(const struct location *location)
{
	return location_is_folder(location) ? location->n_parts : 1;
}

static int ask_nth(const struct location *location, uint32_t i, enum op op, const void *in,
		   void *out)
{
	return location_ask(location, location_is_folder(location) ? i : LOCATION_WHOLE, op,
			    in, out);
}

static int has_databases(const struct location *location)
{
	if (location_is_folder(location))
		return location->n_parts > 0;
	return modes_has(location->modes, (enum table_mode)location->mode, location->call);
}

int location_table(const struct location *location, const char *store, const char *name,
		   struct plan_table *ret)
{
	const struct celldb_table_name in = { .store = store, .name = name };
	int r = has_databases(location);

	if (r < 0)
		return r;
	if (r == 0)
		return cell_refuse(location->call, CELL_NOT_FOUND, "no table '%s'", name);
	*ret = (struct plan_table){ 0 };
	for (uint32_t i = 0; i < n_asked(location); i++) {
		struct celldb_table_description found;

		r = ask_nth(location, i, OP_DESCRIBE, &in, &found);
		if (r < 0 && (r != CELL_NOT_FOUND || i == 0))
			return r;
		if (r == 0) {
			ret->declaration = ret->declaration ?: found.table;
			ret->rows += found.info->rows;
		}
	}
	return 0;
}

int location_tables(const struct location *location, const char *store,
		    struct plan_table **ret, size_t *ret_n)
{
	struct celldb_table_list list = { 0 };
	int r = has_databases(location);

	if (r > 0)
		r = ask_nth(location, 0, OP_LIST,
			    &(struct celldb_tables_query){ .store = store }, &list);
	if (r < 0)
		return r;
	*ret = cell_arena_calloc(cell_arena(location->call), list.n_tables + 1, sizeof **ret);
	*ret_n = list.n_tables;
	if (!*ret)
		return no_memory(cell_error_slot(location->call), "%zu tables",
				 list.n_tables);
	for (size_t i = 0; r == 0 && i < list.n_tables; i++)
		r = location_table(location, list.tables[i].store, list.tables[i].name,
				   &(*ret)[i]);
	return r;
}

/* Unless IS_LAST_ROUND, a table that others refer to stays, and *RET_HAS_LEFT is set. */
static int drop_round(const struct location *location, const struct move_mark *marks,
		      size_t n, bool is_last_round, bool *ret_has_left)
{
	for (uint32_t part = n_asked(location); part > 0; part--) {
		for (size_t i = n; i > 0; i--) {
			const struct celldb_drop_request in = { .store = marks[i - 1].store,
								.name = marks[i - 1].name };
			struct celldb_dropped dropped;
			int r = ask_nth(location, part - 1, OP_DROP, &in, &dropped);

			if (r == CELL_FAILED_PRECONDITION && !is_last_round)
				*ret_has_left = true;
			else if (r < 0 && r != CELL_NOT_FOUND)
				return r;
		}
	}
	return 0;
}

/* Children must go first. Each round drops a table, unless the references form a cycle. */
int location_drop(const struct location *location, const struct move_mark *marks, size_t n)
{
	for (size_t round = 1; round <= n; round++) {
		bool has_left = false;
		int r = drop_round(location, marks, n, round == n, &has_left);

		if (r < 0 || !has_left)
			return r;
	}
	return 0;
}

int location_mark(const struct location *location, const struct move_marking *marking)
{
	bool ends = marking->clear ||
		    (marking->n_marks && marking->marks->state == MOVE_MARK_STATE_GONE);
	struct move_marks marks;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < location->n_parts; i++)
		r = location_ask(location, ends ? location->n_parts - 1 - i : i, OP_MARKING,
				 marking, &marks);
	return r;
}
