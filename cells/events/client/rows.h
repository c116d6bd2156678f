/*
 * The own table cell_events. It is one table, so that all of it moves with its program.
 *
 *	kind      name        id        version      and
 *	EVENT     aggregate   its id    from 1       type, data, at, user
 *	HEAD      aggregate   its id    0            number: of its last event
 *	SNAPSHOT  aggregate   its id    fingerprint  number: of its last event; data, at
 *	TYPE      aggregate   an event  0            type: the fields of that event
 *	CONTROL   projection  ""        0            number: its generation; builder
 *	POSITION  projection  an id     generation   number: of the last event applied
 */
#pragma once

#include <cell/own.h>
#include <cell/time.h>

enum row_kind { ROW_EVENT = 1, ROW_HEAD, ROW_SNAPSHOT, ROW_TYPE, ROW_CONTROL, ROW_POSITION };

struct events_row {
	uint32_t kind;
	const char *name, *id;
	int64_t version;
	int64_t number;
	const char *type;
	size_t n_data;
	const uint8_t *data;
	cell_time at;
	const char *user;
	int64_t builder; /* the generation being built; negative while it replaces the old one
			  */
};

static const struct cell_column events_columns[] = {
	CELL_OWN_COLUMN(events_row, kind, UINT32),
	CELL_OWN_COLUMN(events_row, name, TEXT),
	CELL_OWN_COLUMN(events_row, id, TEXT),
	CELL_OWN_COLUMN(events_row, version, INT64),
	CELL_OWN_COLUMN(events_row, number, INT64),
	CELL_OWN_COLUMN(events_row, type, TEXT),
	CELL_OWN_BYTES(events_row, data),
	CELL_OWN_TIME(events_row, at),
	CELL_OWN_COLUMN(events_row, user, TEXT),
	CELL_OWN_COLUMN(events_row, builder, INT64),
};
static const struct cell_table_key events_keys[] = {
	CELL_OWN_KEY("kind, name, id, version", true, 0, 1, 2, 3),
};
/* A build asks the cell `events` which types are stored. */
#define EVENTS_TABLE                                                                         \
	{                                                                                    \
		CELL_OWN_TABLE("cell_events", events_row, events_columns, events_keys),      \
			.reader = "events"                                                   \
	}

/* The rows whose first N key columns are those of KEY. */
static inline struct cell_cursor rows_like(struct cell_call *call,
					   const struct cell_table *table,
					   const struct events_row *key, unsigned n)
{
	return cell_table_scan(call, table,
			       &(struct cell_scan){
				       .from = key, .n_from = n, .to = key, .n_to = n });
}

#define ROWS_NO_APPLY_TEXT                                                                   \
	"%s has stored events '%s', and no apply for them; after a rename, write "           \
	"events::apply(name = \"%s\")"
