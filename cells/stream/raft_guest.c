/*
 * A guest is a node that is no member of the cluster. It has no copy, so it asks the
 * leader.
 */
#include "raft.h"

#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <sodium.h>

#define ASK_MS  10000
#define WAIT_MS 20000 /* for a record; then the guest asks again */

/* ---- the guest ---- */

bool guest_check(struct raft *raft, struct cell_call *call)
{
	raft->is_guest = !raft->is_ready && copy_await(raft, cell_within_ms(call, ASK_MS),
						       0) == CELL_FAILED_PRECONDITION;
	return raft->is_guest;
}

int guest_ask(struct raft *raft, struct cell_call *call,
	      const struct topics_question *question, struct topics_answer *ret_answer)
{
	struct logs_location where;
	int r = logs_locate(cell_within_ms(call, ASK_MS), &raft->follower.name, &where);

	call = cell_within_ms(call, question->waits ? ASK_MS + WAIT_MS : ASK_MS);
	if (r == 0)
		r = topics_fellow_ask(raft_fellow(call, where.leader), question, ret_answer);
	if (r == CELL_UNIMPLEMENTED)
		return cell_refuse(call, r,
				   "this node is no member of the cluster, and the "
				   "leader's release does not serve it; upgrade the members");
	if (r < 0)
		return raft_as_transient(call, r);
	if (raft->guest_incarnation && raft->guest_incarnation != ret_answer->incarnation)
		raft->copy.log.generation++;
	raft->guest_incarnation = ret_answer->incarnation;
	return 0;
}

int guest_bounds(struct raft *raft, struct cell_call *call, const char *topic,
		 struct log_bounds *ret_bounds)
{
	struct topics_answer answer;
	int r = guest_ask(raft, call, &(struct topics_question){ .topic = topic }, &answer);

	if (r == 0)
		*ret_bounds =
			(struct log_bounds){ .first = answer.first, .end = answer.next };
	return r;
}

int guest_read(struct raft *raft, struct cell_call *call, const struct log_range *range,
	       struct log_batch *ret_batch)
{
	const struct topics_question question = { .topic = range->topic,
						  .group = range->group,
						  .from = range->from,
						  .max = range->max,
						  .max_bytes = range->max_bytes,
						  .waits = range->waits };
	struct topic *topic = topic_find(raft->self, range->topic);
	struct topics_answer answer;
	int r = guest_ask(raft, call, &question, &answer);

	if (r < 0)
		return r;
	/* The records may have a schema that this node has yet to learn. */
	if (topic && topic->heard_digest != answer.topic_digest) {
		topic->heard_digest = answer.topic_digest;
		raft_sync(raft);
	}
	*ret_batch = (struct log_batch){ .records = (void *)(uintptr_t)answer.records,
					 .n = answer.n_records,
					 .next = answer.next };
	return 0;
}

int raft_notes(struct raft *raft, struct cell_call *call, const char *prefix,
	       struct topics_entry *ret_notes)
{
	struct topics_answer answer;
	int r;

	if (!raft->is_guest)
		return store_notes(&raft->copy.store, call, prefix, ret_notes);
	r = guest_ask(raft, call, &(struct topics_question){ .prefix = prefix }, &answer);
	if (r == 0)
		*ret_notes = (struct topics_entry){ .n_changes = answer.n_notes,
						    .changes = answer.notes };
	return r;
}

int raft_note(struct raft *raft, struct cell_call *call, const char *name,
	      struct cell_bytes *ret_value)
{
	struct topics_entry notes;
	int r;

	if (!raft->is_guest)
		return store_note(&raft->copy.store, call, name, ret_value);
	r = raft_notes(raft, call, name, &notes);
	if (r < 0)
		return r;
	*ret_value = (struct cell_bytes){ .at = (const uint8_t *)"" };
	/* A name comes before all longer ones that begin with it. */
	if (notes.n_changes && strcmp(notes.changes->name, name) == 0)
		*ret_value = NOTE_VALUE(notes.changes);
	return 0;
}

/* ---- the member ---- */

static int digest_read(struct raft *raft, struct cell_call *call, const char *topic,
		       uint64_t *ret_digest)
{
	const char *name = cell_arena_printf(cell_arena(call), "topic %s", topic);
	uint8_t hash[crypto_generichash_BYTES_MIN];
	struct cell_bytes note;
	int r;

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	r = store_note(&raft->copy.store, call, name, &note);
	if (r < 0)
		return r;
	(void)crypto_generichash(hash, sizeof hash, note.at, note.len, NULL, 0);
	*ret_digest = cell_load_u64(hash);
	return 0;
}

static int record_await(struct raft *raft, struct cell_call *call,
			const struct topics_question *in)
{
	struct cell_call *limited = cell_within_ms(call, WAIT_MS);
	struct log_bounds bounds;
	int r;

	cell_idle_begin(call);
	do
		r = store_bounds(&raft->copy.store, call, in->topic, &bounds);
	while (r == 0 && bounds.end <= in->from &&
	       condition_wait(&raft->copy.changed, limited) == 0);
	cell_idle_end(call);
	return r;
}

static int records_answer(struct raft *raft, struct cell_call *call,
			  const struct topics_question *in, struct topics_answer *out)
{
	const struct log_range range = {
		.topic = in->topic,
		.group = *in->group ? in->group : NULL,
		.from = in->from,
		.max = in->max < STORE_TRIM_MAX ? in->max : STORE_TRIM_MAX,
		.max_bytes =
			in->max_bytes < RECORD_VALUE_MAX ? in->max_bytes : RECORD_VALUE_MAX,
	};
	struct log_batch batch;
	int r = 0;

	if (in->waits)
		r = record_await(raft, call, in);
	if (r == 0)
		r = raft->ops.read(&raft->copy.log, call, &range, &batch);
	if (r < 0)
		return r;
	out->n_records = batch.n;
	out->records = batch.records;
	out->next = batch.next;
	return digest_read(raft, call, in->topic, &out->topic_digest);
}

int guest_answer(struct raft *raft, struct cell_call *call, const struct topics_question *in,
		 struct topics_answer *out)
{
	struct topics_entry notes = { 0 };
	struct log_bounds bounds = { 0 };
	int r = copy_await(raft, call, 0);

	if (r < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "%s",
				 raft->self->node);
	if (strlen(in->topic) > TOPIC_NAME_MAX + GROUP_NAME_MAX + strlen("..dead"))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the topic's name is too long");
	out->incarnation = raft->follower.log.incarnation;
	if (in->max)
		return records_answer(raft, call, in, out);
	if (in->has_time_ms)
		return embedded_ops.find(&raft->copy.log, call, in->topic, 0, in->time_ms,
					 &out->next);
	r = embedded_ops.bounds(&raft->copy.log, call, in->topic, 0, &bounds);
	if (r == 0 && *in->prefix)
		r = store_notes(&raft->copy.store, call, in->prefix, &notes);
	out->first = bounds.first;
	out->next = bounds.end;
	out->n_notes = notes.n_changes;
	out->notes = notes.changes;
	return r;
}
