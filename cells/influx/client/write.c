/*
 * Points with the same tags and time replace each other. That makes a retry harmless, but two
 * different points must never get the same time. A cell_time has microseconds, so the three
 * digits below them are free to tell points apart.
 */
#include "convert.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/outbox.h>
#include <cell/test_node.h>
#include <stdlib.h>

/* If the last time is further ahead, the clock was set back. */
#define AHEAD_MAX_US (60 * CELL_TIME_SECOND)
/* Room for a batch's own fields, and for the tag and length of a point. */
#define BATCH_HEAD_BYTES 256
#define POINT_HEAD_BYTES 16
#define LEASE_POLL_MS    2

struct writer {
	bool is_leasing; /* other handlers wait for that lease */
	struct influx_writer lease;
	cell_time last;
};

static const struct cell_slot writer_slot = { .size = sizeof(struct writer),
					      .is_shared = true };

/* A writer uses each microsecond once, and its number as the nanoseconds. */
static int writer_advance(struct cell_call *call, struct writer *writer)
{
	const cell_time now = cell_time_now();
	struct influx_writer lease;
	int err;

	if (now > writer->last || writer->last - now > AHEAD_MAX_US)
		writer->last = now;
	else
		writer->last++;
	if (writer->last >= writer->lease.from_us && writer->last < writer->lease.to_us)
		return 0;
	writer->is_leasing = true;
	err = influx_new_writer(call, &(struct influx_writer){ .from_us = writer->last },
				&lease);
	writer->is_leasing = false;
	if (!err)
		writer->lease = lease;
	return err;
}

static int time_assign(struct cell_call *call, struct influx_point *point)
{
	struct writer *writer = cell_slot_get(call, &writer_slot);
	int err;

	if (!writer)
		return cell_error(call)->code;
	while (writer->is_leasing) {
		err = cell_sleep_ms(call, LEASE_POLL_MS);
		if (err)
			return err;
	}
	err = writer_advance(call, writer);
	if (!err)
		point->time_ns = writer->last * NS_PER_US + writer->lease.number;
	return err;
}

static int by_point_and_place(const void *a, const void *b)
{
	const struct influx_point *const *x = a, *const *y = b;

	return cell_influx_compare(*x, *y) ?: (*x > *y) - (*x < *y);
}

/* Count up the nanoseconds of equal points with given times. A repeated call gets the same.
 */
static int times_separate(struct cell_call *call, struct influx_point *points, size_t n)
{
	struct influx_point **sorted =
		cell_influx_calloc(call, n, sizeof(struct influx_point *));
	size_t n_timed = 0;

	if (!sorted)
		return CELL_RESOURCE_EXHAUSTED;
	for (size_t i = 0; i < n; i++)
		if (points[i].time_ns)
			sorted[n_timed++] = &points[i];
	qsort(sorted, n_timed, sizeof(struct influx_point *), by_point_and_place);
	for (size_t first = 0, i = 1; i < n_timed; i++) {
		if (cell_influx_compare(sorted[first], sorted[i]) != 0)
			first = i;
		if (i - first >= NS_PER_US)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "more than %d points have the same tags and time",
					   NS_PER_US);
		sorted[i]->time_ns += (int64_t)(i - first);
	}
	return 0;
}

static int batches_send(struct cell_call *call, const struct cell_influx_layout *layout,
			const struct influx_point *points, size_t n)
{
	if (cell_txn_depth(call))
		call = cell_after_commit(call);
	for (size_t i = 0; i < n;) {
		struct influx_batch batch = { .measurement = layout->name,
					      .points = &points[i],
					      .retention_s = layout->retention_s };
		size_t size_bytes = BATCH_HEAD_BYTES;
		int err;

		for (; i < n; i++, batch.n_points++) {
			size_bytes += POINT_HEAD_BYTES + influx_point_type.bound(&points[i]);
			if (size_bytes > BATCH_BYTES_MAX && batch.n_points)
				break;
		}
		err = influx_write(call, &batch);
		if (err)
			return err;
	}
	return 0;
}

static int structs_write(struct cell_call *call, const struct cell_influx_layout *layout,
			 const char *structs, size_t n)
{
	struct influx_point *points = cell_influx_calloc(call, n, sizeof *points);
	struct cell_error why;
	int err;

	if (!points)
		return CELL_RESOURCE_EXHAUSTED;
	for (size_t i = 0; i < n; i++) {
		err = cell_influx_from_struct(call, layout, structs + i * layout->size,
					      &points[i]);
		if (err)
			return err;
		if (cell_influx_check_members(&points[i], &why) < 0)
			return cell_refuse(call, why.code, "%s[%zu]: %s", layout->name, i,
					   why.text);
	}
	err = times_separate(call, points, n);
	for (size_t i = 0; !err && i < n; i++)
		if (!points[i].time_ns)
			err = time_assign(call, &points[i]);
	return err ?: batches_send(call, layout, points, n);
}

int cell_influx_write(struct cell_call *call, const struct cell_influx_layout *layout,
		      const void *structs, size_t n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const int err = structs_write(cell_to_default(call), layout, structs, n);

	/* A task may write for months. A transaction still needs its memory. */
	if (!err && !cell_txn_depth(call))
		cell_rewind(call, mark);
	return err;
}

int cell_influx_flush(struct cell_call *call)
{
	return cell_outbox_wait(call, INFLUX_CELL) ?: influx_flush(cell_to_default(call));
}
