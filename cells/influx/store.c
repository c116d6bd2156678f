/* The settings and the measurements: each row is one encoded message. */
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/held_server.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <cell/own.h>
#include <limits.h>
#include <stdio.h>

#define LEASE_US (60 * CELL_TIME_SECOND)

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

struct row {
	const char *name;
	size_t n_value;
	const uint8_t *value;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, name, TEXT),
	CELL_OWN_BYTES(row, value),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("name", true, 0) };
static const struct cell_own_table settings = {
	CELL_OWN_TABLE("cell_influx_settings", row, columns, keys),
};
static const struct cell_own_table measurements = {
	CELL_OWN_TABLE("cell_influx_measurements", row, columns, keys),
};

static int row_decode(struct cell_call *call, const struct row *row,
		      const struct cell_message_type *type, void *ret_message)
{
	return type->decode(ret_message, row->value, row->n_value, 0, cell_arena(call),
			    cell_error_slot(call));
}

static int row_get(struct cell_call *call, const struct cell_own_table *own, const char *name,
		   const struct cell_message_type *type, void *ret_message)
{
	const struct cell_table *table;
	struct row row = { .name = name };
	int err;

	if (cell_txn_depth(call))
		err = cell_own_table(call, own, &table);
	else
		err = cell_own_table_of(call, own, "celldb", INFLUX_CELL, &table);
	if (err)
		return err;
	return cell_table_get(call, table, 0, &row, &row)
		       ?: row_decode(call, &row, type, ret_message);
}

static int row_put(struct cell_call *call, const struct cell_own_table *own, const char *name,
		   const struct cell_message_type *type, const void *message)
{
	const struct cell_bytes value = message_encode(cell_arena(call), type, message);
	const struct row row = { .name = name, .n_value = value.len, .value = value.at };
	const struct cell_table *table;

	if (!value.at)
		return no_memory(cell_error_slot(call), "a row of %s", own->name);
	return cell_own_table(call, own, &table) ?: cell_table_put(call, table, &row);
}

/* ---- settings ---- */

/* A backup lists the points as left out while this file exists: see influx.facts. */
static void backup_tell(bool has_server)
{
	char path[PATH_MAX];

	if (!cell_state_folder())
		return;
	(void)snprintf(path, sizeof path, "%s/server", cell_state_folder());
	if (path_exists(path) == has_server)
		return;
	if (has_server)
		(void)path_write(path, "", 0, NULL);
	else
		(void)path_remove(path, NULL);
}

int store_get_server(struct cell_call *call, struct influx_server *ret_server)
{
	const char *key = NULL;
	const int err =
		held_server_key(call, &key)
			?: row_get(call, &settings, key, &influx_server_type, ret_server);

	if (err == CELL_NOT_FOUND)
		*ret_server = (struct influx_server){ .url = "" };
	else if (err)
		return err;
	backup_tell(*ret_server->url);
	return 0;
}

int store_put_server(struct cell_call *call, const struct influx_server *server)
{
	const char *key = NULL;

	return held_server_key(call, &key)
		       ?: row_put(call, &settings, key, &influx_server_type, server);
}

static int lease_get(struct cell_call *call, const char *name, struct influx_writer *lease)
{
	const int err = row_get(call, &settings, name, &influx_writer_type, lease);

	return err == CELL_NOT_FOUND ? 0 : err;
}

/* The numbers go round, so the next one has the oldest lease. */
static int lease_take(struct cell_call *call, void *userdata)
{
	struct influx_writer last = { 0 }, old = { 0 }, *next = userdata;
	char name[32];
	int err = lease_get(call, "writer", &last);

	if (err)
		return err;
	/* Points with a given time have the number 0. */
	next->number = last.number % (NS_PER_US - 1) + 1;
	(void)snprintf(name, sizeof name, "writer.%u", next->number);
	err = lease_get(call, name, &old);
	if (err)
		return err;
	if (next->from_us < old.to_us && old.from_us < next->to_us)
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"%d other threads write points in this minute; try later, or give each point a time",
			NS_PER_US - 1);
	return row_put(call, &settings, name, &influx_writer_type, next)
		       ?: row_put(call, &settings, "writer", &influx_writer_type, next);
}

int store_next_writer(struct cell_call *call, cell_time from,
		      struct influx_writer *ret_writer)
{
	*ret_writer = (struct influx_writer){ .from_us = from, .to_us = from + LEASE_US };
	return cell_atomically(call, lease_take, ret_writer);
}

/* ---- measurements ---- */

int store_get_measurement(struct cell_call *call, const char *name,
			  struct influx_measurement *ret_measurement)
{
	const int err =
		row_get(call, &measurements, name, &influx_measurement_type, ret_measurement);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err,
				   "there is no measurement '%.64s'; see: cell influx list",
				   name);
	if (!err && !ret_measurement->shape)
		return cell_refuse(call, CELL_DATA_LOSS, "the measurement '%s' is damaged",
				   name);
	return err;
}

static int type_refuse(struct cell_call *call, const char *name)
{
	return cell_refuse(
		call, CELL_INVALID_ARGUMENT,
		"'%s' was written with another type; give the member or the measurement another name",
		name);
}

static int shape_extend(struct cell_call *call, struct influx_point *shape,
			const struct influx_point *point)
{
	int err = 0;

	for (size_t i = 0; !err && i < point->n_tags; i++) {
		const struct influx_tag tag = { .name = point->tags[i].name };

		if (cell_influx_field(shape, tag.name))
			return type_refuse(call, tag.name);
		if (!cell_influx_tag(shape, tag.name))
			err = cell_append(call, shape->n_tags, shape->tags, tag);
	}
	for (size_t i = 0; !err && i < point->n_fields; i++) {
		const struct influx_field field = { .name = point->fields[i].name,
						    .kind = point->fields[i].kind };
		const struct influx_field *known = cell_influx_field(shape, field.name);

		if (cell_influx_tag(shape, field.name) ||
		    (known && known->kind != field.kind))
			return type_refuse(call, field.name);
		if (!known)
			err = cell_append(call, shape->n_fields, shape->fields, field);
	}
	if (shape->n_tags + shape->n_fields > POINT_MEMBERS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "it would have more than %d tags and fields",
				   POINT_MEMBERS_MAX);
	return err;
}

static int batch_note(struct cell_call *call, void *userdata)
{
	const struct influx_batch *batch = userdata;
	const char *program = cell_call_peer(call)->cell;
	struct influx_measurement it = { .name = batch->measurement };
	struct influx_point shape = { 0 };
	size_t n_before;
	int err = store_get_measurement(call, batch->measurement, &it);

	if (!err)
		shape = *it.shape;
	else if (err != CELL_NOT_FOUND)
		return err;
	n_before = shape.n_tags + shape.n_fields + it.n_programs;
	for (size_t i = 0; i < batch->n_points; i++) {
		err = shape_extend(call, &shape, &batch->points[i]);
		if (err)
			return cell_wrap(cell_error_slot(call), err, "%s", it.name);
	}
	if (!strings_have(it.programs, it.n_programs, program))
		err = cell_append(call, it.n_programs, it.programs, program);
	if (err || shape.n_tags + shape.n_fields + it.n_programs == n_before)
		return err;
	it.shape = &shape;
	return row_put(call, &measurements, it.name, &influx_measurement_type, &it);
}

int store_note_batch(struct cell_call *call, const struct influx_batch *batch)
{
	struct influx_batch copy = *batch;

	return cell_atomically(call, batch_note, &copy);
}

int store_list_measurements(struct cell_call *call, struct influx_status *status)
{
	const struct cell_table *table;
	struct cell_cursor cursor;
	const struct row *row;
	int ended,
		err = cell_own_table_of(call, &measurements, "celldb", INFLUX_CELL, &table);

	if (err)
		return err;
	cursor = cell_table_scan(call, table, &(struct cell_scan){ 0 });
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct influx_measurement it;

		err = row_decode(call, row, &influx_measurement_type, &it);
		if (!err)
			err = cell_append(call, status->n_measurements, status->measurements,
					  it);
	}
	ended = cell_cursor_end(&cursor);
	return err || ended == CELL_NOT_FOUND ? err : ended;
}

int store_forget_measurement(struct cell_call *call, const char *name)
{
	const struct cell_table *table;

	return cell_own_table(call, &measurements, &table)
		       ?: cell_table_delete(call, table, &(struct row){ .name = name });
}
