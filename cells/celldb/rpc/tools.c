/* What people and tools ask of the whole database: admin.c hands it on. */
#include "../engine/apply.h"
#include "../engine/drop.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* ---- tables ----------------------------------------------------------------------------- */

int tools_copy(struct cell_call *call, const struct catalog_table *table,
	       const struct table_table **ret)
{
	*ret = message_clone(cell_arena(call), &table_table_type, table->schema->told);
	return *ret ? 0
		    : no_memory(cell_error_slot(call), "the declaration of '%s'",
				table->name);
}

static int table_tell(struct cell_call *call, const struct view *view,
		      const struct catalog_table *table, struct celldb_table *ret)
{
	ret->version = table->schema->version;
	ret->versions = table->n_versions;
	return apply_count(view, table, &ret->rows, cell_error_slot(call)) < 0
		       ? cell_error(call)->code
		       : tools_copy(call, table, &ret->told);
}

int celldb_tables(struct celldb *db, struct cell_call *call, const struct celldb_table **ret,
		  size_t *ret_n)
{
	struct catalog_peer peer = serve_peer(call);
	const struct catalog_table *const *tables;
	struct celldb_table *items;
	const struct view *view;
	size_t n, n_items = 0;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n);
	items = cell_arena_calloc(cell_arena(call), n + 1, sizeof *items);
	if (!items)
		return cell_refuse(call, -ENOMEM, "no memory to list %zu tables", n);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (catalog_may_use(&peer, tables[i]->store, tables[i]->is_shared))
			r = table_tell(call, view, tables[i], &items[n_items++]);
	*ret = items;
	*ret_n = n_items;
	return r;
}

/* How many single-byte changes make A of B, roughly: for "did you mean". */
static bool is_similar(const char *a, const char *b)
{
	size_t same = 0, a_len = strlen(a), b_len = strlen(b);
	size_t tail = 0, shorter = a_len < b_len ? a_len : b_len;

	while (same < shorter && a[same] == b[same])
		same++;
	while (tail < shorter - same && a[a_len - 1 - tail] == b[b_len - 1 - tail])
		tail++;
	return shorter > 2 && a_len - same - tail <= 2 && b_len - same - tail <= 2;
}

static int absent(struct cell_call *call, struct catalog *catalog,
		  const struct catalog_peer *peer, const char *store, const char *name)
{
	size_t n;
	const struct catalog_table *const *tables = catalog_tables(catalog, &n);

	for (size_t i = 0; i < n; i++)
		if (catalog_may_use(peer, tables[i]->store, tables[i]->is_shared) &&
		    is_similar(tables[i]->name, name))
			return cell_refuse(call, CELL_NOT_FOUND,
					   "no table '%s'%s%s; did you mean '%s' of store '%s'?", name,
					   *store ? " in store " : "", store, tables[i]->name,
					   tables[i]->store);
	return cell_refuse(call, CELL_NOT_FOUND, "no table '%s'%s%s", name,
			   *store ? " in store " : "", store);
}

static int ambiguous(struct cell_call *call, const struct catalog_table *a,
		     const struct catalog_table *b)
{
	bool is_in_order = strcmp(a->store, b->store) < 0;

	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "stores '%s' and '%s' both have a table '%s': name the store",
			   (is_in_order ? a : b)->store, (is_in_order ? b : a)->store, a->name);
}

int celldb_table(struct celldb *db, struct cell_call *call, const char *store, const char *name,
		 struct celldb_table *ret)
{
	struct catalog_peer peer = serve_peer(call);
	const struct catalog_table *table = NULL, *found = NULL;
	bool is_forbidden = false;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	while ((table = catalog_next_named(view->catalog, store, name, table))) {
		if (!catalog_may_use(&peer, table->store, table->is_shared))
			is_forbidden = true;
		else if (found)
			return ambiguous(call, found, table);
		else
			found = table;
	}
	if (found)
		return table_tell(call, view, found, ret);
	if (is_forbidden)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "table '%s' may not be used by '%s'", name, peer.cell);
	return absent(call, view->catalog, &peer, store, name);
}

static int run_drop(struct engine *engine, struct job *job)
{
	return drop_table(engine, job->in, job->out, &job->err);
}

int celldb_drop(struct celldb *db, struct cell_call *call,
		const struct celldb_drop_request *in, uint64_t *ret_rows)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run_drop, &celldb_drop_request_type, in,
			sizeof *ret_rows);

	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	if (r == 0)
		*ret_rows = *(const uint64_t *)job->out;
	return r;
}

/* ---- numbers ------------------------------------------------------------------------------ */

int celldb_stats(struct celldb *db, struct cell_call *call, struct celldb_stats *ret)
{
	const struct catalog_table *const *tables;
	struct group_stats writing;
	const struct view *view;
	char trouble[160];
	size_t n;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	*ret = (struct celldb_stats){ 0 };
	if (r == 0)
		r = cell_store_stat(db->store, &ret->store, cell_error_slot(call));
	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		uint64_t rows;

		r = apply_count(view, tables[i], &rows, cell_error_slot(call));
		ret->rows += r == 0 ? rows : 0;
		ret->versions += tables[i]->n_versions;
	}
	group_stats(db->group, &writing);
	group_trouble(db->group, trouble);
	ret->tables = n;
	ret->version = writing.version;
	ret->log_entries = writing.log_entries;
	ret->log_from = writing.log_from;
	ret->commits = writing.commits;
	ret->refused = writing.refused;
	ret->batches = writing.batches;
	ret->sync_ns = writing.sync_ns;
	ret->queued = writing.queued;
	ret->prepared = writing.prepared;
	ret->gets = db->reader->gets;
	ret->scans = db->reader->scans;
	ret->watches = db->watchers.n;
	ret->seal_key = seal_newest(view->seal);
	ret->trouble = cell_arena_strdup(cell_arena(call), trouble);
	return ret->trouble ? r : no_memory(cell_error_slot(call), "statistics");
}

/* ---- work on a thread of its own ---------------------------------------------------------------- */

struct errand {
	int (*run)(struct errand *errand);
	struct celldb *db;
	int fd;               /* that a backup goes to */
	uint64_t entries;
	int done_fd;
	bool is_left;         /* nobody waits for it any more */
	int status;
	struct cell_error err;
};

static void *errand_run(void *argument)
{
	static const uint64_t one = 1;
	struct errand *errand = argument;

	errand->status = errand->run(errand);
	(void)!write(errand->done_fd, &one, sizeof one);
	return NULL;
}

static int errand_start(struct errand *errand, pthread_t *ret)
{
	int r;

	errand->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (errand->done_fd < 0)
		return -errno;
	r = thread_start(ret, errand_run, errand);
	if (r < 0)
		(void)close(errand->done_fd);
	return r;
}

/*
 * Waits. The process ends if CALL is cancelled: then the thread, which may itself wait for a
 * pipe that nobody reads, is left alone with what it uses, until it ends with the process.
 */
static int errand_do(struct celldb *db, struct cell_call *call, struct errand *errand)
{
	pthread_t thread;
	int r;

	if (db->is_busy)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a backup or a verification is under way");
	errand->db = db;
	r = errand_start(errand, &thread);
	if (r < 0)
		return cell_refuse(call, r, "starting a thread: %s", strerror(-r));
	db->is_busy = true;
	r = cell_wait_readable(call, errand->done_fd);
	if (r < 0 && cell_call_is_cancelled(call)) {
		(void)pthread_detach(thread);
		errand->is_left = db->is_left = true;
		return r;
	}
	(void)pthread_join(thread, NULL);
	(void)close(errand->done_fd);
	db->is_busy = false;
	return errand->status < 0 ? cell_refuse(call, errand->status, "%s", errand->err.text) : 0;
}

/* Unless it was left alone. */
static void errand_free(struct errand *errand)
{
	if (errand->is_left)
		return;
	if (errand->fd >= 0)
		(void)close(errand->fd);
	free(errand);
}

static int errand_new(struct errand **ret, struct cell_call *call,
		      int (*run)(struct errand *errand), int fd)
{
	struct errand *errand = calloc(1, sizeof *errand);

	if (!errand)
		return no_memory(cell_error_slot(call), "a thread");
	errand->run = run;
	errand->fd = fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
	if (fd >= 0 && errand->fd < 0) {
		free(errand);
		return cell_refuse(call, -errno, "a backup: %s", strerror(errno));
	}
	*ret = errand;
	return 0;
}

static int run_backup(struct errand *errand)
{
	return cell_store_backup(errand->db->store, errand->fd, &errand->err);
}

int celldb_backup(struct celldb *db, struct cell_call *call, int fd)
{
	struct errand *errand = NULL;
	int r = errand_new(&errand, call, run_backup, fd);

	if (r < 0)
		return r;
	r = errand_do(db, call, errand);
	errand_free(errand);
	return r;
}

static int run_verify(struct errand *errand)
{
	int r = cell_store_settle(errand->db->store, &errand->err);

	return r < 0 ? r : cell_store_verify(errand->db->dir, &errand->entries, &errand->err);
}

int celldb_verify(struct celldb *db, struct cell_call *call, uint64_t *ret_entries)
{
	struct errand *errand = NULL;
	int r = errand_new(&errand, call, run_verify, -1);

	if (r < 0)
		return r;
	r = errand_do(db, call, errand);
	if (r == 0)
		*ret_entries = errand->entries;
	errand_free(errand);
	return r;
}

/* ---- keys --------------------------------------------------------------------------------- */

static int run_rotate(struct engine *engine, struct job *job)
{
	int r = engine_may_reseal(engine, &job->err);

	/* Refused, it has not made a key: there are only so many. */
	r = r < 0 ? r : seal_rotate(engine->seal, &job->err);

	/* Who reads must know the key before it meets a row that is sealed with it. */
	if (r == 0)
		atomic_fetch_add(&engine->pulse->seal, 1);
	return r < 0 ? r : engine_reseal(engine, job->out, &job->err);
}

static int run_forget(struct engine *engine, struct job *job)
{
	return seal_forget(engine->seal, seal_newest(engine->seal), &job->err);
}

int celldb_rotate(struct celldb *db, struct cell_call *call, uint64_t *ret_rows)
{
	cell_cleanup(job_freep) struct job *job = NULL, *forget = NULL;
	int r = job_new(&job, call, run_rotate, NULL, NULL, sizeof *ret_rows);

	if (r == 0) {
		job->is_solo = true;
		r = job_wait(&job, db->group, call);
	}
	if (r < 0)
		return r;
	*ret_rows = *(const uint64_t *)job->out;
	/* Only now that nothing in the store needs them: the commit has happened. */
	r = job_new(&forget, call, run_forget, NULL, NULL, 0);
	if (r == 0) {
		forget->is_solo = true;
		r = job_wait(&forget, db->group, call);
	}
	return r;
}
