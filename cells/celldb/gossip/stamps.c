#include "stamps.h"

#include <cell/internal/table/mode.h>
#include <errno.h>
#include <string.h>

/* Far beyond any clock, and far from an overflow. */
#define TIME_MAX (UINT64_C(1) << 62)

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* ---- time ---- */

uint64_t stamps_latest(const struct spread_row *row)
{
	uint64_t time = row->born;

	for (size_t i = 0; i < row->n_marks; i++)
		time = later(time, row->marks[i].time);
	for (size_t i = 0; i < row->n_stamps; i++)
		time = later(time, row->stamps[i].time);
	return time;
}

uint64_t hybrid_next(struct hybrid *clock, uint64_t now_us)
{
	return clock->last_us = later(clock->last_us + 1, now_us);
}

void hybrid_hear(struct hybrid *clock, uint64_t now_us, const struct spread_row *row)
{
	uint64_t time = stamps_latest(row);

	if (time <= now_us + STAMPS_DAY_US)
		clock->last_us = later(clock->last_us, time);
}

/* ---- stamps ---- */

/* 0 if the two compete. */
static int slot_order(const struct spread_stamp *a, const struct spread_stamp *b)
{
	if (a->column != b->column)
		return ORDER(a->column, b->column);
	if (a->merge != b->merge)
		return ORDER(a->merge, b->merge);
	if (a->merge == MERGE_NEWEST || a->merge == MERGE_MAX)
		return 0;
	if (a->merge == MERGE_VERSIONS && a->writer == b->writer)
		return ORDER(a->time, b->time);
	return ORDER(a->writer, b->writer);
}

static int age_order(const struct spread_stamp *a, const struct spread_stamp *b)
{
	if (a->time != b->time)
		return ORDER(a->time, b->time);
	if (a->writer != b->writer)
		return ORDER(a->writer, b->writer);
	return ORDER(a->place, b->place);
}

static int content_order(const struct spread_stamp *a, const struct spread_stamp *b)
{
	if (a->is_secret != b->is_secret)
		return ORDER(a->is_secret, b->is_secret);
	if (a->type != b->type)
		return ORDER(a->type, b->type);
	if (a->is_list != b->is_list)
		return ORDER(a->is_list, b->is_list);
	if (a->n_data != b->n_data)
		return ORDER(a->n_data, b->n_data);
	if (!a->n_data)
		return 0;
	return memcmp(a->data, b->data, a->n_data);
}

bool stamp_has_same_value(const struct spread_stamp *a, const struct spread_stamp *b)
{
	return stamp_number(a) == stamp_number(b) && content_order(a, b) == 0;
}

/* The greater one wins. Two stamps are equal only if all their fields are. */
static int rank_order(const struct spread_stamp *a, const struct spread_stamp *b)
{
	int age = age_order(a, b);
	int number = ORDER(stamp_number(a), stamp_number(b));

	if (a->merge == MERGE_MAX && number)
		return number;
	if (age)
		return age;
	if (number)
		return number;
	return content_order(a, b);
}

int stamps_add(struct spread_row *row, const struct spread_stamp *stamps, size_t n,
	       struct cell_arena *arena)
{
	struct spread_stamp *all = cell_arena_calloc(arena, row->n_stamps + n, sizeof *all);
	size_t i = 0, j = 0, k = 0;

	if (!all)
		return -ENOMEM;
	while (i < row->n_stamps || j < n) {
		bool is_mine;
		int order;

		if (j == n)
			order = -1;
		else if (i == row->n_stamps)
			order = 1;
		else
			order = slot_order(&row->stamps[i], &stamps[j]);
		is_mine = order < 0 ||
			  (order == 0 && rank_order(&row->stamps[i], &stamps[j]) >= 0);
		all[k++] = is_mine ? row->stamps[i] : stamps[j];
		i += order <= 0;
		j += order >= 0;
	}
	row->stamps = all;
	row->n_stamps = k;
	return 0;
}

/* ---- deletes ---- */

static int marks_add(struct spread_row *row, const struct spread_mark *marks, size_t n,
		     struct cell_arena *arena)
{
	struct spread_mark *all = cell_arena_calloc(arena, row->n_marks + n, sizeof *all);
	size_t i = 0, j = 0, k = 0;

	if (!all)
		return -ENOMEM;
	while (i < row->n_marks || j < n) {
		bool is_mine;
		int order;

		if (j == n)
			order = -1;
		else if (i == row->n_marks)
			order = 1;
		else
			order = ORDER(row->marks[i].writer, marks[j].writer);
		is_mine = order < 0 || (order == 0 && row->marks[i].time >= marks[j].time);
		all[k++] = is_mine ? row->marks[i] : marks[j];
		i += order <= 0;
		j += order >= 0;
	}
	row->marks = all;
	row->n_marks = k;
	return 0;
}

static bool is_restored_after(const struct spread_row *row, uint64_t time)
{
	return row->n_stamps && row->stamps[0].column == STAMPS_RESTORED &&
	       row->stamps[0].time > time;
}

/*
 * Whether OTHER has a delete that ROW has not seen, that has not expired before its insert,
 * and that no restore has undone.
 */
static bool is_beaten(const struct spread_row *row, const struct spread_row *other)
{
	size_t i = 0;

	for (size_t j = 0; j < other->n_marks; j++) {
		const struct spread_mark *mark = &other->marks[j];

		while (i < row->n_marks && row->marks[i].writer < mark->writer)
			i++;
		if (i < row->n_marks && row->marks[i].writer == mark->writer &&
		    row->marks[i].time >= mark->time)
			continue;
		if (row->born < mark->time + STAMPS_MARK_US &&
		    !is_restored_after(row, mark->time))
			return true;
	}
	return false;
}

int stamps_delete(struct spread_row *row, struct spread_mark mark, struct cell_arena *arena)
{
	uint64_t now_us = mark.time;
	struct spread_mark *kept = cell_arena_calloc(arena, row->n_marks, sizeof *kept);
	size_t n = 0;

	if (!kept)
		return -ENOMEM;
	mark.time = later(now_us, stamps_latest(row) + 1);
	for (size_t i = 0; i < row->n_marks; i++)
		if (row->marks[i].time + STAMPS_MARK_US > now_us)
			kept[n++] = row->marks[i];
	row->marks = kept;
	row->n_marks = n;
	row->born = row->n_stamps = 0;
	return marks_add(row, &mark, 1, arena);
}

/* ---- rows ---- */

int stamps_merge(struct spread_row *row, const struct spread_row *other,
		 struct cell_arena *arena)
{
	if (is_beaten(row, other))
		row->born = row->n_stamps = 0;
	if (!is_beaten(other, row)) {
		row->born = later(row->born, other->born);
		if (stamps_add(row, other->stamps, other->n_stamps, arena) < 0)
			return -ENOMEM;
	}
	return marks_add(row, other->marks, other->n_marks, arena);
}

bool stamps_share_marks(const struct spread_row *a, const struct spread_row *b)
{
	bool is_equal = a->n_marks == b->n_marks;

	for (size_t i = 0; is_equal && i < a->n_marks; i++)
		is_equal = a->marks[i].writer == b->marks[i].writer &&
			   a->marks[i].time == b->marks[i].time;
	return is_equal;
}

bool stamps_equal(const struct spread_row *a, const struct spread_row *b)
{
	bool is_equal = a->born == b->born && a->n_stamps == b->n_stamps;

	for (size_t i = 0; is_equal && i < a->n_stamps; i++)
		is_equal = !slot_order(&a->stamps[i], &b->stamps[i]) &&
			   !rank_order(&a->stamps[i], &b->stamps[i]);
	return is_equal && stamps_share_marks(a, b);
}

bool stamps_are_in_order(const struct spread_row *row)
{
	bool is_good = row->writer && row->place && stamps_latest(row) < TIME_MAX;

	for (size_t i = 1; i < row->n_marks; i++)
		is_good &= row->marks[i - 1].writer < row->marks[i].writer;
	for (size_t i = 1; i < row->n_stamps; i++)
		is_good &= slot_order(&row->stamps[i - 1], &row->stamps[i]) < 0;
	return is_good;
}

int stamps_check(const struct spread_row *row, struct cell_error *err)
{
	if (!stamps_are_in_order(row) || (!row->born && (!row->n_marks || row->n_stamps)))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a row's stamps are damaged");
	return 0;
}
