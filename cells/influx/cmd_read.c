/* cell influx read. */
#include "cmd.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/units.h>

static int time_read(struct command *command, const char *text, cell_time *ret_time)
{
	uint64_t ago_ns;

	if (!text || time_parse(ret_time, text))
		return 0;
	if (cell_duration_parse(text, &ago_ns) < 0)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is neither an age such as 2h, nor " TIME_EXAMPLE,
				    text);
	*ret_time = cell_time_now() - (cell_time)(ago_ns / NS_PER_US);
	return 0;
}

static int tag_add(struct command *command, struct influx_query *query, const char *word)
{
	const char *sign = strchr(word, '=');
	struct influx_tag tag;

	if (!sign)
		return command_fail(command, CELL_INVALID_ARGUMENT, "write '%s' as TAG=VALUE",
				    word);
	tag.name = command_text(command, "%.*s", (int)(sign - word), word);
	tag.value = sign + 1;
	return cell_append(command_call(command), query->n_where, query->where, tag);
}

static json_t *value_of(const struct influx_field *field)
{
	switch (field->kind) {
	case INFLUX_KIND_FLOAT: return json_real(field->number);
	case INFLUX_KIND_INTEGER: return json_integer(field->integer);
	case INFLUX_KIND_BOOLEAN: return json_boolean(field->integer);
	default: return json_string(field->text);
	}
}

static void value_print(struct out_table *table, const json_t *value)
{
	if (json_is_real(value))
		out_cell(table, OUT_PLAIN, "%.15g", json_real_value(value));
	else if (json_is_integer(value))
		out_cell(table, OUT_PLAIN, "%lld", json_integer_value(value));
	else if (json_is_boolean(value))
		out_cell(table, OUT_PLAIN, "%s", json_is_true(value) ? "yes" : "no");
	else
		out_cell(table, OUT_PLAIN, "%s",
			 json_string_length(value) ? json_string_value(value) : "-");
}

/* Takes ROWS. show_table() would read units into the user's names, and has few columns. */
static int rows_show(struct command *command, const char *key, json_t *rows)
{
	struct out_column columns[POINT_MEMBERS_MAX + 2] = { 0 };
	json_auto_t *whole = json_pack("{s:o}", key, rows);
	json_auto_t *all = json_object();
	struct out_table *table;
	const char *name;
	json_t *value;
	size_t n = 0;

	if (command->is_json || !whole)
		return command_json(command, json_incref(whole));
	if (!json_array_size(rows)) {
		command_note(command, "there is no such point");
		return 0;
	}
	for (size_t i = 0; i < json_array_size(rows); i++)
		(void)json_object_update(all, json_array_get(rows, i));
	json_object_foreach(all, name, value) {
		if (n <= POINT_MEMBERS_MAX)
			columns[n++] =
				(struct out_column){ .title = name,
						     .is_right = json_is_number(value) };
	}
	table = out_table_new(columns);
	for (size_t i = 0; i < json_array_size(rows); i++)
		for (size_t k = 0; k < n; k++)
			value_print(table, json_object_get(json_array_get(rows, i),
							   columns[k].title));
	out_table_print(table, &command->out);
	out_table_free(table);
	return 0;
}

static int points_show(struct command *command, const struct influx_points *reply)
{
	json_t *rows = json_array();
	char time[TEXT_TIME_SIZE];

	for (size_t i = 0; i < reply->n_points; i++) {
		const struct influx_point *point = &reply->points[i];
		json_t *row = json_pack("{s:s}", "time",
					time_print(time, point->time_ns / NS_PER_US));

		for (size_t k = 0; k < point->n_tags; k++)
			(void)json_object_set_new(row, point->tags[k].name,
						  json_string(point->tags[k].value));
		for (size_t k = 0; k < point->n_fields; k++)
			(void)json_object_set_new(row, point->fields[k].name,
						  value_of(&point->fields[k]));
		(void)json_array_append_new(rows, row);
	}
	return rows_show(command, "points", rows);
}

static int windows_show(struct command *command, const struct influx_windows *reply)
{
	json_t *rows = json_array();
	char time[TEXT_TIME_SIZE];

	for (size_t i = 0; i < reply->n_windows; i++) {
		const struct influx_window *window = &reply->windows[i];

		for (size_t k = 0; k < window->n_summaries; k++) {
			json_t *row =
				json_pack("{s:s}", "time", time_print(time, window->time_us));

			(void)json_object_update_new(row,
						     show_value(&influx_summary_type,
								&window->summaries[k], NULL));
			(void)json_array_append_new(rows, row);
		}
	}
	return rows_show(command, "windows", rows);
}

int cmd_read(struct command *command, const struct options *options)
{
	struct cell_call *call = cell_within_ms(command_call(command), WAIT_MS);
	struct influx_query query = {
		.measurement = command_arg(command, 0),
		.limit = (uint32_t)options->limit,
		.newest_first = true,
		.every_us = (int64_t)(options->every_ns / NS_PER_US),
	};
	const cell_time now_us = cell_time_now();
	struct influx_windows windows;
	struct influx_points points;
	int err = time_read(command, options->from, &query.from_us)
			  ?: time_read(command, options->to, &query.to_us);

	for (int i = 1; !err && command_arg(command, i); i++)
		err = tag_add(command, &query, command_arg(command, i));
	if (err)
		return err;
	if (options->from && !options->to && query.from_us < now_us)
		query.to_us = now_us + 1;
	if (query.every_us)
		return influx_summarize(call, &query, &windows)
			       ?: windows_show(command, &windows);
	return influx_read(call, &query, &points) ?: points_show(command, &points);
}
