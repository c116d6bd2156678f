/* The topic in which points wait. proto/influx_sink.proto names it, too. */
#include "state.h"

#include <cell/internal/backoff.h>
#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <deliver.cell.h>

#define TOPIC         "cell-influx"
#define GROUP         "influx"
#define RETENTION_MS  (7 * UINT64_C(86400000))
#define POLL_FIRST_MS 2
#define POLL_MAX_MS   200

/*
 * libcell would subscribe at each start if it saw the mark. But a build starts this cell,
 * too, and must create no topic. So libcell gets a schema without the mark, and topic_open()
 * subscribes.
 */
int topic_serve(struct influx *influx, struct cell_call *call)
{
	static struct cell_service service;
	static struct cell_method method;

	method = influx_sink_service.methods[0];
	method.channel = CELL_CHANNEL_DELIVER;
	service = influx_sink_service;
	service.methods = &method;
	service.schema = influx_service.schema;
	service.schema_len = influx_service.schema_len;
	return cell_serve(call, &service, &sink_handlers, influx);
}

int topic_open(struct influx *influx, struct cell_call *call)
{
	static const char *const us[] = { INFLUX_CELL };
	static const struct stream_settings settings = {
		.retention_ms = RETENTION_MS,
		.is_replicated = true,
		.n_writers = 1,
		.writers = us,
		.n_readers = 1,
		.readers = us,
	};
	const struct stream_topic topic = {
		.name = TOPIC,
		.settings = &settings,
		.type = influx_batch_type.name,
		.n_schema = influx_service.schema_len,
		.schema = influx_service.schema,
	};
	const struct ops_schema_report report = {
		.n_file_descriptor_set = influx_sink_service.schema_len,
		.file_descriptor_set = influx_sink_service.schema,
		.n_services = 1,
		.services = &influx_sink_service.name,
	};
	int err;

	if (influx->is_subscribed)
		return 0;
	err = stream_declare(call, &topic)
		      ?: deliver_deliverer_register(cell_to(call, STREAM_CELL, 0), &report);
	if (!err)
		influx->is_subscribed = true;
	return err;
}

int topic_publish(struct cell_call *call, const struct influx_batch *batch)
{
	const struct cell_bytes value =
		message_encode(cell_arena(call), &influx_batch_type, batch);
	const struct stream_message message = { .topic = TOPIC,
						.type = influx_batch_type.name,
						.n_value = value.len,
						.value = value.at };

	if (!value.at)
		return no_memory(cell_error_slot(call), "%zu points", batch->n_points);
	if (value.len > BATCH_BYTES_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the batch has %zu bytes, limit %zu", value.len,
				   BATCH_BYTES_MAX);
	return stream_publish(call,
			      &(struct stream_batch){ .n_messages = 1, .messages = &message },
			      &(struct stream_receipt){ 0 });
}

int topic_get_group(struct cell_call *call, struct stream_group_info *ret_group)
{
	struct stream_group_list list;
	const int err = stream_lag(call, &(struct stream_name){ .topic = TOPIC }, &list);

	if (err)
		return err;
	if (list.n_groups != 1 || strcmp(list.groups->state, "dropped") == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no points are delivered; run: cell stream seek " TOPIC
				   " " GROUP " start");
	*ret_group = *list.groups;
	return 0;
}

static int end_get(struct cell_call *call, uint64_t *ret_end)
{
	struct stream_topic_list list;
	const int err = stream_topics(call, &(struct stream_name){ .topic = TOPIC }, &list);

	if (err)
		return err;
	if (list.n_topics != 1)
		return cell_refuse(call, CELL_UNAVAILABLE, "the topic " TOPIC " is missing");
	if (*list.topics->trouble && !list.topics->end)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", list.topics->trouble);
	*ret_end = list.topics->end;
	return 0;
}

/* Another node may deliver, so only stream knows. Others may write on, so the lag may stay.
 */
int topic_flush(struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t goal = 0, end, pause_ms = 0;
	int err = end_get(call, &goal);

	for (end = goal; !err;) {
		struct stream_group_info group = { 0 };

		err = topic_get_group(call, &group);
		if (err || end >= goal + group.lag)
			return err;
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, POLL_FIRST_MS, POLL_MAX_MS);
		err = cell_sleep_ms(call, pause_ms) ?: end_get(call, &end);
	}
	return err;
}
