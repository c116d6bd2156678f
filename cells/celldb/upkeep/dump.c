/* What one database does for a backup: export.c says in which order. */
#include "../engine/shared_key.h"
#include "../raft/history.h"
#include "../rpc/serve.h"
#include "../storage/entries.h"
#include "archive.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <upkeep.cell.h>

/* A prepare waits so long for the end of a hold. Then the engine refuses it. */
#define PAUSE_MS 3000
#define LOOK_MS  2

#define CHUNK_BYTES    ((size_t)128 << 10)
#define KEY_FILE_BYTES ((size_t)64 << 10)

static int run_hold(struct engine *engine, struct job *job)
{
	const struct upkeep_hold *in = job->in;
	bool is_held = engine->now_us < engine->hold.until_us;

	if (is_held && engine->hold.id != in->id)
		return cell_fail(&job->err, CELL_RESOURCE_EXHAUSTED,
				 "another backup is starting");
	if (!is_held && !in->ms)
		return cell_fail(
			&job->err, CELL_ABORTED,
			"a leader changed, or was too slow, while the backup started");
	engine->hold.id = in->id;
	engine->hold.until_us = engine->now_us + (int64_t)in->ms * 1000;
	*(uint32_t *)job->out = (uint32_t)participants_count(engine->participants);
	return 0;
}

int serve_hold(struct database *db, struct cell_call *call, const struct request *request)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	const struct upkeep_hold *in = request->in;
	struct upkeep_held *out = request->out;
	int r = serve_job(&job, call, run_hold, request, sizeof out->prepared);

	if (r < 0)
		return r;
	job->passes_gate = true;
	/* Before the job: a prepare comes either ahead of it, or waits. */
	if (in->ms)
		db->paused_until_ms = clock_ms(CLOCK_MONOTONIC) + PAUSE_MS;
	r = job_wait(&job, db->group, call);
	if (r == 0)
		out->prepared = *(const uint32_t *)job->out;
	if (!in->ms || (r < 0 && r != CELL_RESOURCE_EXHAUSTED))
		db->paused_until_ms = 0;
	return r;
}

int serve_pause(struct database *db, struct cell_call *call)
{
	int r = 0;

	while (r == 0 && db->paused_until_ms &&
	       clock_ms(CLOCK_MONOTONIC) < db->paused_until_ms)
		r = cell_sleep_ms(call, LOOK_MS);
	return r;
}

/* ---- the entries ---- */

struct dump {
	struct cell_call *call;
	struct sink *sink;
	struct archive_buffer buffer;
};

static int record_add(struct dump *dump, const struct archive_record *record)
{
	if (!archive_put(&dump->buffer, record))
		return no_memory(cell_error_slot(dump->call), "a backup");
	return 0;
}

static int flush(struct dump *dump)
{
	int r = 0;

	for (size_t at = 0; r == 0 && at < dump->buffer.len; at += CHUNK_BYTES) {
		size_t left = dump->buffer.len - at;

		r = dump->sink->send(dump->sink,
				     &(struct celldb_chunk){
					     .n_data =
						     left < CHUNK_BYTES ? left : CHUNK_BYTES,
					     .data = dump->buffer.bytes + at });
	}
	dump->buffer.len = 0;
	if (r < 0)
		return r;
	return cell_sleep_ms(dump->call, 0);
}

/* The first item says that the snapshot is taken. It has the key file, if that is wanted. */
static int head_send(struct dump *dump, struct database *db, const struct view *view,
		     bool with_keys)
{
	struct cell_error *err = cell_error_slot(dump->call);
	struct celldb_chunk chunk = { 0 };
	uint8_t sealed[ARCHIVE_SEALED_LEN];
	struct shared_key shared;
	char *text = NULL;
	int r = shared_key_read(view->txn, &shared, err);

	if (r == 0 && catalog_has_sealed(view->catalog)) {
		struct seal_name name =
			shared.name.number ? shared.name : seal_in_use(view->seal);

		cell_store_u32(sealed, name.number);
		memcpy(sealed + 4, name.print, sizeof name.print);
		r = record_add(dump,
			       &(struct archive_record){
				       ARCHIVE_SEALED, .value = { sealed, sizeof sealed } });
	}
	if (r == 0 && with_keys && serve_has_key(db, view))
		r = path_read(db->keys, KEY_FILE_BYTES, cell_arena(dump->call), &text,
			      &chunk.n_keys, err);
	chunk.keys = (const uint8_t *)text;
	if (r == 0)
		r = dump->sink->send(dump->sink, &chunk);
	if (text)
		sodium_memzero(text, chunk.n_keys);
	return r;
}

static int entries_send(struct dump *dump, struct cell_store_txn *txn)
{
	struct entries all = { .txn = txn, .begin = &(struct layout_key){ 0 } };
	int r = 0;

	while (entries_step(&all, &r, cell_error_slot(dump->call))) {
		if (!layout_is_of_log(all.key))
			r = record_add(dump, &(struct archive_record){ ARCHIVE_ENTRY, all.key,
								       all.value });
		if (r == 0 && dump->buffer.len >= CHUNK_BYTES)
			r = flush(dump);
	}
	if (r < 0)
		return r;
	return flush(dump);
}

/* ---- for a continuous backup ---- */

static int on_change(void *userdata, const struct entry_change *change)
{
	const struct archive_record record = {
		.kind = change->value.at ? ARCHIVE_ENTRY : ARCHIVE_DELETED,
		.key = change->key,
		.value = change->value,
	};
	struct dump *dump = userdata;
	const int r = layout_is_of_log(change->key) ? 0 : record_add(dump, &record);

	if (r < 0 || dump->buffer.len < CHUNK_BYTES)
		return r;
	return flush(dump);
}

static int changes_send(struct dump *dump, struct database *db, struct cell_store_txn *txn,
			const struct upkeep_place *after, const struct upkeep_place *now)
{
	int r = history_reaches(db, dump->call, after, now);

	if (r < 0)
		return r;
	if (r) {
		r = history_read(db, dump->call, after, now, on_change, dump);
		if (r != HISTORY_TRIMMED)
			return r ?: flush(dump);
	}
	return record_add(dump, &(struct archive_record){ .kind = ARCHIVE_ANEW })
		       ?: entries_send(dump, txn);
}

/* AFTER is NULL for the backup from which the changes begin. */
static int placed_send(struct dump *dump, struct database *db, struct cell_store_txn *txn,
		       const struct upkeep_place *after)
{
	struct upkeep_place now;
	struct cell_bytes bytes;
	int r = history_place(db, dump->call, txn, &now);

	if (r < 0)
		return r;
	r = after ? changes_send(dump, db, txn, after, &now) : entries_send(dump, txn);
	if (r < 0)
		return r;
	/* With a name, it is never empty. */
	now.database = "-";
	bytes = message_encode(cell_arena(dump->call), &upkeep_place_type, &now);
	if (!bytes.at)
		return no_memory(cell_error_slot(dump->call), "a backup");
	return dump->sink->send(dump->sink,
				&(struct celldb_chunk){ .n_keys = bytes.len, .keys = bytes.at });
}

int serve_dump(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct upkeep_dump_request *in = request->in;
	struct dump dump = { .call = call, .sink = request->sink };
	struct snapshot snapshot;
	int r = snapshot_open(db->reader, &snapshot, cell_error_slot(call));

	if (r < 0)
		return r;
	r = head_send(&dump, db, &snapshot.view, in->keys);
	if (r == 0 && in->tells_place)
		r = placed_send(&dump, db, &snapshot.txn, in->after);
	else if (r == 0 && !in->only_head)
		r = entries_send(&dump, &snapshot.txn);
	snapshot_close(&snapshot);
	archive_buffer_deinit(&dump.buffer);
	return r;
}
