/* A replicated topic that only one shipped cell writes and reads. Each function may wait. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <deliver.cell.h>
#include <stream.cell.h>

#define OWN_TOPIC_RETENTION_DAYS 7
#define OWN_TOPIC_GROUPS_MAX     2
#define OWN_TOPIC_POLL_FIRST_MS  2
#define OWN_TOPIC_POLL_MAX_MS    200

struct own_topic {
	const char *name, *cell;
	const struct cell_message_type *type;
	size_t max_bytes;                 /* of a message */
	const struct cell_service *plain; /* its schema has TYPE, but no subscriber */
	const struct cell_service *sink;  /* each method subscribes */
	/* The functions below fill in the rest. */
	struct cell_service served;
	struct cell_method methods[OWN_TOPIC_GROUPS_MAX];
	bool is_open;
};

/*
 * libcell would subscribe at each start if it saw the marks. But a build starts the cell,
 * too, and must create no topic. So libcell gets a schema without them.
 */
static inline int own_topic_serve(struct own_topic *topic, struct cell_call *call,
				  const void *handlers, void *self)
{
	cell_assert(topic->sink->n_methods <= OWN_TOPIC_GROUPS_MAX);
	for (size_t i = 0; i < topic->sink->n_methods; i++) {
		topic->methods[i] = topic->sink->methods[i];
		topic->methods[i].channel = CELL_CHANNEL_DELIVER;
	}
	topic->served = *topic->sink;
	topic->served.methods = topic->methods;
	topic->served.schema = topic->plain->schema;
	topic->served.schema_len = topic->plain->schema_len;
	return cell_serve(call, &topic->served, handlers, self);
}

/* Create the topic, and offer this node as its subscriber. The functions below do that too.
 */
static inline int own_topic_open(struct own_topic *topic, struct cell_call *call)
{
	const struct stream_settings settings = {
		.retention_ms = OWN_TOPIC_RETENTION_DAYS * UINT64_C(86400000),
		.is_replicated = true,
		.n_writers = 1,
		.writers = &topic->cell,
		.n_readers = 1,
		.readers = &topic->cell,
	};
	const struct stream_topic declared = {
		.name = topic->name,
		.settings = &settings,
		.type = topic->type->name,
		.n_schema = topic->plain->schema_len,
		.schema = topic->plain->schema,
	};
	const struct ops_schema_report report = {
		.n_file_descriptor_set = topic->sink->schema_len,
		.file_descriptor_set = topic->sink->schema,
		.n_services = 1,
		.services = &topic->sink->name,
	};
	int err;

	if (topic->is_open)
		return 0;
	err = stream_declare(call, &declared)
		      ?: deliver_deliverer_register(cell_to(call, STREAM_CELL, 0), &report);
	if (!err)
		topic->is_open = true;
	return err;
}

static inline int own_topic_publish(struct own_topic *topic, struct cell_call *call,
				    const void *batch)
{
	const struct cell_bytes value = message_encode(cell_arena(call), topic->type, batch);
	const struct stream_message message = { .topic = topic->name,
						.type = topic->type->name,
						.n_value = value.len,
						.value = value.at };
	const struct stream_batch one = { .n_messages = 1, .messages = &message };

	if (!value.at)
		return no_memory(cell_error_slot(call), "a batch");
	if (value.len > topic->max_bytes)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the batch has %zu bytes, limit %zu", value.len,
				   topic->max_bytes);
	return own_topic_open(topic, call)
		       ?: stream_publish(call, &one, &(struct stream_receipt){ 0 });
}

/* CELL_FAILED_PRECONDITION if GROUP was dropped. */
static inline int own_topic_get_group(struct own_topic *topic, struct cell_call *call,
				      const char *group, struct stream_group_info *ret_info)
{
	const struct stream_name name = { .topic = topic->name };
	struct stream_group_list list;
	const int err = own_topic_open(topic, call) ?: stream_lag(call, &name, &list);

	if (err)
		return err;
	for (size_t i = 0; i < list.n_groups; i++)
		if (strcmp(list.groups[i].group, group) == 0 &&
		    strcmp(list.groups[i].state, "dropped") != 0) {
			*ret_info = list.groups[i];
			return 0;
		}
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "nothing is delivered; run: cell stream seek %s %s start",
			   topic->name, group);
}

/* With *RET_IS_MOVING, *RET_END lacks messages that are on their way to the cluster. */
static inline int own_topic_get_end(struct own_topic *topic, struct cell_call *call,
				    uint64_t *ret_end, bool *ret_is_moving)
{
	const struct stream_name name = { .topic = topic->name };
	struct stream_topic_list list;
	const int err = own_topic_open(topic, call) ?: stream_topics(call, &name, &list);

	if (err)
		return err;
	if (list.n_topics != 1)
		return cell_refuse(call, CELL_UNAVAILABLE, "the topic %s is missing",
				   topic->name);
	if (*list.topics->trouble && (!list.topics->end || list.topics->moving))
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", list.topics->trouble);
	*ret_end = list.topics->end;
	*ret_is_moving = list.topics->moving > 0;
	return 0;
}

/*
 * Wait until GROUP is done with the messages that the topic has now. Another node may
 * deliver, so only stream knows. Others may write on, so the lag may stay.
 */
static inline int own_topic_flush(struct own_topic *topic, struct cell_call *call,
				  const char *group)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t goal = 0, end = 0, pause_ms = 0;
	bool is_moving = true;
	int err = 0;

	while (!err) {
		struct stream_group_info info = { 0 };
		const bool lacks_goal = is_moving;

		err = own_topic_get_end(topic, call, &end, &is_moving);
		if (lacks_goal)
			goal = end;
		if (!err)
			err = own_topic_get_group(topic, call, group, &info);
		if (err || (!is_moving && end >= goal + info.lag))
			return err;
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, OWN_TOPIC_POLL_FIRST_MS,
					OWN_TOPIC_POLL_MAX_MS);
		err = cell_sleep_ms(call, pause_ms);
	}
	return err;
}
