#include "job.h"

#include "bounds.h"
#include "content.h"
#include "session.h"
#include "worker/process.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>

#define POLL_MS 20000

/* Only clients' updates wait for the next round. */
static bool job_is_urgent(const struct job *job)
{
	return job->action != COLLAB_ACTION_APPLY || job->is_suspect;
}

static void job_add(struct document *document, struct job *job)
{
	list_append(&document->jobs, &job->node);
	document->queued_bytes += sizeof *job + job->input.len;
	document->n_urgent += job_is_urgent(job);
	document_wake(document);
}

static void job_unlink(struct document *document, struct job *job)
{
	const bool was_full = document->queued_bytes >= QUEUE_BYTES_MAX;

	list_unlink(&job->node);
	document->queued_bytes -= sizeof *job + job->input.len;
	document->n_urgent -= job_is_urgent(job);
	if (was_full && document->queued_bytes < QUEUE_BYTES_MAX)
		sessions_wake(document);
}

static void job_end(struct document *document, struct job *job, int status, const char *text)
{
	job_unlink(document, job);
	if (job->call) {
		if (status)
			job->status = cell_refuse(job->call, status, "%s", text);
		cell_event_set(&job->done);
		return;
	}
	if (status && job->session)
		session_end(job->session, status, text);
	if (job->session && --job->session->n_jobs == 0 && job->session->is_leaving)
		cell_event_set(&job->session->wake);
	free(job);
}

static struct job *job_first(const struct document *document)
{
	return list_first(&document->jobs, struct job, node);
}

void jobs_cancel(struct document *document)
{
	struct job *job;

	list_walk(job, &document->jobs, struct job, node)
		job_end(document, job, CELL_UNAVAILABLE, document->end.text);
}

struct job *job_post(struct document *document, struct session *session,
		     enum collab_action action, struct cell_bytes input)
{
	struct job *job = malloc(sizeof *job + input.len);

	if (!job)
		return NULL;
	*job = (struct job){ .action = action, .session = session, .input.len = input.len };
	if (input.len)
		job->input.at = memcpy(job + 1, input.at, input.len);
	session->n_jobs++;
	job_add(document, job);
	return job;
}

/* ---- requests ---- */

static uint64_t stamp_of(const struct document *document,
			 const struct collab_request *request)
{
	return document->head.token +
	       (request->wants_presence ? document->presence.version : 0);
}

int job_request(struct document *document, struct cell_call *call,
		const struct collab_request *request, struct collab_reply *ret_reply)
{
	struct job job = { .action = request->action,
			   .input = { .at = request->input, .len = request->n_input },
			   .call = call,
			   .request = request,
			   .reply = ret_reply };
	struct cell_call *poll = cell_within_ms(call, POLL_MS);
	int err = 0;

	while (!document->end.code && request->after == stamp_of(document, request))
		if (condition_wait(&document->changed, poll) < 0)
			break;
	if (document->end.code)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", document->end.text);
	*ret_reply = (struct collab_reply){ 0 };
	job_add(document, &job);
	while (!err && !list_is_empty(&job.node))
		err = cell_event_wait(call, &job.done);
	if (!list_is_empty(&job.node) && !job.is_started) {
		job_unlink(document, &job);
		return err;
	}
	while (!list_is_empty(&job.node))
		thread_wait_event(call, &job.done);
	return job.status;
}

/* False without memory. */
static bool reply_fill(struct document *document, struct job *job, struct cell_bytes output)
{
	struct cell_arena *arena = cell_arena(job->call);
	struct collab_reply *reply = job->reply;
	const struct presence_entry *entry;

	reply->stamp = stamp_of(document, job->request);
	reply->output = arena_copy(arena, output.at, output.len);
	reply->n_output = output.len;
	if (!job->request->wants_presence)
		return reply->output;
	list_walk(entry, &document->presence.entries, struct presence_entry, node) {
		struct collab_presence it = { .client = entry->client };

		if (!entry->is_present)
			continue;
		it.user = cell_arena_strdup(arena, entry->user);
		it.state = cell_arena_strdup(arena, entry->state);
		if (!it.user || !it.state ||
		    cell_append(job->call, reply->n_presence, reply->presence, it) < 0)
			return false;
	}
	return reply->output;
}

static int document_remove(struct document *document, struct cell_call *call)
{
	struct commit commit = commit_after(&document->head);
	int err;

	commit.after.token = 0;
	commit.after.first = commit.after.next;
	err = document_commit(document, call, &commit);
	if (!err)
		document_close(document, CELL_NOT_FOUND, "the document was removed");
	return err;
}

/* ---- failures ---- */

static uint64_t job_hash(const struct document *document, const struct job *job)
{
	return hash_bytes(document->link.hash, job->input.at, job->input.len);
}

static bool job_is_refused(const struct document *document, const struct job *job)
{
	const struct collab *collab = document->collab;
	uint64_t hash;

	if (!collab->has_refused || job->action != COLLAB_ACTION_APPLY)
		return false;
	hash = job_hash(document, job);
	return collab->refused[hash % REFUSED_MAX] == hash;
}

static void job_refuse(struct document *document, struct job *job, int status,
		       const char *text)
{
	char name[512], reason[512];

	document->collab->counts.broken++;
	cell_log(CELL_LOG_WARN, COLLAB_CELL, "refused", "document=\"%s\" reason=\"%s\"",
		 cell_log_quote(name, sizeof name, document->name),
		 cell_log_quote(reason, sizeof reason, text));
	job_end(document, job, status, text);
}

/* JOB was one of N that failed together with ERR. A worker may also have been killed. */
static void job_fail(struct document *document, struct job *job, size_t n, int err,
		     const char *text)
{
	struct collab *collab = document->collab;

	if (err == CELL_UNAVAILABLE || err == CELL_NOT_FOUND || document->worker >= 0) {
		job_end(document, job, err, text);
	} else if (!job->is_suspect && (n > 1 || err == CELL_ABORTED)) {
		document->n_urgent += !job_is_urgent(job);
		job->is_suspect = true;
	} else if (job->action != COLLAB_ACTION_APPLY) {
		job_end(document, job, err == CELL_ABORTED ? CELL_INTERNAL : err, text);
	} else if (err == CELL_OUT_OF_RANGE) {
		job_refuse(document, job, err, text);
	} else {
		const uint64_t hash = job_hash(document, job);

		collab->refused[hash % REFUSED_MAX] = hash;
		collab->has_refused = true;
		job_refuse(document, job, CELL_INVALID_ARGUMENT, text);
	}
}

/* ---- running ---- */

static void update_finish(struct document *document, struct job *job, enum verdict verdict)
{
	if (verdict == VERDICT_MALFORMED) {
		job_refuse(document, job, CELL_INVALID_ARGUMENT,
			   "this is no Yjs update in the encoding V1");
		return;
	}
	if (verdict == VERDICT_INCOMPLETE)
		document->collab->counts.incomplete++;
	else
		document->collab->counts.updates++;
	if (job->session && job->is_difference)
		job->session->owes_difference = false;
	else if (job->session && verdict == VERDICT_INCOMPLETE)
		session_resync(job->session);
	job_end(document, job, 0, NULL);
}

static void job_finish(struct document *document, struct cell_call *call, struct job *job,
		       const struct collab_result *result)
{
	const struct cell_bytes output = { .at = result->output, .len = result->n_output };

	if (job->session)
		session_send(job->session, call,
			     job->action == COLLAB_ACTION_VECTOR ? WIRE_VECTOR
								 : WIRE_DIFFERENCE,
			     output);
	if (job->call && !reply_fill(document, job, output))
		job_end(document, job, -ENOMEM, "no memory for a reply");
	else
		job_end(document, job, 0, NULL);
}

/* The first job, and the updates that can share its transaction. */
static struct collab_work work_take(struct document *document, struct cell_call *call)
{
	struct job *job, *first = job_first(document);
	struct collab_work work = { .action = first->action,
				    .inputs = &first->input,
				    .n_inputs = 1 };

	list_walk(job, &document->jobs, struct job, node) {
		if (job_is_urgent(job) || job_is_refused(document, job))
			break;
		if (job != first &&
		    cell_append(call, work.n_inputs, work.inputs, job->input) < 0)
			break;
	}
	return work;
}

static void work_run(struct document *document, struct cell_call *call)
{
	const struct collab_work work = work_take(document, call);
	struct job *job = job_first(document);
	struct collab_result result = { 0 };
	const uint8_t *edit_id = NULL;
	size_t i = 0;
	int err = 0;

	if (job->request && job->request->n_edit_id)
		edit_id = job->request->edit_id;
	if (!edit_id || !content_has_edit(document, edit_id))
		err = content_run(document, call, &work, edit_id, &result);
	/* Without a commit, nothing else shows that the answer is up to date. */
	if (job->request && !result.n_updates && !document->end.code && !err)
		err = document_check(document, call);
	for (size_t k = 0; !err && k < result.n_updates; k++) {
		sessions_send(document, call, WIRE_UPDATE, result.updates[k]);
		condition_wake(&document->changed);
	}
	list_walk(job, &document->jobs, struct job, node) {
		if (err)
			job_fail(document, job, work.n_inputs, err, cell_error(call)->text);
		else if (work.action == COLLAB_ACTION_APPLY && i < result.n_output)
			update_finish(document, job, result.output[i]);
		else
			job_finish(document, call, job, &result);
		if (++i == work.n_inputs)
			break;
	}
}

void jobs_run(struct document *document, struct cell_call *call)
{
	struct job *job = job_first(document);
	int err;

	job->is_started = true;
	/* Nobody would read the answer. */
	if (!job->call && !job->session && job->action != COLLAB_ACTION_APPLY) {
		job_end(document, job, 0, NULL);
		return;
	}
	if (job_is_refused(document, job)) {
		document->round_ms = 1; /* the other jobs have waited already */
		job_refuse(document, job, CELL_INVALID_ARGUMENT,
			   "this update was refused before");
		return;
	}
	if (job->action == COLLAB_ACTION_REMOVE) {
		err = document_remove(document, call);
		job_end(document, job, err, cell_error(call)->text);
		return;
	}
	err = content_load(document, call);
	if (err)
		job_end(document, job, err, cell_error(call)->text);
	else
		work_run(document, call);
}
