#include "protocol.h"

#include <cell/internal/array.h>
#include <cell/internal/json/parts.h>
#include <cell/internal/memory.h>
#include <inttypes.h>

static void escaped_put(struct strbuf *out, const char *text, const char *special)
{
	while (*text) {
		const size_t len = strcspn(text, special);

		strbuf_add(out, text, len);
		text += len;
		if (*text)
			strbuf_put(out, "\\%c", *text++);
	}
}

static void value_put(struct strbuf *out, const struct influx_field *field)
{
	switch (field->kind) {
	case INFLUX_KIND_FLOAT: strbuf_put(out, "%.17g", field->number); break;
	case INFLUX_KIND_INTEGER: strbuf_put(out, "%" PRId64 "i", field->integer); break;
	case INFLUX_KIND_BOOLEAN:
		strbuf_put(out, "%s", field->integer ? "true" : "false");
		break;
	default:
		strbuf_put(out, "\"");
		escaped_put(out, field->text, "\"\\");
		strbuf_put(out, "\"");
	}
}

void protocol_put_lines(struct strbuf *out, const struct influx_batch *batch)
{
	for (size_t i = 0; i < batch->n_points; i++) {
		const struct influx_point *point = &batch->points[i];

		strbuf_put(out, "%s", batch->measurement);
		for (size_t k = 0; k < point->n_tags; k++) {
			if (!*point->tags[k].value)
				continue;
			strbuf_put(out, ",%s=", point->tags[k].name);
			escaped_put(out, point->tags[k].value, " ,=");
		}
		for (size_t k = 0; k < point->n_fields; k++) {
			strbuf_put(out, "%c%s=", k ? ',' : ' ', point->fields[k].name);
			value_put(out, &point->fields[k]);
		}
		strbuf_put(out, " %" PRId64 "\n", point->time_ns);
	}
}

void protocol_put_query(struct strbuf *out, const struct influx_query *query)
{
	const struct influx_point *shape = query->shape;

	strbuf_put(out, "SELECT ");
	for (size_t i = 0; i < shape->n_tags; i++)
		strbuf_put(out, "\"%s\"::tag,", shape->tags[i].name);
	for (size_t i = 0; i < shape->n_fields; i++) {
		const char *name = shape->fields[i].name;

		if (i)
			strbuf_put(out, ",");
		if (query->every_us)
			strbuf_put(out, "count(\"%s\"),mean(\"%s\"),min(\"%s\"),max(\"%s\")",
				   name, name, name, name);
		else
			strbuf_put(out, "\"%s\"", name);
	}
	strbuf_put(out, " FROM \"%s\" WHERE time >= %" PRId64 " AND time < %" PRId64,
		   query->measurement, query->from_us * NS_PER_US, query->to_us * NS_PER_US);
	for (size_t i = 0; i < query->n_where; i++) {
		strbuf_put(out, " AND \"%s\"::tag = '", query->where[i].name);
		escaped_put(out, query->where[i].value, "'\\");
		strbuf_put(out, "'");
	}
	if (query->every_us)
		strbuf_put(out, " GROUP BY time(%" PRId64 "u) fill(none)", query->every_us);
	strbuf_put(out, " ORDER BY time %s LIMIT %u", query->newest_first ? "DESC" : "ASC",
		   query->limit);
}

/* ---- answers: a row has the time, and then the columns of the query ---- */

struct reader {
	const struct influx_point *shape;
	struct cell_arena *arena;
	struct cell_error *err;
};

/* The server writes a float such as 1e20 with all its digits. */
static double number_of(const json_t *value)
{
	if (json_is_big(value))
		return strtod(json_string_value(value) + 1, NULL);
	return json_number_value(value);
}

/* After such a float, json_parse() has all long integers as text. */
static bool integer_read(const json_t *value, int64_t *ret)
{
	char *end;

	if (!json_is_big(value)) {
		*ret = json_integer_value(value);
		return json_is_integer(value);
	}
	errno = 0;
	*ret = strtoll(json_string_value(value) + 1, &end, 10);
	return !errno && !*end;
}

/* False if VALUE is of another kind. */
static bool field_read(const json_t *value, struct influx_field *field)
{
	switch (field->kind) {
	case INFLUX_KIND_FLOAT:
		field->number = number_of(value);
		return json_is_number(value) || json_is_big(value);
	case INFLUX_KIND_INTEGER: return integer_read(value, &field->integer);
	case INFLUX_KIND_BOOLEAN:
		field->integer = json_is_true(value);
		return json_is_boolean(value);
	default: field->text = json_string_value(value); return json_is_text(value);
	}
}

static int point_read(const struct reader *it, const json_t *row, struct influx_point *point)
{
	const struct influx_point *shape = it->shape;
	struct influx_tag *tags =
		array_copy(it->arena, shape->tags, shape->n_tags, 1, sizeof *tags);
	struct influx_field *fields =
		cell_arena_calloc(it->arena, shape->n_fields, sizeof *fields);

	if (!tags || !fields)
		return no_memory(it->err, "a point");
	point->tags = tags;
	point->n_tags = shape->n_tags;
	point->fields = fields;
	for (size_t i = 0; i < shape->n_tags; i++) {
		tags[i].value =
			cell_arena_strdup(it->arena,
					  json_string_value(json_array_get(row, 1 + i))
						  ?: "");
		if (!tags[i].value)
			return no_memory(it->err, "a tag");
	}
	for (size_t i = 0; i < shape->n_fields; i++) {
		const json_t *value = json_array_get(row, 1 + shape->n_tags + i);
		struct influx_field field = shape->fields[i];

		if (json_is_null(value))
			continue;
		if (!field_read(value, &field))
			return cell_fail(it->err, CELL_FAILED_PRECONDITION,
					 "a stored point has '%s' with another type",
					 field.name);
		field.text = cell_arena_strdup(it->arena, field.text);
		if (!field.text)
			return no_memory(it->err, "a field");
		fields[point->n_fields++] = field;
	}
	return 0;
}

static int window_read(const struct reader *it, const json_t *row,
		       struct influx_window *window)
{
	struct influx_summary *summaries =
		cell_arena_calloc(it->arena, it->shape->n_fields, sizeof *summaries);

	if (!summaries)
		return no_memory(it->err, "a window");
	window->summaries = summaries;
	window->n_summaries = it->shape->n_fields;
	for (size_t i = 0; i < window->n_summaries; i++)
		summaries[i] = (struct influx_summary){
			.field = it->shape->fields[i].name,
			.count = (uint64_t)json_integer_value(json_array_get(row, 4 * i + 1)),
			.mean = number_of(json_array_get(row, 4 * i + 2)),
			.min = number_of(json_array_get(row, 4 * i + 3)),
			.max = number_of(json_array_get(row, 4 * i + 4)),
		};
	return 0;
}

static int row_read(const struct reader *it, const json_t *row, bool is_window,
		    struct result *result)
{
	struct influx_window *window;
	struct influx_point *point;
	int64_t time_ns;

	if (!integer_read(json_array_get(row, 0), &time_ns))
		return cell_fail(it->err, CELL_FAILED_PRECONDITION,
				 "InfluxDB has sent a row without a time");
	if (is_window) {
		window = array_push(it->arena, result->windows, result->n);
		if (!window)
			return no_memory(it->err, "a window");
		window->time_us = time_ns / NS_PER_US;
		return window_read(it, row, window);
	}
	point = array_push(it->arena, result->points, result->n);
	if (!point)
		return no_memory(it->err, "a point");
	*point = (struct influx_point){ .time_ns = time_ns };
	return point_read(it, row, point);
}

static json_t *body_parse(struct cell_bytes body)
{
	json_t *json = NULL;

	if (body.len)
		(void)json_parse(&json, (const char *)body.at, body.len, "", NULL);
	return json;
}

int protocol_read_result(struct cell_bytes body, const struct influx_query *query,
			 struct cell_arena *arena, struct result *result,
			 struct cell_error *err)
{
	const struct reader reader = { .shape = query->shape, .arena = arena, .err = err };
	json_auto_t *json = body_parse(body);
	const json_t *first = json_array_get(json_object_get(json, "results"), 0);
	const json_t *series = json_array_get(json_object_get(first, "series"), 0);
	const json_t *rows = json_object_get(series, "values");
	const char *error = json_string_value(json_object_get(first ?: json, "error"));
	int r = 0;

	if (error)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "InfluxDB: %s", error);
	if (!json_is_object(first))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the server does not answer as InfluxDB does");
	if (json_is_true(json_object_get(series, "partial")) &&
	    json_array_size(rows) < query->limit)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"InfluxDB has cut its answer short; raise its max-row-limit");
	for (size_t i = 0; r == 0 && i < json_array_size(rows) && i < query->limit; i++)
		r = row_read(&reader, json_array_get(rows, i), query->every_us, result);
	return r;
}

const char *protocol_read_error(struct cell_bytes body, struct cell_arena *arena)
{
	json_auto_t *json = body_parse(body);
	/* Version 2 has the second name. */
	const char *text = json_string_value(json_object_get(json, "error")
						     ?: json_object_get(json, "message"));

	return text ? cell_arena_strdup(arena, text) : NULL;
}
