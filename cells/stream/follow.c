#include "follow.h"

#include "projection.h"
#include "translate.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>

#define READ_RECORDS 256
#define READ_BYTES   ((size_t)1 << 20)
#define POLL_MS      200 /* only for a topic with several partitions */
/* A follower that is so many messages behind goes on at the end. */
#define BEHIND_MAX 4096
/* A replicated record may arrive before its publisher's schema. */
#define SCHEMA_WAIT_MS 2000
#define SCHEMA_POLL_MS 50

struct follow {
	struct list node;
	struct stream *self;
	struct cell_call *call;
	struct stream_followed_sink *out;
	struct topic *topic;
	struct log *log;
	unsigned generation; /* of the log */
	const struct schema_message *type;
	unsigned waited_ms; /* for the topic's schema */
};

static struct list follows = { &follows, &follows };

void follows_review(struct stream *self)
{
	struct follow *follow;

	list_walk(follow, &follows, struct follow, node)
		if (topic_find(self, follow->topic->name) != follow->topic ||
		    topic_log(self, follow->topic) != follow->log)
			cell_task_cancel(follow->call);
}

int follow_check_caller(const struct stream *self, struct cell_call *call,
			const struct topic *topic)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (peer->is_owner)
		return 0;
	if (peer->is_outside || strcmp(peer->node, self->node) != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only a cell of this node follows a topic");
	return topic_check_reader(topic, call, peer->cell);
}

static int schema_await(struct follow *follow)
{
	int r = 0;

	while (r == 0 && !follow->topic->type && follow->waited_ms < SCHEMA_WAIT_MS) {
		r = cell_sleep_ms(follow->call, SCHEMA_POLL_MS);
		follow->waited_ms += SCHEMA_POLL_MS;
	}
	if (r < 0 || follow->topic->type)
		return r;
	return cell_refuse(follow->call, CELL_FAILED_PRECONDITION,
			   "no publisher in C has told this node the topic's field numbers");
}

/* A value in protobuf needs the topic's type. */
static int record_project(struct follow *follow, const struct stream_record *record,
			  struct cell_bytes *ret_value)
{
	struct cell_bytes value;
	const struct cell_bytes sealed = record_sealed(record, &value);
	const bool is_json = record_is_json(record);
	struct translation translation;
	int r = is_json ? 0 : schema_await(follow);

	if (r < 0)
		return r;
	translation = (struct translation){
		.topic = &follow->topic->declared,
		.from = NAMES_OF(follow->topic),
		.to = { .message = follow->type },
		.arena = cell_arena(follow->call),
		.err = cell_error_slot(follow->call),
	};
	if (is_json)
		r = translate_json(&translation, value, ret_value);
	else
		r = translate_protobuf(&translation, value, ret_value);
	return r ?: translate_sealed(&translation, sealed, ret_value);
}

static int trouble_send(struct follow *follow)
{
	const struct cell_error error = *cell_error(follow->call);

	return stream_followed_send(follow->out,
				    &(struct stream_followed){ .trouble = error.text });
}

static int record_send(struct follow *follow, const struct stream_record *record)
{
	struct cell_bytes value;

	if (record_header(record, HEADER_TOMBSTONE).at || record_is_history(record))
		return 0;
	if (record_project(follow, record, &value) < 0)
		return trouble_send(follow);
	return stream_followed_send(follow->out,
				    &(struct stream_followed){ .n_value = value.len,
							       .value = value.at });
}

static int backlog_skip(struct follow *follow, struct log_range *range)
{
	struct log_bounds left;
	uint64_t n = 0;
	int r = follow->log->ops->bounds(follow->log, follow->call, range->topic,
					 range->partition, &left);

	left.first = range->from;
	if (r == 0)
		r = log_count(follow->log, follow->call, range->topic, range->partition, left,
			      &n);
	if (r < 0 || n < BEHIND_MAX)
		return r;
	range->from = left.end;
	(void)cell_refuse(follow->call, CELL_RESOURCE_EXHAUSTED,
			  "it is too slow, and has skipped %" PRIu64 " messages", n);
	return trouble_send(follow);
}

/* Send one batch, and move RANGE behind it. Adds the records to *N_SENT. */
static int batch_send(struct follow *follow, struct log_range *range, size_t *n_sent)
{
	const struct cell_arena_mark mark = cell_mark(follow->call);
	struct log_batch batch;
	int r = follow->log->ops->read(follow->log, follow->call, range, &batch);

	if (r == 0)
		r = follow_check_caller(follow->self, follow->call, follow->topic);
	if (r < 0)
		return r;
	if (follow->log->generation != follow->generation)
		return cell_refuse(follow->call, CELL_UNAVAILABLE, "the topic was replaced");
	for (size_t i = 0; r == 0 && i < batch.n; i++)
		r = record_send(follow, &batch.records[i]);
	range->from = batch.next;
	*n_sent += batch.n;
	if (r == 0 && batch.n == range->max)
		r = backlog_skip(follow, range);
	cell_rewind(follow->call, mark);
	return r;
}

static int follow_run(struct follow *follow)
{
	struct cell_call *call = follow->call;
	const uint32_t n = follow->topic->partitions;
	struct log_range *ranges = cell_arena_calloc(cell_arena(call), n, sizeof *ranges);
	int r;

	if (!ranges)
		return no_memory(cell_error_slot(call), "%u partitions", n);
	for (uint32_t i = 0; i < n; i++) {
		struct log_bounds bounds;

		r = follow->log->ops->bounds(follow->log, call, follow->topic->name, i,
					     &bounds);
		if (r < 0)
			return r;
		ranges[i] = (struct log_range){ .topic = follow->topic->name,
						.partition = i,
						.from = bounds.end,
						.max = READ_RECORDS,
						.max_bytes = READ_BYTES,
						.waits = n == 1,
						.partitions = n };
	}
	follow->generation = follow->log->generation;
	r = stream_followed_send(follow->out, &(struct stream_followed){ 0 });
	while (r == 0) {
		size_t n_sent = 0;

		for (uint32_t i = 0; r == 0 && i < n; i++)
			r = batch_send(follow, &ranges[i], &n_sent);
		if (r == 0 && n > 1 && !n_sent)
			r = cell_sleep_ms(call, POLL_MS);
	}
	return r;
}

static int follow_check(struct follow *follow, const struct stream_following *in)
{
	struct cell_call *call = follow->call;
	int r = rpc_topic(follow->self, call, in->topic, &follow->topic);

	if (r == 0)
		r = follow_check_caller(follow->self, follow->call, follow->topic);
	if (r == 0 && follow->topic->declared.n_fields)
		r = fit_check(FIELDS_OF(&follow->topic->declared), FIELDS_OF(in), false,
			      cell_error_slot(call));
	return r;
}

int follow_serve(struct cell_call *call, void *self, const struct stream_following *in,
		 struct stream_followed_sink *out)
{
	struct follow follow = { .self = self, .call = call, .out = out };
	struct schema *schema;
	int r = follow_check(&follow, in);

	if (r == 0)
		r = projection_make(call, FIELDS_OF(in), &schema, &follow.type);
	if (r < 0)
		return r;
	follow.log = topic_log(self, follow.topic);
	list_append(&follows, &follow.node);
	cell_idle_begin(call);
	r = topic_refresh(self, call, follow.topic);
	if (r == 0)
		r = follow_run(&follow);
	cell_idle_end(call);
	list_unlink(&follow.node);
	schema_release(schema);
	return r;
}
