/* The service Influx. */
#include "state.h"

#include <stdlib.h>

/* The end of the last window must fit into nanoseconds. */
#define EVERY_MAX_US (3650 * 86400 * CELL_TIME_SECOND)

int batch_check(struct cell_call *call, const struct influx_batch *batch)
{
	struct cell_error *err = cell_error_slot(call);

	if (cell_influx_check_name(batch->measurement, err) < 0)
		return cell_wrap(err, CELL_INVALID_ARGUMENT, "the measurement");
	if (batch->retention_s > RETENTION_MAX_S)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the longest retention is 36500 days");
	for (size_t i = 0; i < batch->n_points; i++)
		if (cell_influx_check_point(&batch->points[i], err) < 0)
			return cell_wrap(err, CELL_INVALID_ARGUMENT, "%s[%zu]",
					 batch->measurement, i);
	return 0;
}

static int points_write(struct cell_call *call, void *self, const struct influx_batch *in)
{
	struct influx *influx = self;
	int err = batch_check(call, in);

	if (err || !in->n_points)
		return err;
	err = store_note_batch(call, in) ?: own_topic_publish(&influx->topic, call, in);
	if (!err || err == CELL_INVALID_ARGUMENT || err == CELL_RESOURCE_EXHAUSTED)
		return err;
	/* An outbox keeps trying after this status. */
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "writing %s",
			 in->measurement);
}

static int new_writer(struct cell_call *call, void *, const struct influx_writer *in,
		      struct influx_writer *out)
{
	if (in->from_us <= 0 || in->from_us >= POINT_END_US)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the time must be between 1970 and 2200");
	return store_next_writer(call, in->from_us, out);
}

static int flush(struct cell_call *call, void *self)
{
	struct influx *influx = self;

	return own_topic_flush(&influx->topic, call, GROUP);
}

/* ---- reading ---- */

/* Check QUERY, and fill in all that it leaves open. */
static int query_complete(struct cell_call *call, struct influx_query *query)
{
	struct influx_measurement known = { .shape = query->shape };
	int err = cell_influx_check_name(query->measurement, cell_error_slot(call));

	if (!err && !known.shape)
		err = store_get_measurement(call, query->measurement, &known);
	if (err)
		return err;
	if (query->limit > READ_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the largest limit is %d",
				   READ_MAX);
	for (size_t i = 0; i < query->n_where; i++) {
		err = cell_influx_check_tag(&query->where[i], cell_error_slot(call));
		if (err)
			return err;
		if (!cell_influx_tag(known.shape, query->where[i].name))
			return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s has no tag '%s'",
					   query->measurement, query->where[i].name);
	}
	query->shape = known.shape;
	if (query->from_us < 0)
		query->from_us = 0;
	if (!query->to_us || query->to_us > POINT_END_US)
		query->to_us = POINT_END_US;
	if (!query->limit)
		query->limit = READ_MAX + 1;
	return cell_influx_check_members(query->shape, cell_error_slot(call));
}

static int query_run(struct influx *influx, struct cell_call *call,
		     const struct influx_query *query, struct result *result)
{
	struct influx_server server;
	int err;

	/* The node that delivered may be lost. Stored points need no topic. */
	(void)own_topic_open(&influx->topic, call);
	err = store_get_server(call, &server);
	if (err || query->from_us >= query->to_us)
		return err;
	if (*server.url)
		err = server_read(call, &server, query, result);
	else
		err = table_read(call, query, result);
	if (err || result->n <= READ_MAX)
		return err;
	return cell_refuse(call, CELL_OUT_OF_RANGE,
			   "the range has more than %d %s; shorten it, or set a limit",
			   READ_MAX, query->every_us ? "windows" : "points");
}

static int by_newest(const void *a, const void *b)
{
	return cell_influx_compare(b, a);
}

static int points_read(struct cell_call *call, void *influx, const struct influx_query *in,
		       struct influx_points *out)
{
	struct influx_query query = *in;
	struct result result = { 0 };
	int err;

	if (in->every_us)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "every_us is for the method Summarize");
	err = query_complete(call, &query) ?: query_run(influx, call, &query, &result);
	if (err || !result.n)
		return err;
	qsort(result.points, result.n, sizeof *result.points,
	      in->newest_first ? by_newest : cell_influx_compare);
	*out = (struct influx_points){ .n_points = result.n, .points = result.points };
	return 0;
}

static int summarize(struct cell_call *call, void *influx, const struct influx_query *in,
		     struct influx_windows *out)
{
	struct influx_point numbers = { 0 };
	struct influx_query query = *in;
	struct result result = { 0 };
	int err;

	if (in->every_us <= 0 || in->every_us > EVERY_MAX_US)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a window lasts from a microsecond to 3650 days");
	err = query_complete(call, &query);
	for (size_t i = 0; !err && i < query.shape->n_fields; i++)
		if (field_is_number(&query.shape->fields[i]))
			err = cell_append(call, numbers.n_fields, numbers.fields,
					  query.shape->fields[i]);
	if (err)
		return err;
	if (!numbers.n_fields)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s has no field that is a number", in->measurement);
	query.shape = &numbers;
	err = query_run(influx, call, &query, &result);
	*out = (struct influx_windows){ .n_windows = result.n, .windows = result.windows };
	return err;
}

const struct influx_handlers rpc_handlers = {
	.write = points_write,
	.new_writer = new_writer,
	.flush = flush,
	.read = points_read,
	.summarize = summarize,
};
