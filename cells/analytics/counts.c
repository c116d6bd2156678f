/*
 * Counts by day. The outbox and the topic may both repeat an event, and not in the same
 * batch. So each event's id commits with its count.
 */
#include "state.h"

#include <cell/internal/rfc3339.h>
#include <cell/internal/table/hints.h>
#include <cell/own.h>

/* An id outlasts its event in the topic. */
#define SEEN_US     ((OWN_TOPIC_RETENTION_DAYS + 1) * DAY_US)
#define LISTED_MAX  50000
#define DELETED_MAX 2000 /* in one commit */

struct count {
	cell_time day;
	const char *program, *event;
	uint64_t count;
};

enum { BY_DAY, BY_PROGRAM };

static const struct cell_column count_columns[] = {
	CELL_OWN_TIME(count, day),
	CELL_OWN_COLUMN(count, program, TEXT),
	CELL_OWN_COLUMN(count, event, TEXT),
	CELL_OWN_COLUMN(count, count, UINT64),
};
static const struct cell_table_key count_keys[] = {
	[BY_DAY] = CELL_OWN_KEY("day, program, event", true, 0, 1, 2),
	[BY_PROGRAM] = CELL_OWN_KEY("program", false, 1),
};
static const struct cell_own_table count_table = {
	CELL_OWN_TABLE("cell_analytics_counts", count, count_columns, count_keys),
};

struct seen {
	const char *program;
	uint8_t id[EVENT_ID_BYTES];
	cell_time expires;
};

static const struct cell_column seen_columns[] = {
	CELL_OWN_COLUMN(seen, program, TEXT),
	CELL_OWN_COLUMN(seen, id, BLOCK),
	CELL_OWN_TIME(seen, expires),
};
static const struct cell_table_key seen_keys[] = {
	CELL_OWN_KEY("program, id", true, 0, 1),
	CELL_OWN_EXPIRES(2),
};
static const struct cell_own_table seen_table = {
	CELL_OWN_TABLE("cell_analytics_seen", seen, seen_columns, seen_keys),
};

static cell_time day_of(cell_time time)
{
	return time - time % DAY_US;
}

int counts_open(struct cell_call *call)
{
	const struct cell_table *table;

	return cell_own_table(call, &count_table, &table);
}

/* ---- counting ---- */

struct counting {
	const struct analytics_batch *batch;
	const struct cell_table *counts, *seen;
	size_t n_new;
};

static int event_count(struct cell_call *call, struct counting *counting,
		       const struct analytics_event *event)
{
	struct seen seen = { .program = event->program,
			     .expires = cell_time_now() + SEEN_US };
	struct count row = { .day = day_of(event->time_us),
			     .program = event->program,
			     .event = event->name,
			     .count = 1 };
	struct count old;
	int err;

	memcpy(seen.id, event->id, sizeof seen.id);
	err = cell_table_get(call, counting->seen, 0, &seen, &(struct seen){ 0 });
	if (err != CELL_NOT_FOUND)
		return err;
	err = cell_table_get(call, counting->counts, BY_DAY, &row, &old);
	if (!err)
		row.count += old.count;
	else if (err != CELL_NOT_FOUND)
		return err;
	counting->n_new++;
	return cell_table_put(call, counting->seen, &seen)
		       ?: cell_table_put(call, counting->counts, &row);
}

static int batch_count(struct cell_call *call, void *userdata)
{
	struct counting *counting = userdata;
	int err = 0;

	counting->n_new = 0;
	for (size_t i = 0; !err && i < counting->batch->n_events; i++)
		err = event_count(call, counting, &counting->batch->events[i]);
	return err;
}

int counts_write(struct analytics *analytics, struct cell_call *call,
		 const struct analytics_batch *batch, const char **)
{
	struct counting counting = { .batch = batch };
	int err = cell_own_table(call, &count_table, &counting.counts)
			  ?: cell_own_table(call, &seen_table, &counting.seen);

	if (!err)
		err = cell_atomically(unhurried_call(causal_call(call)), batch_count,
				      &counting);
	if (!err)
		analytics->n_counted += counting.n_new;
	return err;
}

/* ---- reading ---- */

/* This creates no table. */
static int table_find(struct cell_call *call, const struct cell_table **ret_table)
{
	return cell_own_table_of(call, &count_table, "celldb", ANALYTICS_CELL, ret_table);
}

static int row_list(struct cell_call *call, const struct count *row,
		    struct analytics_counts *counts)
{
	struct cell_arena *arena = cell_arena(call);
	char time[TEXT_TIME_SIZE];
	const struct analytics_count count = {
		.day = cell_arena_printf(arena, "%.10s", time_print(time, row->day)),
		.program = cell_arena_strdup(arena, row->program),
		.event = cell_arena_strdup(arena, row->event),
		.count = row->count,
	};

	if (!count.day || !count.program || !count.event)
		return no_memory(cell_error_slot(call), "a count");
	if (counts->n_counts == LISTED_MAX)
		return cell_refuse(
			call, CELL_OUT_OF_RANGE,
			"there are more than %d counts; name an event, or fewer days",
			LISTED_MAX);
	return cell_append(call, counts->n_counts, counts->counts, count);
}

int counts_list(struct cell_call *call, const struct analytics_query *query,
		struct analytics_counts *counts)
{
	const cell_time today = day_of(cell_time_now());
	const struct cell_table *table;
	struct count first = { 0 };
	struct cell_cursor cursor;
	const struct count *row;
	int ended, err = table_find(call, &table);

	if (err)
		return err;
	if (query->days && query->days <= today / DAY_US)
		first.day = today - (query->days - 1) * DAY_US;
	cursor = cell_table_scan(call, table,
				 &(struct cell_scan){ .from = &first, .n_from = 1 });
	while (!err && (row = cell_cursor_next(&cursor)))
		if (!*query->event || strcmp(row->event, query->event) == 0)
			err = row_list(call, row, counts);
	ended = cell_cursor_end(&cursor);
	return err ?: ended;
}

/* ---- the counts of one program ---- */

struct walk {
	struct count bound;
	bool deletes;
	size_t limit, n_rows;
};

static int program_walk(struct cell_call *call, void *userdata)
{
	struct walk *walk = userdata;
	const struct cell_scan scan = { .key = BY_PROGRAM,
					.from = &walk->bound,
					.n_from = 1,
					.to = &walk->bound,
					.n_to = 1,
					.limit = walk->limit };
	const struct cell_table *table;
	struct cell_cursor cursor;
	const struct count *row;
	int ended, err = table_find(call, &table);

	if (err)
		return err;
	cursor = cell_table_scan(call, table, &scan);
	for (walk->n_rows = 0; !err && (row = cell_cursor_next(&cursor)); walk->n_rows++)
		if (walk->deletes)
			err = cell_table_delete(call, table, row);
	ended = cell_cursor_end(&cursor);
	return err ?: ended;
}

int counts_have(struct cell_call *call, const char *program, bool *ret_has)
{
	struct walk walk = { .bound.program = program, .limit = 1 };
	const int err = program_walk(call, &walk);

	if (!err)
		*ret_has = walk.n_rows > 0;
	return err;
}

int counts_drop(struct cell_call *call, const char *program)
{
	struct walk walk = { .bound.program = program,
			     .deletes = true,
			     .limit = DELETED_MAX };
	int err;

	do
		err = cell_atomically(call, program_walk, &walk);
	while (!err && walk.n_rows == walk.limit);
	return err;
}
