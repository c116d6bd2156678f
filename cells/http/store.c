#include "door.h"
#include "graphql/change.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state_file.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>

/* The file is this line, and then a message Stored. */
#define HEAD     "cell http routes 1\n"
#define FILE_MAX ((size_t)64 << 20)

static const char *path_of(const struct door *door, const char *name, char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/%s", door->state, name);
	return out;
}

static void table_take(struct door *door, struct route_table *table, const struct stat *file)
{
	if (door->table) {
		route_table_inherit(table, door->table, cell_now_ns());
		graphs_inherit(table, door->table);
	}
	route_table_unref(door->table);
	door->table = table;
	door->loaded = *file;
	door->n_tables++;
	cell_event_set(&door->wake);
	cell_event_set(&door->sites.wake);
	cell_event_set(&door->executor.wake);
}

static int file_decode(const char *path, struct cell_arena *arena, struct http_stored *stored,
		       struct cell_error *err)
{
	struct cell_bytes body;
	size_t len;
	char *bytes;
	int r = path_read(path, FILE_MAX, arena, &bytes, &len, err);

	if (r < 0)
		return r;
	return state_file_body(HEAD, bytes, len, &body, err)
		       ?: message_decode(arena, &http_stored_type, body, stored, err);
}

int store_load(struct door *door, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct stat *old = &door->loaded;
	struct http_stored stored = { 0 };
	struct route_table *table;
	struct stat now = { 0 };
	char path[PATH_MAX];
	int r = 0;

	if (stat(path_of(door, STORE_FILE, path), &now) < 0 && errno != ENOENT)
		return path_fail(err, -errno, "read", path);
	if (door->table && now.st_ino == old->st_ino && now.st_size == old->st_size &&
	    memcmp(&now.st_mtim, &old->st_mtim, sizeof now.st_mtim) == 0)
		return 0;
	if (now.st_ino)
		r = file_decode(path, &arena, &stored, err);
	r = r ?: route_table_new(&table, &stored, err);
	if (r < 0)
		return cell_wrap(err, CELL_DATA_LOSS,
				 "remove %s, and restart the cells that have routes", path);
	table_take(door, table, &now);
	return 0;
}

static int file_write(struct door *door, const struct http_stored *stored,
		      struct cell_arena *arena, struct stat *ret_file, struct cell_error *err)
{
	struct cell_bytes body = message_encode(arena, &http_stored_type, stored);
	struct cell_bytes file = state_file_encode(arena, HEAD, body);
	char path[PATH_MAX];
	int r;

	if (!file.at || file.len > FILE_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the schemas of all cells with routes may have %zu MiB",
				 FILE_MAX >> 20);
	/* First, so that no crash leaves routes without it. */
	r = path_put(path_of(door, CELL_DEPLOYED_FILE, path), "", 0, 0600, PUT_NEW);
	if (r == 0 || r == -EEXIST)
		r = path_put(path_of(door, STORE_FILE, path), file.at, file.len, 0600,
			     PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	if (r == 0 && stat(path, ret_file) < 0)
		r = -errno;
	if (r == 0 && !stored->n_versions)
		(void)unlink(path_of(door, CELL_DEPLOYED_FILE, path));
	return r < 0 ? path_fail(err, r, "write", path) : 0;
}

static bool is_same_site(const struct ops_site *a, const struct ops_site *b)
{
	if (!a || !b)
		return a == b;
	if (a->n_hosts != b->n_hosts)
		return false;
	for (size_t i = 0; i < a->n_hosts; i++)
		if (strcmp(a->hosts[i], b->hosts[i]) != 0)
			return false;
	return strcmp(a->acme, b->acme) == 0 && strcmp(a->acme_root, b->acme_root) == 0;
}

static bool is_among(const struct http_version *one, const struct http_version *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (all[i].schema->fingerprint == one->schema->fingerprint &&
		    all[i].is_added == one->is_added &&
		    all[i].is_released == one->is_released && all[i].waits == one->waits &&
		    all[i].n_names == one->n_names &&
		    all[i].has_unmarked_peer == one->has_unmarked_peer &&
		    is_same_site(all[i].site, one->site))
			return true;
	return false;
}

/* The versions of one cell, as store_put() shall leave them. */
struct change {
	const char *cell;
	struct http_version own[VERSIONS_MAX];
	size_t n_own;
};

static void change_add(struct change *change, const struct http_version *version)
{
	if (change->n_own < VERSIONS_MAX && !is_among(version, change->own, change->n_own))
		change->own[change->n_own++] = *version;
}

static void change_add_stored(struct change *change, const struct http_stored *stored)
{
	for (size_t i = 0; i < stored->n_versions; i++)
		if (strcmp(stored->versions[i].cell, change->cell) == 0)
			change_add(change, &stored->versions[i]);
}

/* Whether STORED has exactly the versions of CHANGE, in their order. */
static bool change_is_made(const struct change *change, const struct http_stored *stored)
{
	size_t n = 0;

	for (size_t i = 0; i < stored->n_versions; i++) {
		if (strcmp(stored->versions[i].cell, change->cell) != 0)
			continue;
		if (n == change->n_own || !is_among(&stored->versions[i], &change->own[n], 1))
			return false;
		n++;
	}
	return n == change->n_own;
}

static int table_make(struct route_table **ret_table, const struct http_stored *old,
		      const struct change *change, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct http_version *all =
		cell_arena_calloc(&arena, old->n_versions + VERSIONS_MAX, sizeof *all);
	size_t n = 0;

	if (!all)
		return no_memory(err, "the routes of %s", change->cell);
	for (size_t i = 0; i < old->n_versions; i++)
		if (strcmp(old->versions[i].cell, change->cell) != 0)
			all[n++] = old->versions[i];
	/* It comes last, so an error names it as the newcomer. */
	for (size_t i = 0; i < change->n_own; i++)
		all[n++] = change->own[i];
	return route_table_new(ret_table, &(struct http_stored){ n, all }, err);
}

enum { TABLE_IS_STALE = 1 };

/* Write TABLE, which was made of OLD, and serve it. Returns 0, TABLE_IS_STALE or an error. */
static int table_commit(struct door *door, struct route_table *table,
			const struct route_table *old, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	cell_cleanup(fd_close) int lock =
		open(door->state, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct stat file;
	int r;

	if (lock < 0 || flock(lock, LOCK_EX) < 0)
		return path_fail(err, -errno, "lock", door->state);
	r = store_load(door, err);
	if (r < 0)
		return r;
	if (door->table != old)
		return TABLE_IS_STALE;
	r = file_write(door, &table->stored, &arena, &file, err);
	if (r < 0)
		return r;
	table->n_refs++;
	table_take(door, table, &file);
	return 0;
}

/* The lock is not held during the wait for a verdict. Returns as table_commit(). */
static int change_try(struct door *door, struct cell_call *call, const struct change *change)
{
	struct route_table *old = door->table, *table = NULL;
	int r = table_make(&table, &old->stored, change, cell_error_slot(call));

	if (r < 0)
		return r;
	old->n_refs++;
	r = graphs_admit_change(door, call, table, old);
	if (r == 0)
		r = table_commit(door, table, old, cell_error_slot(call));
	if (r == 0)
		cell_log(CELL_LOG_INFO, "routes", "routes_changed",
			 "of=%s versions=%zu all_routes=%zu", change->cell, change->n_own,
			 table->n_routes);
	route_table_unref(table);
	route_table_unref(old);
	return r;
}

/* The caller has chosen CHANGE when its cell had the versions BEFORE. */
static int change_make(struct door *door, struct cell_call *call, const struct change *change,
		       const struct change *before)
{
	int r = store_load(door, cell_error_slot(call));

	if (r < 0)
		return r;
	do {
		if (change_is_made(change, &door->table->stored))
			return 0;
		if (!change_is_made(before, &door->table->stored))
			return cell_refuse(call, CELL_ABORTED,
					   "the routes of %s have just changed; try again",
					   change->cell);
		r = change_try(door, call, change);
	} while (r == TABLE_IS_STALE);
	return r;
}

int store_put(struct door *door, struct cell_call *call, const char *cell,
	      const struct http_version *versions, size_t n, bool keeps_old)
{
	struct change change = { .cell = cell }, before = { .cell = cell };
	/* The versions point into it. */
	struct route_table *first = door->table;
	int r;

	for (size_t i = 0; i < n; i++)
		change_add(&change, &versions[i]);
	if (keeps_old)
		change_add_stored(&change, &first->stored);
	change_add_stored(&before, &first->stored);
	first->n_refs++;
	r = change_make(door, call, &change, &before);
	route_table_unref(first);
	return r;
}
