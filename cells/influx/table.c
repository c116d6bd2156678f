/* Points in a table whose rows expire. It answers as InfluxDB does. */
#include "state.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/rfc3339.h>
#include <cell/own.h>
#include <sodium.h>

#define RETENTION_S (30 * 86400)
#define COMMIT_ROWS 2000
/* As egress has it for the server's answer. */
#define RESULT_BYTES_MAX ((size_t)8 << 20)

struct row {
	const char *measurement;
	int64_t time_ns;
	uint8_t series[16]; /* a hash of the tags */
	cell_time expires;
	size_t n_point;
	const uint8_t *point;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, measurement, TEXT),
	CELL_OWN_COLUMN(row, time_ns, INT64),
	CELL_OWN_COLUMN(row, series, BLOCK),
	CELL_OWN_TIME(row, expires),
	CELL_OWN_BYTES(row, point),
};
static const struct cell_table_key keys[] = {
	CELL_OWN_KEY("measurement, time_ns, series", true, 0, 1, 2),
	CELL_OWN_EXPIRES(3),
};
static const struct cell_own_table points = {
	CELL_OWN_TABLE("cell_influx_points", row, columns, keys),
};

/* ---- writing ---- */

/* A sum of hashes, so that the order of the tags does not count. */
static void series_hash(const struct influx_point *point, struct row *row)
{
	for (size_t i = 0; i < point->n_tags; i++) {
		const struct influx_tag *tag = &point->tags[i];
		uint8_t hash[sizeof row->series];

		if (!*tag->value)
			continue;
		(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)tag->value,
					 strlen(tag->value), (const uint8_t *)tag->name,
					 strlen(tag->name));
		sodium_add(row->series, hash, sizeof hash);
	}
}

static struct row row_make(struct cell_arena *arena, const struct influx_batch *batch,
			   const struct influx_point *point)
{
	const struct cell_bytes bytes = message_encode(arena, &influx_point_type, point);
	const int64_t retention_s = (int64_t)batch->retention_s ?: RETENTION_S;
	struct row row = {
		.measurement = batch->measurement,
		.time_ns = point->time_ns,
		.expires = point->time_ns / NS_PER_US + retention_s * CELL_TIME_SECOND,
		.n_point = bytes.len,
		.point = bytes.at,
	};

	series_hash(point, &row);
	return row;
}

static int rows_put(struct cell_call *call, const struct row *rows, size_t n)
{
	const struct cell_table *table;
	int err = cell_own_table(call, &points, &table);

	for (size_t at = 0; !err && at < n; at += COMMIT_ROWS)
		err = cell_table_put_all(call, table, &rows[at],
					 n - at < COMMIT_ROWS ? n - at : COMMIT_ROWS);
	return err;
}

int table_write(struct cell_call *call, const struct influx_batch *batches, size_t n)
{
	const cell_time now = cell_time_now();
	const struct row *rows = NULL;
	struct row too_old = { 0 };
	char text[TEXT_TIME_SIZE];
	size_t n_rows = 0;
	int err;

	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; k < batches[i].n_points; k++) {
			const struct row row = row_make(cell_arena(call), &batches[i],
							&batches[i].points[k]);

			if (row.expires <= now)
				too_old = row;
			else if (!row.point || cell_append(call, n_rows, rows, row) < 0)
				return no_memory(cell_error_slot(call), "points");
		}
	}
	err = rows_put(call, rows, n_rows);
	if (err || !too_old.measurement)
		return err;
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "%s is older than the retention of %s",
			   time_print(text, too_old.time_ns / NS_PER_US),
			   too_old.measurement);
}

/* ---- reading ---- */

enum { RESULT_FULL = 1 };

struct reader {
	struct cell_call *call;
	const struct influx_query *query;
	struct result *result;
	struct influx_summary *summaries; /* of the last window */
	size_t size_bytes;
	double sums[POINT_MEMBERS_MAX];
};

static const char *tag_value(const struct influx_point *point, const char *name)
{
	const struct influx_tag *tag = cell_influx_tag(point, name);

	return tag ? tag->value : "";
}

static int point_add(struct reader *it, const struct influx_point *point)
{
	struct cell_arena *arena = cell_arena(it->call);
	struct influx_point *copy;

	it->size_bytes += influx_point_type.bound(point);
	if (it->size_bytes > RESULT_BYTES_MAX)
		return cell_refuse(it->call, CELL_OUT_OF_RANGE,
				   "the points have more than 8 MiB; read fewer");
	copy = array_push(arena, it->result->points, it->result->n);
	if (!copy || message_copy(arena, &influx_point_type, point, copy, NULL) < 0)
		return no_memory(cell_error_slot(it->call), "a point");
	return it->result->n == it->query->limit ? RESULT_FULL : 0;
}

static int window_begin(struct reader *it, int64_t time_us)
{
	const struct influx_point *shape = it->query->shape;
	struct influx_window *window;

	if (it->result->n == it->query->limit)
		return RESULT_FULL;
	window = array_push(cell_arena(it->call), it->result->windows, it->result->n);
	it->summaries = cell_arena_calloc(cell_arena(it->call), shape->n_fields,
					  sizeof *it->summaries);
	if (!window || !it->summaries)
		return no_memory(cell_error_slot(it->call), "a window");
	*window = (struct influx_window){ .time_us = time_us,
					  .n_summaries = shape->n_fields,
					  .summaries = it->summaries };
	for (size_t i = 0; i < shape->n_fields; i++) {
		it->summaries[i].field = shape->fields[i].name;
		it->sums[i] = 0;
	}
	return 0;
}

static int window_add(struct reader *it, const struct influx_point *point)
{
	const int64_t every_us = it->query->every_us;
	const int64_t time_us = point->time_ns / NS_PER_US / every_us * every_us;

	if (!it->summaries || it->result->windows[it->result->n - 1].time_us != time_us) {
		const int r = window_begin(it, time_us);

		if (r != 0)
			return r;
	}
	for (size_t i = 0; i < it->query->shape->n_fields; i++) {
		struct influx_summary *summary = &it->summaries[i];
		const struct influx_field *field = cell_influx_field(point, summary->field);
		double value;

		if (!field)
			continue;
		value = field->kind == INFLUX_KIND_FLOAT ? field->number
							 : (double)field->integer;
		if (!summary->count || value < summary->min)
			summary->min = value;
		if (!summary->count || value > summary->max)
			summary->max = value;
		it->sums[i] += value;
		summary->mean = it->sums[i] / (double)++summary->count;
	}
	return 0;
}

/* Returns 0, RESULT_FULL or an error. */
static int stored_add(struct reader *it, const struct influx_point *stored)
{
	const struct influx_point *shape = it->query->shape;
	struct influx_tag tags[POINT_MEMBERS_MAX];
	struct influx_field fields[POINT_MEMBERS_MAX];
	struct influx_point point = { .time_ns = stored->time_ns,
				      .n_tags = shape->n_tags,
				      .tags = tags,
				      .fields = fields };

	for (size_t i = 0; i < it->query->n_where; i++)
		if (strcmp(tag_value(stored, it->query->where[i].name),
			   it->query->where[i].value) != 0)
			return 0;
	for (size_t i = 0; i < shape->n_tags; i++) {
		tags[i].name = shape->tags[i].name;
		tags[i].value = tag_value(stored, tags[i].name);
	}
	for (size_t i = 0; i < shape->n_fields; i++) {
		const struct influx_field *field =
			cell_influx_field(stored, shape->fields[i].name);

		if (field && field->kind != shape->fields[i].kind)
			return cell_refuse(it->call, CELL_FAILED_PRECONDITION,
					   "a stored point has '%s' with another type",
					   field->name);
		if (field)
			fields[point.n_fields++] = *field;
	}
	if (!point.n_fields)
		return 0;
	return it->query->every_us ? window_add(it, &point) : point_add(it, &point);
}

int table_read(struct cell_call *call, const struct influx_query *query,
	       struct result *result)
{
	const struct row from = { .measurement = query->measurement,
				  .time_ns = query->from_us * NS_PER_US };
	const struct row to = { .measurement = query->measurement,
				.time_ns = query->to_us * NS_PER_US - 1 };
	const struct cell_scan scan = { .from = &from,
					.n_from = 2,
					.to = &to,
					.n_to = 2,
					.is_backwards = query->newest_first };
	struct reader reader = { .call = call, .query = query, .result = result };
	const struct cell_table *table;
	struct cell_cursor cursor;
	const struct row *row;
	int ended, r = cell_own_table(call, &points, &table);

	if (r < 0)
		return r;
	cursor = cell_table_scan(call, table, &scan);
	while (r == 0 && (row = cell_cursor_next(&cursor))) {
		struct cell_arena scratch = { 0 };
		struct influx_point stored;

		r = influx_point_type.decode(&stored, row->point, row->n_point, 0, &scratch,
					     cell_error_slot(call));
		if (r == 0)
			r = stored_add(&reader, &stored);
		cell_arena_deinit(&scratch);
	}
	ended = cell_cursor_end(&cursor);
	return r < 0 ? r : ended;
}

/* ---- deleting ---- */

struct deletion {
	const struct cell_table *table;
	struct row bound;
	size_t n;
};

static int some_delete(struct cell_call *call, void *userdata)
{
	struct deletion *it = userdata;
	const struct cell_scan scan = { .from = &it->bound,
					.n_from = 1,
					.to = &it->bound,
					.n_to = 1,
					.limit = COMMIT_ROWS };
	struct cell_cursor cursor = cell_table_scan(call, it->table, &scan);
	const struct row *row;
	int err = 0, ended;

	for (it->n = 0; !err && (row = cell_cursor_next(&cursor)); it->n++)
		err = cell_table_delete(call, it->table, row);
	ended = cell_cursor_end(&cursor);
	return err ?: ended;
}

int table_drop(struct cell_call *call, const char *measurement)
{
	struct deletion deletion = { .bound.measurement = measurement, .n = COMMIT_ROWS };
	int err = cell_own_table(call, &points, &deletion.table);
	const struct cell_arena_mark mark = cell_mark(call);

	while (!err && deletion.n == COMMIT_ROWS) {
		cell_rewind(call, mark);
		err = cell_atomically(call, some_delete, &deletion);
	}
	return err;
}
