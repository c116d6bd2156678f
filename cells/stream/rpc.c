/* The methods of proto/stream.proto and proto/deliver.proto. */
#include "backup.h"
#include "checks.h"
#include "deliver.cell.h"
#include "follow.h"
#include "majority.h"
#include "metrics.h"
#include "raft.h"
#include "replay.h"
#include "sealing.h"
#include "stand_in.h"
#include "stream.h"
#include "subject.h"
#include "subscribe.h"

#include <cell/internal/clock.h>
#include <cell/internal/deliver.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/owner.h>
#include <cell/internal/release.h>
#include <cell/personal_message.h>
#include <cell/test_node.h>

#define TAIL_RECORDS 256
#define TAIL_BYTES   ((size_t)1 << 20)
#define TAIL_POLL_MS 200 /* for a topic that has several partitions, or may move */

/* ---- who calls ---- */

int rpc_caller(struct stream *self, struct cell_call *call, const char **ret_name)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (strcmp(peer->cell, STREAM_CELL) == 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "this method is not for fellows");
	if (strcmp(peer->node, self->node) == 0) {
		*ret_name = peer->cell;
		return 0;
	}
	*ret_name =
		cell_arena_printf(cell_arena(call), "%.63s@%.63s", peer->cell, peer->node);
	if (!*ret_name)
		return no_memory(cell_error_slot(call), "a name");
	return 0;
}

int rpc_topic(struct stream *self, struct cell_call *call, const char *name,
	      struct topic **ret_topic)
{
	*ret_topic = topic_named(self, name);
	if (*ret_topic)
		return 0;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "there is no topic '%.128s'; see: cell stream topics", name);
}

int rpc_check_test(struct cell_call *call)
{
	return owner_check(call) ?: cell_node_need_test(call);
}

static int owned_group(struct stream *self, struct cell_call *call, const char *topic,
		       const char *name, struct group **ret_group)
{
	struct topic *found;
	int r = owner_check(call);

	*ret_group = group_named(self, topic, name);
	if (r < 0)
		return r;
	r = rpc_topic(self, call, topic, &found);
	if (r < 0 || *ret_group)
		return r;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "topic %s has no group '%.64s'; see: cell stream lag", topic,
			   name);
}

/* The same, once the group's log has all its messages and dead letters. */
static int owned_group_await(struct stream *self, struct cell_call *call, const char *topic,
			     const char *name, struct group **ret_group)
{
	const int r = owned_group(self, call, topic, name, ret_group);

	return r ?: move_await(self, call, (*ret_group)->topic);
}

/* ---- publishing ---- */

const char *rpc_new_id(struct stream *self, struct cell_call *call)
{
	return cell_arena_printf(cell_arena(call), "%016" PRIx64 "-%" PRIx64, self->id_base,
				 ++self->n_ids);
}

static int message_check(struct cell_call *call, const struct stream_message *it)
{
	if (it->n_value > RECORD_VALUE_MAX || it->n_key > RECORD_KEY_MAX)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a message has at most 1 MiB, and its key %d bytes; this one has "
			"%zu and %zu",
			RECORD_KEY_MAX, it->n_value, it->n_key);
	if (strlen(it->id) > RECORD_ID_MAX || strlen(it->user) > RECORD_TEXT_MAX ||
	    strlen(it->type) > RECORD_TEXT_MAX || (it->n_trace && it->n_trace != TRACE_BYTES))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"an id has at most %d bytes, a user or a type %d, and a trace %d",
			RECORD_ID_MAX, RECORD_TEXT_MAX, TRACE_BYTES);
	return 0;
}

/* An id begins with its sender's name. So nobody can suppress the message of another. */
static const char *id_of(struct stream *self, struct cell_call *call, const char *from,
			 const struct stream_message *in)
{
	if (!*in->id)
		return rpc_new_id(self, call);
	return cell_arena_printf(cell_arena(call), "%s/%s", from, in->id);
}

/* "" if there is none, and NULL without memory. */
static const char *trace_of(struct cell_call *call, const struct stream_message *in)
{
	const uint8_t *trace = in->n_trace ? in->trace : cell_call_trace(call);
	char text[56];

	if (!trace)
		return "";
	return cell_arena_strdup(cell_arena(call), record_trace_write(trace, text));
}

static int record_make(struct stream *self, struct cell_call *call, const char *from,
		       const struct stream_message *in, struct stream_record *record)
{
	const struct cell_bytes value = { .at = in->value, .len = in->n_value };
	const struct {
		const char *name, *text;
	} headers[] = {
		{ HEADER_ID, id_of(self, call, from, in) },
		{ HEADER_FORMAT, in->is_json ? FORMAT_JSON : FORMAT_PROTOBUF },
		{ HEADER_TYPE, in->type },
		{ HEADER_FROM, from },
		{ HEADER_USER, in->user },
		{ HEADER_TRACE, trace_of(call, in) },
		{ HEADER_UNDECODED,
		  cell_personal_message_is_sealed(value) ? UNDECODED_SEALED : "" },
	};

	*record = (struct stream_record){ .n_key = in->n_key,
					  .key = in->key,
					  .n_value = in->n_value,
					  .value = in->value,
					  .time_ms = (int64_t)clock_ms(CLOCK_REALTIME) };
	for (size_t i = 0; i < sizeof headers / sizeof *headers; i++) {
		int r = record_add(call, record, headers[i].name, headers[i].text);

		if (r < 0)
			return r;
	}
	return 0;
}

static int target_find(struct stream *self, struct cell_call *call, const char *from,
		       const struct stream_message *in, struct topic **ret_topic)
{
	int r = message_check(call, in);

	if (r == 0)
		r = survey_check_name(self, call, in->topic);
	if (r < 0)
		return r;
	*ret_topic = topic_named(self, in->topic);
	if (!*ret_topic) {
		r = topic_declare(self, call, &(struct stream_topic){ .name = in->topic },
				  &(struct declaring){ .by = from });
		if (r < 0)
			return r;
		r = rpc_topic(self, call, in->topic, ret_topic);
	}
	if (r < 0)
		return r;
	(*ret_topic)->is_name_checked = true;
	if (!cell_call_peer(call)->is_owner)
		r = topic_check_writer(*ret_topic, call, from);
	return r ?: sealing_check_message(*ret_topic, call, from, in);
}

static int records_append(struct stream *self, struct cell_call *call, struct topic *topic,
			  struct stream_record *records, size_t n)
{
	int r = survey_before_publish(self, call, topic);

	topic->is_written = true;
	if (r == 0)
		r = merge_append(self, call, topic, records, n);
	if (r == 0)
		topic->trouble.code = 0;
	else if (r != CELL_INVALID_ARGUMENT && r != CELL_CANCELLED)
		(void)cell_fail(&topic->trouble, r, "%s", cell_error(call)->text);
	if (r < 0)
		topic->troubled_ms = clock_ms(CLOCK_MONOTONIC);
	if (r == CELL_RESOURCE_EXHAUSTED)
		topic->troubled_room_bytes = cell_store_room(self->local.store.map);
	if (!topic->has_expiry)
		cell_event_set(&self->expiry);
	return r;
}

/* It checks all messages first. Those of one topic then go to the log together. */
static int publish(struct cell_call *call, void *self, const struct stream_batch *in,
		   struct stream_receipt *out)
{
	const size_t n_all = in->n_messages;
	struct stream_record *records =
		cell_arena_calloc(cell_arena(call), n_all, sizeof *records);
	struct topic **topics =
		cell_arena_calloc(cell_arena(call), n_all, sizeof(struct topic *));
	const char *from = "";
	int r;

	if (!records || !topics)
		return no_memory(cell_error_slot(call), "%zu messages", n_all);
	r = rpc_caller(self, call, &from);
	for (size_t i = 0; r == 0 && i < n_all; i++)
		r = target_find(self, call, from, &in->messages[i], &topics[i]);
	if (r < 0)
		return r;
	for (size_t first = 0; first < n_all; first++) {
		struct topic *topic = topics[first];
		const bool has_last = topics[n_all - 1] == topic;
		size_t n = 0;

		if (!topic)
			continue; /* it went with an earlier message */
		for (size_t i = first; i < n_all; i++) {
			if (topics[i] != topic)
				continue;
			topics[i] = NULL;
			r = record_make(self, call, from, &in->messages[i], &records[n++]);
			if (r < 0)
				return r;
		}
		r = records_append(self, call, topic, records, n);
		if (r < 0)
			return r;
		if (has_last)
			*out = (struct stream_receipt){ .partition = records[n - 1].partition,
							.offset = records[n - 1].offset };
	}
	return backup_await_release(self, call);
}

/* ---- declaring ---- */

static int declare(struct cell_call *call, void *self, const struct stream_topic *in)
{
	struct declaring how = { .is_trusted = cell_call_peer(call)->is_owner };
	int r = rpc_caller(self, call, &how.by);

	if (how.is_trusted)
		how.by = in->program;
	if (r == 0)
		r = declared_log(&how, topic_declare(self, call, in, &how));
	if (r == 0 && in->prefers_raft)
		r = mode_prefer_raft(self, call, in->name);
	return r;
}

/*
 * Every cell has the channel deliver. Only its manifest can give it the right to read topics.
 */
static int subscriber_check(struct stream *self, struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_outside || strcmp(peer->node, self->node) != 0)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only a cell of this node subscribes; start it with `cell run`");
	if (!cell_caller_has_channel(call, CELL_CHANNEL_APP))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"%s may not subscribe; add \"stream = app\" under [uses] of %s.cell",
			peer->cell, peer->cell);
	return 0;
}

static int subscribe(struct cell_call *call, void *self, const struct ops_schema_report *in)
{
	cell_cleanup(subscriptions_deinit) struct subscriptions all = { 0 };
	const char *cell = cell_call_peer(call)->cell;
	struct group *group;
	int r = subscriber_check(self, call);

	if (r < 0)
		return r;
	if (release_has_groups(self, cell) && release_is_in_force(call, cell)) {
		groups_walk(group, (struct stream *)self)
			if (strcmp(group->declared.cell, cell) == 0)
				group_resume(group);
		return 0;
	}
	r = subscriptions_read(&all, call, cell, in);
	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = subscription_declare(self, call, &all.items[i]);
	return r;
}

/* ---- for the owner ---- */

/* Send the records from LEFT->first to LEFT->end, or with FOLLOWS all that there are. */
static int tail_send(struct log *log, struct cell_call *call, struct log_range range,
		     struct log_bounds *left, bool follows, struct stream_record_sink *out)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct log_batch batch = { .n = 1 };
	int r = 0;

	while (r == 0 && (follows ? batch.n : left->first < left->end)) {
		range.from = left->first;
		r = log->ops->read(log, call, &range, &batch);
		for (size_t i = 0; r == 0 && i < batch.n; i++)
			if (follows || batch.records[i].offset < left->end)
				r = stream_record_send(out, &batch.records[i]);
		left->first = batch.next;
		cell_rewind(call, mark);
	}
	return r;
}

static struct log_range tail_range(const char *topic)
{
	return (struct log_range){
		.topic = topic, .max = TAIL_RECORDS, .max_bytes = TAIL_BYTES, .waits = true
	};
}

static int letters_send(struct stream *self, struct cell_call *call,
			const struct stream_tailing *in, struct topic *topic,
			struct stream_record_sink *out)
{
	struct log *log = topic_log(self, topic);
	struct log_bounds left;
	struct group *group;
	int r = owned_group(self, call, in->topic, in->group, &group);

	if (r < 0)
		return r;
	r = dead_bounds(group, call, &left);
	if (r < 0)
		return r;
	r = tail_send(log, call, tail_range(group->dead_topic), &left, false, out);
	return r ?: move_check_read(self, call, topic, log);
}

static int messages_send(struct stream *self, struct cell_call *call,
			 const struct stream_tailing *in, struct topic *topic,
			 struct stream_record_sink *out)
{
	struct log_range range = tail_range(topic->name);
	struct log *log = topic_log(self, topic);
	const uint32_t n = topic->partitions;
	struct log_bounds *left = cell_arena_calloc(cell_arena(call), n, sizeof *left);
	int r = 0;

	if (!left)
		return no_memory(cell_error_slot(call), "%u partitions", n);
	for (; r == 0 && range.partition < n; range.partition++) {
		struct log_bounds *it = &left[range.partition];

		r = log->ops->bounds(log, call, topic->name, range.partition, it);
		if (r < 0)
			return r;
		if (it->end - it->first > in->last)
			it->first = it->end - in->last;
		r = tail_send(log, call, range, it, false, out);
	}
	range.waits = n == 1 && log != &self->local.log;
	range.partitions = n;
	while (r == 0 && in->follows) {
		for (range.partition = 0; r == 0 && range.partition < n; range.partition++)
			r = tail_send(log, call, range, &left[range.partition], true, out);
		if (r == 0)
			r = move_check_read(self, call, topic, log)
				    ?: cell_sleep_ms(call, TAIL_POLL_MS);
	}
	return r ?: move_check_read(self, call, topic, log);
}

static int tail(struct cell_call *call, void *self, const struct stream_tailing *in,
		struct stream_record_sink *out)
{
	struct topic *topic = NULL;
	int r = owner_check(call);

	if (r < 0)
		return r;
	r = rpc_topic(self, call, in->topic, &topic);
	if (r < 0)
		return r;
	r = move_await(self, call, topic) ?: topic_refresh(self, call, topic);
	if (r < 0)
		return r;
	cell_idle_begin(call);
	if (*in->group)
		r = letters_send(self, call, in, topic, out);
	else
		r = messages_send(self, call, in, topic, out);
	cell_idle_end(call);
	return r;
}

static int seek(struct cell_call *call, void *self, const struct stream_seeking *in)
{
	struct group *group;

	if (in->to < STREAM_SEEKING_TO_HERE || in->to > STREAM_SEEKING_TO_TIME)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "to: %d is not known",
				   (int)in->to);
	return owned_group_await(self, call, in->topic, in->group, &group)
		       ?: group_seek(group, call, in);
}

static int redrive(struct cell_call *call, void *self, const struct stream_redriving *in,
		   struct stream_redriven *out)
{
	struct group *group;

	return owned_group_await(self, call, in->topic, in->group, &group)
		       ?: dead_redrive(group, call, in, out);
}

static int drop(struct cell_call *call, void *self, const struct stream_name *in)
{
	struct group *group;

	return owned_group(self, call, in->topic, in->group, &group)
		       ?: group_drop(group, call);
}

static int replicate(struct cell_call *call, void *self, const struct stream_name *in,
		     struct stream_move_list *out)
{
	return owner_check(call) ?: mode_replicate(self, call, in->topic, out);
}

static int survey(struct cell_call *call, void *self, struct stream_overview *out)
{
	return owner_check(call) ?: mode_survey(self, call, out);
}

int rpc_serve(struct stream *self, struct cell_call *call)
{
	static const struct stream_handlers handlers = {
		.publish = publish,
		.declare = declare,
		.topics = report_topics,
		.lag = report_lag,
		.follow = follow_serve,
		.tail = tail,
		.seek = seek,
		.redrive = redrive,
		.drop = drop,
		.replicate = replicate,
		.survey = survey,
		.stand_in = stand_in_serve,
		.report = stand_in_report,
		.settle = settle_serve,
		.replay = replay_serve,
	};
	static const struct deliver_deliverer_handlers deliverer = { .register_ = subscribe };
	int err = stream_metrics_serve(call, self);

	if (!err)
		err = stream_checks_serve(call, self);
	if (!err)
		err = stream_majority_serve(call, self);
	if (!err)
		err = release_serve(self, call);
	if (!err)
		err = backup_serve(self, call);
	if (!err)
		err = erase_serve(self, call);
	if (!err)
		err = inventory_serve(self, call);
	if (!err)
		err = subject_serve(self, call);
	if (err)
		return err;
	return cell_serve(call, &stream_service, &handlers, self)
		       ?: cell_serve(call, &deliver_deliverer_service, &deliverer, self);
}
