#include "database.h"

#include "engine/group_commit.h"
#include "rpc/sequence_cache.h"
#include "storage/reader.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <cell/internal/timer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

static void fill_random(uint8_t out[static 16])
{
	/* Never fails for so few bytes, but may be interrupted before it has begun. */
	while (getrandom(out, 16, 0) != 16)
		;
}

/* ---- after a commit ---- */

static void tell_watchers(struct database *db)
{
	uint64_t wait_us;

	if (ev_is_active(&db->watch_timer) || !db->watchers.n)
		return;
	wait_us = pace_wait_us(&db->pace, clock_us(CLOCK_MONOTONIC), db->watchers.n);
	if (wait_us == 0)
		watchers_wake(&db->watchers);
	else
		timer_start_after(cell_loop_ev(db->context->call), &db->watch_timer,
				  (double)wait_us / 1e6);
}

static void on_watch_timer(struct ev_loop *, ev_timer *timer, int)
{
	tell_watchers(cell_container_of(timer, struct database, watch_timer));
}

/* After each transaction of the store, on the loop. */
static void on_batch(void *userdata)
{
	struct database *db = userdata;
	char trouble[160];

	reader_refresh(db->reader);
	if (db->on_change)
		db->on_change(db->userdata);
	tell_watchers(db);
	if (db->news)
		condition_wake(db->news);
	if (db->context->on_news)
		db->context->on_news(db->context, db);
	group_trouble(db->group, trouble);
	if (*trouble)
		health_set(&db->context->health, &db->trouble, "%s", trouble);
	else
		health_clear(&db->context->health, &db->trouble);
}

/* ---- life ---- */

struct opening {
	struct database *db;
	const struct database_options *options;
	struct cell_error err;
};

static int folder_make(const char *dir, struct cell_error *err)
{
	int r;

	if (path_exists(dir))
		return 0;
	r = folder_create(dir, err);
	if (r < 0 || folder_flush_above(dir) == 0)
		return r;
	return path_fail(err, -EIO, "sync", dir);
}

/* All that may block. */
static int files_open(void *userdata)
{
	struct opening *opening = userdata;
	const struct database_options *options = opening->options;
	struct database *db = opening->db;
	struct cell_error *err = &opening->err;
	const struct mesh_clock *clock = options->log ? &db->context->clock : NULL;
	const struct engine_options engine = { .fill_random = fill_random,
					       .log_max = db->context->log_max,
					       .clock = clock,
					       .log = options->log };
	const struct cell_store_options store = {
		.max_bytes = db->context->max_bytes,
		.journal_bytes = options->journal_bytes ?: CELL_STORE_JOURNAL_BYTES,
	};
	int r = folder_make(db->dir, err);

	if (r == 0)
		r = (options->log ? cell_store_open_logged
				  : cell_store_open)(&db->store, db->dir, &store, err);
	if (r == 0)
		r = seal_open(&db->engine_seal, db->keys, err);
	if (r == 0)
		r = engine_open(&db->engine, db->store, db->engine_seal, db->pulse, &engine,
				err);
	if (r == 0)
		r = reader_open(&db->reader, db->store, db->pulse, db->keys, err);
	if (r == 0)
		db->reader->clock = clock;
	return r;
}

static int parts_open(struct database *db, struct cell_call *call,
		      const struct database_options *options)
{
	struct opening opening = { db, options, { 0 } };
	int r;

	if (strlen(options->dir) >= sizeof db->dir)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a path of %zu bytes: %s",
				   strlen(options->dir), options->dir);
	memcpy(db->dir, options->dir, strlen(options->dir) + 1);
	if (options->keys)
		(void)snprintf(db->keys, sizeof db->keys, "%s", options->keys);
	else
		(void)snprintf(db->keys, sizeof db->keys, "%s/keys", db->dir);
	db->pulse = calloc(1, sizeof *db->pulse);
	db->sequences = sequences_new();
	if (!db->pulse || !db->sequences)
		return no_memory(cell_error_slot(call), "the database");
	if (call == db->context->call)
		r = files_open(&opening);
	else
		r = thread_run(call, files_open, &opening);
	if (r < 0)
		return cell_refuse(call, r, "%s", opening.err.text);
	return group_start(&db->group, db->context->call, db->engine, on_batch, db,
			   cell_error_slot(call));
}

int database_open(struct database **ret, struct context *context, struct cell_call *call,
		  const struct database_options *options)
{
	cell_cleanup(database_unrefp) struct database *db = calloc(1, sizeof *db);
	int r;

	if (!db)
		return no_memory(cell_error_slot(call), "the database");
	db->context = context;
	db->news = options->news;
	db->n_refs = 1;
	ev_init(&db->watch_timer, on_watch_timer);
	r = parts_open(db, call, options);
	if (r < 0)
		return r;
	list_append(&context->databases, &db->link);
	if (context->on_news)
		context->on_news(context, db);
	*ret = cell_steal(&db);
	return 0;
}

struct database *database_ref(struct database *db)
{
	db->n_refs++;
	return db;
}

void database_unref(struct database *db)
{
	if (!db || --db->n_refs)
		return;
	group_stop(db->group);
	list_unlink(&db->link);
	turns_deinit(&db->turns);
	health_clear(&db->context->health, &db->trouble);
	health_clear(&db->context->health, &db->expiry.unit);
	health_clear(&db->context->health, &db->expiry.failure);
	health_clear(&db->context->health, &db->backfill.trouble);
	if (db->context->call)
		ev_timer_stop(cell_loop_ev(db->context->call), &db->watch_timer);
	if (db->is_left)
		return; /* the end of the process takes it all; the store bears that */
	reader_close(db->reader);
	engine_close(db->engine);
	seal_close(db->engine_seal);
	cell_store_close(db->store);
	sequences_free(db->sequences);
	free(db->pulse);
	free(db);
}

void database_unrefp(struct database **db)
{
	database_unref(*db);
}

void database_retire(struct database *db)
{
	if (!db)
		return;
	db->is_retired = true;
	watchers_wake(&db->watchers);
	database_unref(db);
}
