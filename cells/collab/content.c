#include "content.h"

#include "bounds.h"
#include "subject.h"
#include "worker/process.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <stdio.h>
#include <stdlib.h>

/* A snapshot replaces a log that is larger than it by so much, or has so many records, or is
 * so slow. */
#define LOG_SLACK_BYTES (64u << 10)
#define LOG_RECORDS_MAX 500
#define LOG_REPLAY_MS   5000

/* Each start of a worker takes a thread. */
#define STARTING_MAX 32

/* A new version of a program may give a loaded document its subject. */
#define SUBJECT_CHECK_MS 5000

#define EDIT_IDS_BYTES ((size_t)EDIT_IDS_MAX * EDIT_ID_SIZE)

bool content_has_edit(const struct document *document, const uint8_t *edit_id)
{
	for (size_t at = 0; at + EDIT_ID_SIZE <= document->edit_ids_len; at += EDIT_ID_SIZE)
		if (memcmp(document->edit_ids + at, edit_id, EDIT_ID_SIZE) == 0)
			return true;
	return false;
}

static int edits_note(struct document *document, struct cell_call *call,
		      const struct collab_record *record)
{
	size_t len = document->edit_ids_len + record->n_edit_ids;
	uint8_t *ids;

	if (!record->n_edit_ids)
		return 0;
	ids = realloc(document->edit_ids, len);
	if (!ids)
		return no_memory(cell_error_slot(call), "the id of an edit");
	memcpy(ids + document->edit_ids_len, record->edit_ids, record->n_edit_ids);
	if (len > EDIT_IDS_BYTES) {
		memmove(ids, ids + len - EDIT_IDS_BYTES, EDIT_IDS_BYTES);
		len = EDIT_IDS_BYTES;
	}
	document->edit_ids = ids;
	document->edit_ids_len = len;
	return 0;
}

static int subject_find(struct document *document, struct cell_call *call)
{
	const char *subject;
	const int err = subject_of(call, document->name, &subject);

	if (err)
		return err;
	(void)snprintf(document->subject, sizeof document->subject, "%s", subject);
	document->subject_ms = clock_ms(CLOCK_MONOTONIC);
	return 0;
}

/* The client's own fault, which says nothing about our health. */
static bool is_refusal(int err)
{
	return err == CELL_NOT_FOUND || err == CELL_INVALID_ARGUMENT;
}

/* ---- the worker ---- */

void content_unload(struct document *document)
{
	if (document->worker < 0)
		return;
	fd_close(&document->worker);
	list_unlink(&document->in_loaded);
	document->collab->n_loaded--;
}

static int ask(struct document *document, struct cell_call *call,
	       const struct collab_work *work, struct collab_result *ret_result)
{
	const int err = process_ask(call, document->worker, work, ret_result);

	list_move(&document->collab->loaded, &document->in_loaded);
	if (err == CELL_ABORTED)
		document->collab->counts.crashes++;
	if (err || ret_result->is_tainted)
		content_unload(document);
	if (!err && ret_result->status < 0)
		return cell_refuse(call, ret_result->status, "%s", ret_result->error);
	return err;
}

/* False if all workers are busy. */
static bool room_make(struct collab *collab, uint64_t size_bytes)
{
	struct document *other;

	list_walk(other, &collab->loaded, struct document, in_loaded)
		size_bytes += other->head.size_bytes;
	list_walk(other, &collab->loaded, struct document, in_loaded) {
		if (other->is_busy ||
		    (collab->n_loaded < WORKERS_MAX && size_bytes <= LOADED_BYTES_MAX))
			continue;
		size_bytes -= other->head.size_bytes;
		content_unload(other);
	}
	return collab->n_loaded < WORKERS_MAX;
}

static int worker_add(struct document *document, struct cell_call *call)
{
	struct collab *collab = document->collab;
	int err = 0;

	while (!err && (collab->n_starting >= STARTING_MAX ||
			!room_make(collab, document->head.size_bytes)))
		err = condition_wait(&collab->vacancy, call);
	if (err)
		return err;
	collab->n_loaded++;
	collab->n_starting++;
	err = process_start(call, &document->worker);
	collab->n_starting--;
	condition_wake(&collab->vacancy);
	if (err)
		collab->n_loaded--;
	else
		list_append(&collab->loaded, &document->in_loaded);
	return err;
}

static int log_read(struct document *document, struct cell_call *call,
		    struct collab_record *ret_all)
{
	struct log log;
	int err = subject_find(document, call);

	if (err)
		return err;
	err = store_read(call, &document->head, &log);
	if (err)
		return err;
	document->has_unsealed = log.has_unsealed;
	*ret_all = log.all;
	/* A restore may have brought back the unsealed records of a forgotten subject. */
	if (*document->subject && log.has_unsealed)
		return record_seal(call, document->subject,
				   &(struct cell_bytes){ .at = (const uint8_t *)"" });
	return 0;
}

static int load(struct document *document, struct cell_call *call)
{
	struct collab_work work = { .action = COLLAB_ACTION_LOAD };
	struct collab_result result;
	struct collab_record all = { 0 };
	int err;

	document->edit_ids_len = 0;
	err = log_read(document, call, &all);
	if (err)
		return err;
	err = edits_note(document, call, &all);
	if (err)
		return err;
	err = worker_add(document, call);
	if (err)
		return err;

	work.inputs = all.updates;
	work.n_inputs = all.n_updates;
	err = ask(document, call, &work, &result);
	if (err) {
		content_unload(document);
		return err == CELL_UNAVAILABLE ? err : CELL_DATA_LOSS;
	}
	document->snapshot_bytes = all.n_updates ? all.updates[0].len : 0;
	document->replay_ms = result.elapsed_ms;
	return 0;
}

int content_load(struct document *document, struct cell_call *call)
{
	int err;

	if (document->worker >= 0)
		return 0;
	if (!document->damage.code) {
		err = load(document, call);
		/* The worker may have been killed, or a new owner has compacted the log. */
		if (err == CELL_DATA_LOSS)
			err = document_check(document, call) ?: load(document, call);
		if (!err || document->end.code || is_refusal(err))
			return err;
		if (err != CELL_DATA_LOSS)
			return health_complain(document->collab, call);
		(void)cell_fail(&document->damage, err, "%s is damaged: %s", document->name,
				cell_error(call)->text);
	}
	*cell_error_slot(call) = document->damage;
	return CELL_DATA_LOSS;
}

/* ---- the log ---- */

static int record_add(struct cell_call *call, const struct collab_record *record,
		      struct commit *commit)
{
	commit->record = message_encode(cell_arena(call), &collab_record_type, record);
	commit->after.size_bytes += commit->record.len;
	return commit->record.at ? 0 : no_memory(cell_error_slot(call), "a record");
}

/* The head counts the records without their envelopes. */
static int record_protect(struct document *document, struct cell_call *call,
			  struct commit *commit)
{
	int err;

	if (!*document->subject) {
		document->has_unsealed = true;
		return 0;
	}
	err = record_seal(call, document->subject, &commit->record);
	if (err && !is_refusal(err))
		return health_complain(document->collab, call);
	return err;
}

static unsigned size_limit(const struct document *document)
{
	return *document->subject ? SEALED_BYTES_MAX : DOCUMENT_BYTES_MAX;
}

static bool needs_compaction(const struct document *document, const struct head *head)
{
	if (*document->subject && document->has_unsealed)
		return true;
	return head->size_bytes > size_limit(document) ||
	       head->size_bytes > 2 * document->snapshot_bytes + LOG_SLACK_BYTES ||
	       head->next - head->first > LOG_RECORDS_MAX ||
	       document->replay_ms > LOG_REPLAY_MS;
}

/* Make COMMIT replace the whole log by a snapshot. */
static int compact(struct document *document, struct cell_call *call, struct commit *commit)
{
	struct cell_bytes snapshot;
	const struct collab_record record = { .updates = &snapshot,
					      .n_updates = 1,
					      .edit_ids = document->edit_ids,
					      .n_edit_ids = document->edit_ids_len };
	struct collab_result result;
	const int err =
		ask(document, call, &(struct collab_work){ .action = COLLAB_ACTION_SNAPSHOT },
		    &result);

	if (err)
		return err;
	if (result.n_output > size_limit(document))
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "the document would have %zu bytes, limit %u",
				   result.n_output, size_limit(document));
	snapshot = (struct cell_bytes){ .at = result.output, .len = result.n_output };
	commit->after.first = commit->before.next;
	commit->after.size_bytes = 0;
	document->snapshot_bytes = snapshot.len;
	document->replay_ms = 0;
	document->has_unsealed = false;
	document->collab->counts.compactions++;
	return record_add(call, &record, commit);
}

static int subject_renew(struct document *document, struct cell_call *call)
{
	int err;

	if (*document->subject ||
	    clock_ms(CLOCK_MONOTONIC) < document->subject_ms + SUBJECT_CHECK_MS)
		return 0;
	err = subject_find(document, call);
	if (err && !is_refusal(err))
		return health_complain(document->collab, call);
	return err;
}

static int changes_store(struct document *document, struct cell_call *call,
			 const struct collab_result *result, const uint8_t *edit_id)
{
	const struct collab_record record = { .updates = result->updates,
					      .n_updates = result->n_updates,
					      .edit_ids = edit_id,
					      .n_edit_ids = edit_id ? EDIT_ID_SIZE : 0 };
	struct commit commit = commit_after(&document->head);
	int err = edits_note(document, call, &record) ?: record_add(call, &record, &commit);

	commit.after.next++;
	commit.after.changed = (int64_t)clock_us(CLOCK_REALTIME);
	document->replay_ms += result->elapsed_ms;
	if (err)
		return err;
	err = subject_renew(document, call);
	if (err)
		return err;
	if (needs_compaction(document, &commit.after))
		err = compact(document, call, &commit);
	if (err)
		return err;
	err = record_protect(document, call, &commit);
	if (err)
		return err;
	return document_commit(document, call, &commit);
}

int content_run(struct document *document, struct cell_call *call,
		const struct collab_work *work, const uint8_t *edit_id,
		struct collab_result *ret_result)
{
	int err = ask(document, call, work, ret_result);

	/* An edit that changes nothing now could do so when it is repeated. */
	if (err || (!ret_result->n_updates && !edit_id))
		return err;
	err = changes_store(document, call, ret_result, edit_id);
	if (err)
		content_unload(document);
	return err;
}
