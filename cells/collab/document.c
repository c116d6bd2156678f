/* The life of a document on its owner. */
#include "document.h"

#include "bounds.h"
#include "content.h"
#include "job.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* Clients' changes are joined for so long. All documents keep the same beat, and share
 * commits. */
#define ROUND_MS 40
#define CHECK_MS 5000
#define IDLE_MS  30000

static struct document *document_find(const struct collab *collab, const char *name)
{
	struct hash_link *link =
		hash_first(&collab->documents, hash_text(collab->seed, name));

	for (; link; link = hash_next(link)) {
		struct document *document = cell_container_of(link, struct document, link);

		if (strcmp(document->name, name) == 0)
			return document;
	}
	return NULL;
}

bool document_is_here(const struct collab *collab, const char *name)
{
	return document_find(collab, name);
}

void document_unref(struct document *document)
{
	if (--document->n_refs)
		return;
	presence_deinit(&document->presence);
	free(document->edit_ids);
	free(document);
}

void document_close(struct document *document, int code, const char *text)
{
	if (document->end.code)
		return;
	(void)cell_fail(&document->end, code, "%s", text);
	hash_remove(&document->collab->documents, &document->link);
	sessions_wake(document);
	condition_wake(&document->changed);
	cell_event_set(&document->wake);
}

static bool is_urgent(const struct document *document)
{
	return document->n_urgent || document->queued_bytes >= QUEUE_BYTES_MAX;
}

void document_wake(struct document *document)
{
	if (!document->is_pausing || is_urgent(document))
		cell_event_set(&document->wake);
}

/* A failed commit may yet happen. The next claim fences it, and loads what is stored. */
static int store_failed(struct document *document, struct cell_call *call, int err)
{
	if (err != CELL_ABORTED && err != CELL_CANCELLED) {
		(void)cell_wrap(cell_error_slot(call), err, "cannot store documents");
		(void)health_complain(document->collab, call);
	}
	document_close(document, CELL_UNAVAILABLE, cell_error(call)->text);
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", document->end.text);
}

int document_commit(struct document *document, struct cell_call *call,
		    const struct commit *commit)
{
	const int err = writer_commit(&document->collab->writer, call, commit);

	if (err)
		return store_failed(document, call, err);
	document->head = commit->after;
	document->checked_ms = clock_ms(CLOCK_MONOTONIC);
	if (commit->record.len)
		document->collab->trouble.code = 0;
	return 0;
}

int document_check(struct document *document, struct cell_call *call)
{
	struct head head;
	int err = store_get(call, document->name, &head);

	if (!err && head.token != document->head.token)
		err = cell_refuse(call, CELL_ABORTED, "the document has another owner");
	if (err)
		return store_failed(document, call, err);
	document->checked_ms = clock_ms(CLOCK_MONOTONIC);
	return 0;
}

static void claim(struct document *document, struct cell_call *call)
{
	const struct commit commit = commit_after(&document->head);

	document->is_claimed = document_commit(document, call, &commit) == 0;
	document->used_ms = clock_ms(CLOCK_MONOTONIC);
	condition_wake(&document->changed);
}

/* A document that nobody has written leaves no row. */
static void release(struct document *document, struct cell_call *call)
{
	struct commit commit = commit_after(&document->head);

	commit.after.owner = "";
	if (!document->head.size_bytes)
		commit.after.token = 0;
	(void)document_commit(document, call, &commit);
}

static void close_as_idle(struct document *document)
{
	document->was_idle = true;
	document_close(document, CELL_UNAVAILABLE, "the document was idle");
}

/* A damaged document stays, so that it is not loaded again and again. */
static bool is_unused(const struct document *document)
{
	return document->n_refs == 1 && list_is_empty(&document->jobs) &&
	       !document->damage.code;
}

static void upkeep(struct document *document, struct cell_call *call, uint64_t now_ms)
{
	const bool is_idle = now_ms >= document->used_ms + IDLE_MS;

	presence_expire(&document->presence, now_ms);
	if (is_idle)
		content_unload(document);
	if (is_idle && is_unused(document))
		close_as_idle(document);
	else if (now_ms >= document->checked_ms + CHECK_MS)
		(void)document_check(document, call);
}

static void round_run(struct document *document, struct cell_call *call, uint64_t now_ms)
{
	document->round_ms = 0;
	document->collab->round_ms = now_ms - now_ms % ROUND_MS + ROUND_MS;
	if (document->presence.is_changed) {
		sessions_send(document, call, WIRE_PRESENCE,
			      presence_encode(&document->presence, PRESENCE_CHANGES,
					      cell_arena(call)));
		condition_wake(&document->changed);
	}
	if (list_is_empty(&document->jobs))
		return;
	document->used_ms = now_ms;
	document->is_busy = true;
	jobs_run(document, call);
	document->is_busy = false;
	condition_wake(&document->collab->vacancy);
}

static void step(struct document *document, struct cell_call *call)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const bool has_work =
		!list_is_empty(&document->jobs) || document->presence.is_changed;

	if (has_work && !document->round_ms)
		document->round_ms = document->collab->round_ms;
	if (now_ms >= document->upkeep_ms) {
		document->upkeep_ms = now_ms + CHECK_MS;
		upkeep(document, call, now_ms);
	} else if (!has_work) {
		(void)cell_event_wait(cell_within_ms(call, document->upkeep_ms - now_ms),
				      &document->wake);
	} else if (now_ms >= document->round_ms || is_urgent(document)) {
		round_run(document, call, now_ms);
	} else {
		document->is_pausing = true;
		(void)cell_event_wait(cell_within_ms(call, document->round_ms - now_ms),
				      &document->wake);
		document->is_pausing = false;
	}
}

static void document_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct document *document = userdata;

	claim(document, call);
	while (!document->end.code && !cell_call_is_cancelled(call)) {
		step(document, call);
		cell_rewind(call, mark);
	}
	document_close(document, CELL_UNAVAILABLE, "collab is stopping");
	jobs_cancel(document);
	content_unload(document);
	if (document->was_idle && document->is_claimed)
		release(document, call);
	document_unref(document);
}

static int room_make(struct collab *collab, struct cell_call *call)
{
	struct hash_link *link = NULL;

	if (collab->documents.n < DOCUMENTS_MAX)
		return 0;
	while ((link = hash_each(&collab->documents, link))) {
		struct document *document = cell_container_of(link, struct document, link);

		if (is_unused(document)) {
			close_as_idle(document);
			return 0;
		}
	}
	(void)cell_refuse(call, CELL_UNAVAILABLE,
			  "%d documents are open, which is the limit; add a node",
			  DOCUMENTS_MAX);
	return health_complain(collab, call);
}

static int document_open(struct collab *collab, struct cell_call *call,
			 const struct head *head)
{
	const size_t size = strlen(head->name) + 1;
	struct document *document = calloc(1, sizeof *document + size);
	int err;

	if (!document || hash_add(&collab->documents, &document->link,
				  hash_text(collab->seed, head->name)) < 0) {
		free(document);
		return no_memory(cell_error_slot(call), "a document");
	}
	document->collab = collab;
	document->n_refs = 1;
	document->worker = -1;
	document->head = *head;
	document->head.name = memcpy(document->name, head->name, size);
	document->head.owner = collab->node;
	list_init(&document->jobs);
	list_init(&document->sessions);
	presence_init(&document->presence);
	err = cell_spawn_task(call, document_run, document);
	if (!err)
		return 0;
	document_close(document, CELL_UNAVAILABLE, "");
	document_unref(document);
	return cell_refuse(call, CELL_UNAVAILABLE, "collab cannot start another task");
}

int document_get(struct collab *collab, struct cell_call *call, const char *name,
		 const struct head *head, struct document **ret_document)
{
	struct document *document;
	int err = 0;

	*ret_document = NULL;
	if (collab->is_draining)
		return cell_refuse(call, CELL_UNAVAILABLE, "collab is stopping");
	if (head && !document_find(collab, name))
		err = room_make(collab, call) ?: document_open(collab, call, head);
	document = document_find(collab, name);
	if (err || !document)
		return err;
	document->n_refs++;
	while (!err && !document->is_claimed && !document->end.code)
		err = condition_wait(&document->changed, call);
	if (document->end.code)
		*cell_error_slot(call) = document->end;
	if (err || document->end.code)
		document_unref(document);
	else
		*ret_document = document;
	return err;
}
