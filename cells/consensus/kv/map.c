#include "map.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "upkeep.h"

/* The thread's pause when it is idle, when the disk is full, and between steps of upkeep. */
#define IDLE_NS UINT64_C(1000000000)
#define FULL_NS UINT64_C(250000000)
#define STEP_NS UINT64_C(20000000)
/* The pause between two scrubs; it grows by SCRUB_STEP_NS with each step of the last one. */
#define SCRUB_NS      UINT64_C(20000000000)
#define SCRUB_STEP_NS UINT64_C(1000000000)
/* A disk with less room counts as full. The rest is for deletes and two files of the log. */
#define RESERVE_BYTES (UINT64_C(48) << 20)
/* Mapped pages are given up after so many bytes of writes, plus a quarter of the store. */
#define TRIM_BYTES (UINT64_C(16) << 20)

struct job {
	const struct kv_memtable *table; /* NULL = only upkeep */
	struct kv_mark mark;
};

struct kv_map {
	struct cell_store *store;
	struct worker worker;
	atomic_bool has_news;

	/* Under the lock. Tables are numbered in the order in which they were frozen. */
	struct job jobs[KV_VIEW_TABLES];
	uint64_t n_frozen, n_written;
	uint64_t n_refused; /* writes that met a full disk */
	struct kv_map_status news;

	/* The owner's. */
	struct kv_view view; /* its last table takes changes */
	uint64_t n_freed;
	struct kv_map_status status;

	/* The thread's. */
	struct kv_scrub scrub;
	uint64_t scrub_at_ns, scrub_steps;
	uint64_t untrimmed_bytes;
	bool is_swept;
};

/* ---- The thread ---- */

static int table_write(struct cell_store *store, const struct kv_memtable *table,
		       struct cell_error *err)
{
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	int r = cell_store_write(store, &txn, err);

	for (const struct kv_node *node = table->heads[0]; r >= 0 && node;
	     node = node->next[0])
		r = node->is_deleted ? cell_store_delete(&txn, kv_node_key(node), err)
				     : cell_store_put(&txn, kv_node_key(node),
						      kv_node_value(node), err);
	if (r < 0)
		return r;
	cell_store_make_room(&txn);
	return cell_store_commit(&txn, err);
}

/* Old changes and answers are seldom read again, but their pages would stay mapped. */
static void trim_after(struct kv_map *map, size_t bytes)
{
	map->untrimmed_bytes += bytes;
	if (map->untrimmed_bytes < TRIM_BYTES + cell_store_size(map->store) / 4)
		return;
	map->untrimmed_bytes = 0;
	cell_store_trim(map->store);
}

/* Returns whether the pass goes on. */
static bool scrub_step(struct kv_map *map, struct kv_map_status *status)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	struct cell_error err;
	int r;

	if (status->damage.code || now_ns < map->scrub_at_ns)
		return false;
	r = kv_scrub(&map->scrub, map->store, &err);
	if (r == KV_UPKEEP_MORE) {
		map->scrub_steps++;
		return true;
	}
	if (r == CELL_DATA_LOSS)
		status->damage = err;
	map->scrub_at_ns = now_ns + SCRUB_NS + map->scrub_steps * SCRUB_STEP_NS;
	map->scrub_steps = 0;
	return false;
}

/* Returns whether there is more to delete at once. */
static bool sweep_step(struct kv_map *map, struct kv_map_status *status)
{
	struct cell_error err;
	int r = map->is_swept || status->failed.code ? 0 : kv_sweep(map->store, &err);

	map->is_swept = r == 0;
	if (r == KV_UPKEEP_MORE)
		trim_after(map, KV_TABLE_BYTES);
	if (r < 0 && r != CELL_RESOURCE_EXHAUSTED)
		status->failed = err;
	return r == KV_UPKEEP_MORE;
}

static int job_run(struct kv_map *map, struct job job, struct kv_map_status *status)
{
	struct cell_error err;
	int r = job.table ? table_write(map->store, job.table, &err) : 0;

	if (r == 0 && job.table) {
		status->durable = job.mark;
		map->is_swept = false;
		trim_after(map, job.table->bytes);
	}
	if (r < 0 && r != CELL_RESOURCE_EXHAUSTED)
		status->failed = err;
	status->is_disk_full =
		r == CELL_RESOURCE_EXHAUSTED || cell_store_room(map->store) < RESERVE_BYTES;
	return r;
}

/* One table and one step of upkeep. Holds the lock before and after. Returns the pause. */
static uint64_t turn(struct kv_map *map)
{
	struct kv_map_status status = map->news;
	struct job job = { 0 };
	bool has_more;
	int r;

	if (map->n_written < map->n_frozen)
		job = map->jobs[map->n_written % KV_VIEW_TABLES];
	pthread_mutex_unlock(&map->worker.lock);
	r = job_run(map, job, &status);
	has_more = sweep_step(map, &status);
	has_more |= scrub_step(map, &status);
	pthread_mutex_lock(&map->worker.lock);
	map->n_written += job.table && r == 0;
	map->n_refused += r == CELL_RESOURCE_EXHAUSTED;
	map->news = status;
	atomic_store(&map->has_news, true);
	pthread_cond_broadcast(&map->worker.wake);
	if (r == 0 && map->n_written < map->n_frozen)
		return 0;
	if (has_more && r == 0)
		return STEP_NS;
	return status.is_disk_full ? FULL_NS : IDLE_NS;
}

static void *run(void *userdata)
{
	struct kv_map *map = userdata;

	pthread_mutex_lock(&map->worker.lock);
	while (!map->worker.stops && !map->news.failed.code) {
		uint64_t pause_ns = turn(map);

		if (pause_ns && !map->worker.stops)
			worker_sleep(&map->worker, clock_ns(CLOCK_MONOTONIC) + pause_ns);
	}
	pthread_mutex_unlock(&map->worker.lock);
	return NULL;
}

/* ---- The owner ---- */

static struct kv_memtable *active(const struct kv_map *map)
{
	return map->view.tables[map->view.n_tables - 1];
}

static int table_add(struct kv_map *map, struct cell_error *err)
{
	struct kv_memtable *table;

	if (map->view.n_tables == KV_VIEW_TABLES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the store's disk is full or slow: try again later");
	table = kv_memtable_new();
	if (!table)
		return no_memory(err, "changes to the store");
	map->view.tables[map->view.n_tables++] = table;
	return 0;
}

static void map_closep(struct kv_map **map)
{
	kv_map_close(*map);
}

int kv_map_open(struct kv_map **ret_map, const char *dir, struct cell_error *err)
{
	static const struct cell_store_options options = { .readers = 256 };
	cell_cleanup(map_closep) struct kv_map *map = calloc(1, sizeof *map);
	int r;

	if (!map)
		return no_memory(err, "the store in '%s'", dir);
	worker_init(&map->worker);
	r = cell_store_open(&map->store, dir, &options, err);
	if (r == 0)
		r = cell_store_read(map->store, &map->view.txn, err);
	if (r == 0)
		r = table_add(map, err);
	if (r < 0)
		return r;
	r = worker_start(&map->worker, run, map);
	if (r < 0)
		return cell_fail(err, r, "starting the store's thread: %s", strerror(-r));
	*ret_map = cell_steal(&map);
	return 0;
}

void kv_map_close(struct kv_map *map)
{
	if (!map)
		return;
	worker_deinit(&map->worker);
	kv_scrub_deinit(&map->scrub);
	kv_view_deinit(&map->view);
	cell_store_close(map->store);
	free(map);
}

struct kv_view *kv_map_view(struct kv_map *map)
{
	return &map->view;
}

/* The file may have some of the frozen tables already. They then cover equal records. */
int kv_map_snapshot(struct kv_map *map, struct kv_view *ret_view, struct cell_error *err)
{
	int r = cell_store_read(map->store, &ret_view->txn, err);

	if (r < 0)
		return r;
	ret_view->n_tables = kv_map_frozen(map);
	for (size_t i = 0; i < ret_view->n_tables; i++)
		ret_view->tables[i] = kv_memtable_ref(map->view.tables[i]);
	return 0;
}

int kv_map_set(struct kv_map *map, struct cell_store_bytes key,
	       const struct cell_store_bytes *value, struct cell_error *err)
{
	if (kv_memtable_set(active(map), key, value) < 0)
		return no_memory(err, "changes to the store");
	return 0;
}

bool kv_map_has_changed(const struct kv_map *map, struct cell_store_bytes key)
{
	return kv_memtable_find(active(map), key);
}

size_t kv_map_active_bytes(const struct kv_map *map)
{
	return active(map)->bytes;
}

size_t kv_map_frozen(const struct kv_map *map)
{
	return map->view.n_tables - 1;
}

int kv_map_freeze(struct kv_map *map, struct kv_mark mark, struct cell_error *err)
{
	struct job job = { active(map), mark };
	int r = table_add(map, err);

	if (r < 0)
		return r;
	pthread_mutex_lock(&map->worker.lock);
	map->jobs[map->n_frozen++ % KV_VIEW_TABLES] = job;
	pthread_mutex_unlock(&map->worker.lock);
	pthread_cond_broadcast(&map->worker.wake);
	return 0;
}

const struct kv_map_status *kv_map_poll(struct kv_map *map)
{
	struct kv_view *view = &map->view;
	uint64_t n_written;

	if (!atomic_load(&map->has_news) || map->status.failed.code)
		return &map->status;
	pthread_mutex_lock(&map->worker.lock);
	atomic_store(&map->has_news, false);
	map->status = map->news;
	n_written = map->n_written;
	pthread_mutex_unlock(&map->worker.lock);
	if (map->status.failed.code || cell_store_renew(&view->txn, &map->status.failed) < 0)
		return &map->status;
	for (; map->n_freed < n_written; map->n_freed++) {
		kv_memtable_unref(view->tables[0]);
		memmove(view->tables, view->tables + 1,
			--view->n_tables * sizeof *view->tables);
	}
	return &map->status;
}

int kv_map_wait(struct kv_map *map, struct cell_error *err)
{
	const struct cell_error *failed;
	uint64_t enough;

	pthread_mutex_lock(&map->worker.lock);
	/* The first refusal may be of a write that began before there was room. */
	enough = map->n_refused + 2;
	while (map->n_written < map->n_frozen && map->n_refused < enough &&
	       !map->news.failed.code) {
		pthread_cond_broadcast(&map->worker.wake);
		pthread_cond_wait(&map->worker.wake, &map->worker.lock);
	}
	pthread_mutex_unlock(&map->worker.lock);
	failed = &kv_map_poll(map)->failed;
	if (failed->code)
		return cell_fail(err, failed->code, "%s", failed->text);
	if (kv_map_frozen(map))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the store's disk is full: make room on it");
	return 0;
}
