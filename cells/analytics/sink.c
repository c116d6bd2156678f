/*
 * The two subscribers. The delivery that has the lock also writes the batches that wait, so
 * many small ones become one commit or request.
 */
#include "state.h"

#include <cell/internal/facts.h>
#include <cell/permanent.h>

struct delivery {
	struct list node;
	const struct analytics_batch *batch;
	bool is_joined, has_ended;
	size_t first; /* its place in the joined batch */
	struct cell_error outcome;
};

/* JOINED gets copies, since a delivery may be cancelled during the write. */
static int waiting_join(struct sink *sink, struct cell_call *call,
			struct analytics_batch *joined)
{
	size_t size_bytes = 0;
	struct delivery *it;

	list_walk(it, &sink->waiting, struct delivery, node) {
		struct analytics_batch copy;
		int err;

		if (it->has_ended)
			continue;
		size_bytes += analytics_batch_type.bound(it->batch);
		if (joined->n_events &&
		    (size_bytes > BATCH_BYTES_MAX ||
		     joined->n_events + it->batch->n_events > BATCH_EVENTS_MAX))
			break;
		it->is_joined = true;
		it->first = joined->n_events;
		err = message_copy(cell_arena(call), &analytics_batch_type, it->batch, &copy,
				   cell_error_slot(call));
		for (size_t i = 0; !err && i < copy.n_events; i++)
			err = cell_append(call, joined->n_events, joined->events,
					  copy.events[i]);
		if (err)
			return err;
	}
	return 0;
}

static void delivery_end(struct delivery *it, const char *const *refusals)
{
	size_t n_refused = 0, last = 0;

	for (size_t i = 0; i < it->batch->n_events; i++)
		if (refusals[i]) {
			n_refused++;
			last = i;
		}
	if (n_refused)
		(void)cell_fail(&it->outcome, CELL_INVALID_ARGUMENT,
				"%zu of %zu events were refused, such as '%s': %s", n_refused,
				it->batch->n_events, it->batch->events[last].name,
				refusals[last]);
	it->has_ended = true;
}

static int waiting_write(struct analytics *analytics, struct sink *sink,
			 struct cell_call *call)
{
	struct analytics_batch joined = { 0 };
	const char **refusals;
	struct delivery *it;
	int err = waiting_join(sink, call, &joined);

	if (err)
		return err;
	refusals = cell_arena_calloc(cell_arena(call), joined.n_events, sizeof *refusals);
	if (!refusals)
		return no_memory(cell_error_slot(call), "%zu events", joined.n_events);
	err = sink->write(analytics, call, &joined, refusals);
	if (err)
		return err;
	list_walk(it, &sink->waiting, struct delivery, node)
		if (it->is_joined && !it->has_ended)
			delivery_end(it, &refusals[it->first]);
	return 0;
}

/* The later ones fail too. Else each would wait for its own timeout. */
static void waiting_fail(struct sink *sink, const char *reason)
{
	struct delivery *it;

	list_walk(it, &sink->waiting, struct delivery, node) {
		/* After this status, stream pauses the group, and counts no attempt. */
		if (!it->has_ended)
			(void)cell_fail(&it->outcome, CELL_UNIMPLEMENTED, "events wait: %s",
					reason);
		it->has_ended = true;
	}
}

static int deliver(struct analytics *analytics, struct sink *sink, struct cell_call *call,
		   const struct analytics_batch *batch)
{
	struct delivery own = { .batch = batch };
	int err;

	if (!facts_caller_is(call, STREAM_CELL))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only stream delivers events");
	if (events_check(batch, cell_error_slot(call)) < 0)
		return cell_permanent(call, CELL_INVALID_ARGUMENT);
	list_append(&sink->waiting, &own.node);
	err = task_lock_take(&sink->writing, call);
	if (!err) {
		while (!own.has_ended)
			if (waiting_write(analytics, sink, call) < 0)
				waiting_fail(sink, cell_error(call)->text);
		task_lock_release(&sink->writing);
	}
	list_unlink(&own.node);
	if (err || !own.outcome.code)
		return err;
	err = cell_refuse(call, own.outcome.code, "%s", own.outcome.text);
	return err == CELL_INVALID_ARGUMENT ? cell_permanent(call, err) : err;
}

static int add(struct cell_call *call, void *self, const struct analytics_batch *in)
{
	struct analytics *analytics = self;

	return deliver(analytics, &analytics->counts, call, in);
}

static int upload(struct cell_call *call, void *self, const struct analytics_batch *in)
{
	struct analytics *analytics = self;

	return deliver(analytics, &analytics->mixpanel, call, in);
}

const struct analytics_sink_handlers sink_handlers = { .add = add, .upload = upload };
