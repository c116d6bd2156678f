#include "versions.h"

#include <errno.h>
#include <stdlib.h>

/* The stamp of column 0 that has the writer of LIKE, and MERGE; of a head, its time too. */
static const struct spread_stamp *find(const struct spread_row *row,
				       const struct spread_stamp *like, uint32_t merge)
{
	for (size_t i = 0; i < row->n_stamps && row->stamps[i].column == 0; i++) {
		const struct spread_stamp *stamp = &row->stamps[i];

		if (stamp->merge == merge && stamp->writer == like->writer &&
		    (merge == VERSIONS_VECTOR || stamp->time == like->time))
			return stamp;
	}
	return NULL;
}

static bool covers(const struct spread_row *row, const struct spread_stamp *stamp)
{
	const struct spread_stamp *entry = find(row, stamp, VERSIONS_VECTOR);

	return entry && entry->time >= stamp->time;
}

/* The time of the newest version; 0 if there is none. */
static uint64_t birth_of(const struct spread_row *row)
{
	uint64_t time = 0;

	for (size_t i = 0; i < row->n_stamps && version_is_head(&row->stamps[i]); i++)
		if (row->stamps[i].time > time)
			time = row->stamps[i].time;
	return time;
}

int versions_check(const struct spread_row *row, struct cell_error *err)
{
	bool is_good = stamps_are_in_order(row) && row->n_stamps && !row->n_marks &&
		       row->born == birth_of(row);

	for (size_t i = 0; is_good && i < row->n_stamps; i++) {
		const struct spread_stamp *stamp = &row->stamps[i];

		if (stamp->merge == MERGE_VERSIONS)
			is_good = stamp->time && covers(row, stamp) &&
				  find(row, stamp, MERGE_VERSIONS);
		else
			is_good = stamp->merge == VERSIONS_VECTOR && stamp->column == 0;
	}
	if (!is_good)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a row's versions are damaged");
	return 0;
}

static int age_order(const void *a, const void *b)
{
	const struct spread_stamp *x = a, *y = b;

	if (x->time != y->time)
		return (x->time > y->time) - (x->time < y->time);
	return (x->writer > y->writer) - (x->writer < y->writer);
}

int versions_list(const struct spread_row *row, struct cell_arena *arena,
		  struct spread_stamp **ret, size_t *ret_n)
{
	struct spread_stamp *heads;
	size_t n = 0;

	while (n < row->n_stamps && version_is_head(&row->stamps[n]))
		n++;
	heads = cell_arena_calloc(arena, n, sizeof *heads);
	if (!heads)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		heads[i] = row->stamps[i];
	qsort(heads, n, sizeof *heads, age_order);
	*ret = heads;
	*ret_n = n;
	return 0;
}

/* ---- changes ---- */

int versions_remove(struct spread_row *row, const struct spread_stamp *head,
		    struct cell_arena *arena)
{
	struct spread_stamp *kept = cell_arena_calloc(arena, row->n_stamps, sizeof *kept);
	size_t n = 0;

	if (!kept)
		return -ENOMEM;
	for (size_t i = 0; i < row->n_stamps; i++)
		if (!version_has(head, &row->stamps[i]))
			kept[n++] = row->stamps[i];
	row->stamps = kept;
	row->n_stamps = n;
	row->born = birth_of(row);
	return 0;
}

/* Remove the versions that OTHER has had, and has no more. */
static int replaced_remove(struct spread_row *row, const struct spread_row *other,
			   struct cell_arena *arena)
{
	const struct spread_row was = *row;
	int r = 0;

	for (size_t i = 0; r == 0 && i < was.n_stamps && version_is_head(&was.stamps[i]); i++)
		if (covers(other, &was.stamps[i]) &&
		    !find(other, &was.stamps[i], MERGE_VERSIONS))
			r = versions_remove(row, &was.stamps[i], arena);
	return r;
}

int versions_merge(struct spread_row *row, const struct spread_row *other,
		   struct cell_arena *arena)
{
	struct spread_row theirs = *other;

	if (replaced_remove(&theirs, row, arena) < 0 ||
	    replaced_remove(row, other, arena) < 0 ||
	    stamps_add(row, theirs.stamps, theirs.n_stamps, arena) < 0)
		return -ENOMEM;
	row->born = birth_of(row);
	return 0;
}

int versions_advance(struct spread_row *row, const struct spread_stamp *dot,
		     struct cell_arena *arena)
{
	const struct spread_stamp entry = { .merge = VERSIONS_VECTOR,
					    .writer = dot->writer,
					    .time = dot->time,
					    .place = dot->place };

	return stamps_add(row, &entry, 1, arena);
}

int versions_add(struct spread_row *row, const struct spread_stamp *dot,
		 const struct spread_row *columns, struct cell_arena *arena)
{
	const size_t n = 1 + columns->n_stamps;
	struct spread_stamp *stamps = cell_arena_calloc(arena, n, sizeof *stamps);

	if (!stamps)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		stamps[i] = i ? columns->stamps[i - 1] : *dot;
		stamps[i].merge = MERGE_VERSIONS;
		stamps[i].writer = dot->writer;
		stamps[i].time = dot->time;
		stamps[i].place = dot->place;
	}
	if (stamps_add(row, stamps, n, arena) < 0)
		return -ENOMEM;
	row->born = birth_of(row);
	return versions_advance(row, dot, arena);
}

int versions_columns(const struct spread_row *row, const struct spread_stamp *head,
		     struct cell_arena *arena, struct spread_row *ret)
{
	struct spread_stamp *stamps = cell_arena_calloc(arena, row->n_stamps, sizeof *stamps);
	size_t n = 0;

	if (!stamps)
		return -ENOMEM;
	for (size_t i = 0; i < row->n_stamps; i++)
		if (row->stamps[i].column && version_has(head, &row->stamps[i])) {
			stamps[n] = row->stamps[i];
			stamps[n++].merge = MERGE_NEWEST;
		}
	*ret = (struct spread_row){ .born = head->time, .stamps = stamps, .n_stamps = n };
	return 0;
}
