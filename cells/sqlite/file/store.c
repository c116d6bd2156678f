#include "store.h"

#include "../layout.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/internal/path.h>
#include <cell/internal/sqlite_paths.h>
#include <cell/internal/thread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A migration may copy a large table. */
#define WRITE_TIMEOUT_MS (3600 * 1000)
/* Health reports a lock that has held calls up for so long. */
#define LOCKED_MS     3000
#define LOCKED_GAP_MS 1000
#define PAUSE_MS      5

static bool is_part_of(const char *name, const char *store)
{
	const char *rest = text_after(name, store);

	return *store && rest && strcmp(rest, layout_suffix(name)) == 0;
}

bool store_keeps(const struct store *store, const char *name)
{
	return is_part_of(name, store->name) || is_part_of(name, store->heir);
}

struct store *store_find(struct stores *stores, const char *name)
{
	stores_each(store, stores)
		if (is_part_of(name, store->heir))
			return store;
	stores_each(store, stores)
		if (store_keeps(store, name))
			return store;
	return NULL;
}

void store_path(char ret[static PATH_MAX], const struct store *store, const char *file)
{
	(void)snprintf(ret, PATH_MAX, "%s/%s/%s", store->stores->folder, store->name, file);
}

/* The first line of FILE in its folder; "" if there is no such file. */
static int line_read(const struct store *store, struct cell_call *call, const char *file,
		     const char **ret)
{
	char path[PATH_MAX], *text;
	size_t len;
	int r;

	*ret = "";
	store_path(path, store, file);
	if (!path_exists(path))
		return 0;
	r = path_read_text(path, NAME_MAX, cell_arena(call), &text, &len,
			   cell_error_slot(call));
	if (r)
		return r;
	text[strcspn(text, "\n")] = '\0';
	*ret = text;
	return 0;
}

static int marker_read(struct store *store, struct cell_call *call)
{
	const char *file, *heir;
	int r = line_read(store, call, LAYOUT_MARKER, &file)
			?: line_read(store, call, LAYOUT_HEIR, &heir);

	if (r || !*file)
		return r;
	store_path(store->path, store, file);
	(void)snprintf(store->heir, sizeof store->heir, "%s", heir);
	return 0;
}

int store_add(struct stores *stores, struct cell_call *call, const char *name,
	      struct store **ret)
{
	struct store *store = store_find(stores, name);

	if (!schema_store_is_valid(name))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.80s' is not a valid store name", name);
	if (!store) {
		store = calloc(1, sizeof *store);
		if (!store)
			return no_memory(cell_error_slot(call), "a store");
		store->stores = stores;
		memcpy(store->name, name, strlen(name) - strlen(layout_suffix(name)));
		list_init(&store->idle);
		list_append(&stores->all, &store->link);
	}
	*ret = store;
	if (*store->path || store->lock.is_held)
		return 0;
	return marker_read(store, call);
}

int stores_scan(struct stores *stores, struct cell_call *call)
{
	const char **names;
	struct store *store;
	size_t n;
	int r = folder_list(stores->folder, "*", cell_arena(call), &names, &n,
			    cell_error_slot(call));

	for (size_t i = 0; !r && i < n; i++)
		if (schema_store_is_valid(names[i]))
			r = store_add(stores, call, names[i], &store);
	return r;
}

/* The folder may be a descriptor, which means nothing to people. */
static const char *public_folder_find(struct stores *stores, const char *state_folder)
{
	char real[PATH_MAX] = "";

	if (!sqlite_keep_paths(state_folder) ||
	    readlink(state_folder, real, sizeof real - 1) < 0)
		return stores->folder;
	return cell_arena_printf(cell_arena(stores->root), "%s/" LAYOUT_STORES, real);
}

int stores_init(struct stores *stores, struct cell_call *root, const char *state_folder)
{
	*stores = (struct stores){
		.root = root,
		.folder = cell_arena_printf(cell_arena(root), "%s/" LAYOUT_STORES,
					    state_folder),
		.empty = { .stores = stores, .path = ":memory:" },
		.readers.timeout_ms = CELL_CALL_TIMEOUT_MS,
		.writers.timeout_ms = WRITE_TIMEOUT_MS,
	};
	list_init(&stores->all);
	list_init(&stores->empty.idle);
	stores->public_folder = public_folder_find(stores, state_folder);
	if (!stores->folder || !stores->public_folder)
		return no_memory(cell_error_slot(root), "a path");
	return folder_create(stores->folder, cell_error_slot(root))
		?: folder_sync(state_folder, cell_error_slot(root)) ?: stores_scan(stores, root);
}

/* The last connection moves the write-ahead log into the file. */
static void store_close(struct store *store)
{
	for (; store->n_idle; store->n_idle--) {
		struct db *db = list_entry(store->idle.next, struct db, link);

		list_unlink(&db->link);
		db_free(db);
	}
	db_free(cell_steal(&store->writer));
	db_free(cell_steal(&store->replies));
	catalog_deinit(&store->catalog);
	store->is_foreign = false;
	store->claim = STORE_UNCLAIMED;
	store->inode = 0;
	store->fault.code = 0;
}

void stores_deinit(struct stores *stores)
{
	struct store *store;

	if (!stores->root)
		return;
	store_close(&stores->empty);
	workers_stop(&stores->readers);
	workers_stop(&stores->writers);
	list_walk(store, &stores->all, struct store, link) {
		store_close(store);
		free(store);
	}
}

/* ---- the file ---- */

int store_check_file(const struct store *store, struct cell_error *err)
{
	struct stat status;

	if (stat(store->path, &status) < 0)
		return cell_fail(
			err, CELL_DATA_LOSS,
			"%s is missing; put it back, or start empty with `cell sqlite drop --force %s`",
			store->path, store->name);
	if (store->inode && store->inode != status.st_ino)
		return cell_fail(
			err, CELL_DATA_LOSS,
			"%s was replaced while it was open; see DIAGNOSTICS in cell-sqlite(8)",
			store->path);
	return 0;
}

struct loading {
	struct store *store;
	struct catalog catalog;
	struct stat status;
	bool is_foreign;
};

static int load(struct db *db, void *userdata)
{
	struct loading *loading = userdata;
	const struct store *store = loading->store;
	bool exists = false;
	int r;

	if (stat(db->path, &loading->status) < 0)
		return path_fail(db->env.err, -errno, "read", db->path);
	r = catalog_inspect(db, &exists);
	loading->is_foreign =
		store->claim || (!exists && !(store->is_new && store->is_created));
	if (r || loading->is_foreign)
		return r;
	return catalog_prepare(db)
		       ?: catalog_read(db, loading->store->name, loading->store->heir,
				       &loading->catalog);
}

static int claim_read(struct store *store, struct cell_call *call)
{
	const char *word;
	int r = line_read(store, call, LAYOUT_EXTERNAL, &word);

	if (!r && *word)
		store->claim =
			strcmp(word, LAYOUT_SHARED) == 0 ? STORE_SHARED : STORE_PRIVATE;
	return r;
}

int store_load(struct store *store, struct cell_call *call)
{
	struct loading loading = { .store = store };
	int r;

	if (store->inode || !*store->path)
		return 0;
	r = store_check_file(store, cell_error_slot(call)) ?: claim_read(store, call)
		    ?: store_try_write(store, call, load, &loading);
	if (r) {
		catalog_deinit(&loading.catalog);
		store_close(store);
		if (r != -EBUSY && !cell_call_is_cancelled(call))
			store->fault = *cell_error(call);
		return r;
	}
	store->catalog = loading.catalog;
	store->is_foreign = loading.is_foreign;
	store->inode = loading.status.st_ino;
	store->loaded_us = clock_us(CLOCK_MONOTONIC);
	store->fault.code = 0;
	return 0;
}

void store_reload(struct store *store, struct cell_call *call)
{
	store_close(store);
	(void)store_load(store, call);
}

int store_create(struct store *store, struct cell_call *call, const char *file)
{
	char path[PATH_MAX];
	int r;

	store_path(path, store, file);
	r = folder_create_above(path, 0755) ?: path_put(path, "", 0, 0644, PUT_NEW);
	if (r && r != -EEXIST)
		return path_fail(cell_error_slot(call), r, "create", path);
	strcpy(store->path, path);
	store->is_new = true;
	store->is_created = r == 0;
	return 0;
}

int store_confirm(struct store *store, struct db *db)
{
	const char *file = strrchr(store->path, '/') + 1;
	char marker[PATH_MAX];
	int r;

	if (!store->is_new)
		return 0;
	store_path(marker, store, LAYOUT_MARKER);
	r = path_write(marker, file, strlen(file), db->env.err);
	if (r)
		return r;
	store->is_new = false;
	return folder_sync(store->stores->folder, db->env.err);
}

void store_abandon(struct store *store)
{
	if (!store->is_new)
		return;
	store_close(store);
	if (store->is_created)
		(void)unlink(store->path);
	store->is_new = false;
	*store->path = '\0';
}

static int readers_await(struct store *store, struct cell_call *call)
{
	int r = 0;

	while (!r && store->n_busy)
		r = condition_wait(&store->given_back, call);
	if (r)
		return cell_refuse(call, r, "a program still reads store '%s'", store->name);
	return 0;
}

static bool has_name(const struct store *store, const char *path)
{
	struct stat own, other;

	return stat(store->path, &own) == 0 && lstat(path, &other) == 0 &&
	       own.st_ino == other.st_ino;
}

/* The file has both names until the marker has changed, so a crash loses nothing. */
int store_rename(struct store *store, struct cell_call *call, const char *file)
{
	char to[PATH_MAX], marker[PATH_MAX], log[PATH_MAX + sizeof "-wal"];
	int r = readers_await(store, call);

	if (r)
		return r;
	store_path(to, store, file);
	store_path(marker, store, LAYOUT_MARKER);
	(void)snprintf(log, sizeof log, "%s-wal", store->path);
	store_close(store);
	if (path_exists(log))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s cannot become %s while another program has it open",
				   store->path, file);
	if (!has_name(store, to) && link(store->path, to) < 0)
		return path_fail(cell_error_slot(call), -errno, "create", to);
	r = path_write(marker, file, strlen(file), cell_error_slot(call));
	if (r)
		return r;
	(void)unlink(store->path);
	strcpy(store->path, to);
	return 0;
}

int store_set_heir(struct store *store, struct cell_call *call, const char *heir)
{
	char path[PATH_MAX];
	int r;

	store_path(path, store, LAYOUT_HEIR);
	r = path_write(path, heir, strlen(heir), cell_error_slot(call));
	if (!r)
		(void)snprintf(store->heir, sizeof store->heir, "%s", heir);
	return r;
}

/* Views point to the struct of a store. So it takes the name of its heir, which has no file.
 */
static void names_exchange(struct store *moved)
{
	stores_each(store, moved->stores)
		if (strcmp(store->name, moved->heir) == 0)
			memcpy(store->name, moved->name, sizeof store->name);
	memcpy(moved->name, moved->heir, sizeof moved->name);
}

static int folder_rename(struct store *store, struct cell_call *call)
{
	char from[PATH_MAX], to[PATH_MAX], file[NAME_MAX + 1];
	int r = readers_await(store, call);

	if (r)
		return r;
	(void)snprintf(from, sizeof from, "%s/%s", store->stores->folder, store->name);
	(void)snprintf(to, sizeof to, "%s/%s", store->stores->folder, store->heir);
	(void)snprintf(file, sizeof file, "%s", basename(store->path));
	store_close(store);
	if (rename(from, to) < 0)
		return path_fail(cell_error_slot(call), -errno, "create", to);
	names_exchange(store);
	store_path(store->path, store, file);
	return folder_sync(store->stores->folder, cell_error_slot(call));
}

void store_settle(struct store *store, struct cell_call *call)
{
	char path[PATH_MAX];
	bool has_moved = false;

	if (!*store->heir)
		return;
	for (size_t i = 0; i < store->catalog.n; i++)
		has_moved |= strcmp(store->catalog.records[i].store, store->heir) == 0;
	if (has_moved && strcmp(store->name, store->heir) != 0 &&
	    folder_rename(store, call)) {
		cell_log(CELL_LOG_WARN, "store", "folder_stays", "store=%s reason=\"%s\"",
			 store->heir, cell_error(call)->text);
		return;
	}
	store_path(path, store, LAYOUT_HEIR);
	(void)unlink(path);
	*store->heir = '\0';
}

static int folder_remove(void *folder)
{
	return path_remove(folder, NULL) ?: folder_flush_above(folder);
}

/* The file goes first. Without its marker, a later build would adopt it. */
int store_drop(struct store *store, struct cell_call *call)
{
	char folder[PATH_MAX];
	int r = readers_await(store, call);

	if (r)
		return r;
	if (unlink(store->path) < 0 && errno != ENOENT)
		return path_fail(cell_error_slot(call), -errno, "remove", store->path);
	store_close(store);
	*store->path = *store->heir = '\0';
	(void)snprintf(folder, sizeof folder, "%s/%s", store->stores->folder, store->name);
	r = thread_run(call, folder_remove, folder);
	return r ? path_fail(cell_error_slot(call), r, "remove", folder) : 0;
}

/* ---- health ---- */

int store_pause(struct store *store, struct cell_call *call)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	int r;

	if (now_ms > store->locked_until_ms + LOCKED_GAP_MS)
		store->locked_from_ms = now_ms;
	store->locked_until_ms = now_ms;
	r = cell_sleep_ms(call, PAUSE_MS);
	return r ? cell_refuse(call, r, "another program has locked %s", store->path) : 0;
}

const char *stores_trouble(struct stores *stores, struct cell_call *call)
{
	stores_each(store, stores) {
		struct cell_error error = store->fault;

		if (!*store->path)
			continue;
		if (store_check_file(store, &error) < 0 || error.code)
			return cell_arena_strdup(cell_arena(call), error.text);
		if (clock_ms(CLOCK_MONOTONIC) < store->locked_until_ms + LOCKED_GAP_MS &&
		    store->locked_until_ms - store->locked_from_ms > LOCKED_MS)
			return cell_arena_printf(
				cell_arena(call),
				"calls wait, since another program has locked %s; end its transaction",
				store->path);
	}
	return NULL;
}
