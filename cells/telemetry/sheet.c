#include "sheet.h"

#include <cell/internal/array.h>
#include <cell/internal/latency.h>

/* Bytes of a series' name and labels. */
#define KEY_MAX 768
/* The first bound is 2^13 ns, or 8 us. Each further one is twice that, up to 2.1 s. */
#define FIRST_OCTAVE 13

struct row {
	const struct family *family;
	double value;
	uint64_t *buckets; /* NULL, unless it is a histogram */
	bool is_fresh;
	size_t len;
	char key[]; /* the name and the labels' values, each with a NUL */
};

/* Powers of two are edges of libcell's buckets, too. So no call lands in a wrong bucket. */
static double bound_of(unsigned bucket)
{
	return (double)(UINT64_C(1) << (FIRST_OCTAVE + bucket)) / 1e9;
}

uint64_t reading_of_latency(struct reading *reading, const uint64_t *counts, size_t n)
{
	uint64_t all = 0;

	for (size_t i = 0; i < n && i < LATENCY_BUCKETS; i++) {
		reading->buckets[i / 4 < FIRST_OCTAVE ? 0 : i / 4 - FIRST_OCTAVE + 1] +=
			counts[i];
		all += counts[i];
	}
	return all;
}
_Static_assert(LATENCY_BUCKETS / 4 - FIRST_OCTAVE == METRIC_BOUNDS,
	       "the last octave is +Inf");

double reading_guess_sum(const struct reading *reading)
{
	double sum = 0;

	for (unsigned i = 0; i < SHEET_BUCKETS; i++)
		sum += (double)reading->buckets[i] * bound_of(i) * .75;
	return sum;
}

/* ---- rows ---- */

static void row_free(struct row *row)
{
	if (row)
		free(row->buckets);
	free(row);
}

static struct row *row_new(const struct family *family, const char *key, size_t len)
{
	struct row *row = calloc(1, sizeof *row + len);

	if (!row)
		return NULL;
	row->family = family;
	row->len = len;
	memcpy(row->key, key, len);
	if (family->kind != TELEMETRY_KIND_HISTOGRAM ||
	    (row->buckets = calloc(SHEET_BUCKETS, sizeof *row->buckets)))
		return row;
	free(row);
	return NULL;
}

/* Keys of one family have the same number of NULs, so none is the beginning of another. */
static struct row *row_of_key(struct sheet *sheet, const struct family *family,
			      const char *key, size_t len)
{
	size_t low = 0, high = sheet->n;
	struct row *row;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int r;

		row = sheet->rows[middle];
		r = memcmp(row->key, key, len < row->len ? len : row->len);
		if (r == 0)
			return row;
		if (r < 0)
			low = middle + 1;
		else
			high = middle;
	}
	row = sheet->n < sheet->max && array_reserve(sheet->rows, sheet->room, sheet->n + 1)
		      ? row_new(family, key, len)
		      : NULL;
	if (!row) {
		sheet->no_room++;
		return NULL;
	}
	memmove(&sheet->rows[low + 1], &sheet->rows[low], (sheet->n++ - low) * sizeof row);
	return sheet->rows[low] = row;
}

static struct row *row_get(struct sheet *sheet, const struct family *family,
			   const char *const *labels)
{
	char key[KEY_MAX], *end = memccpy(key, family->name, 0, sizeof key);
	struct row *row;

	for (size_t i = 0; end && family->labels[i]; i++)
		end = memccpy(end, labels[i], 0, (size_t)(key + sizeof key - end));
	sheet->no_room += !end;
	row = end ? row_of_key(sheet, family, key, (size_t)(end - key)) : NULL;
	if (row)
		row->is_fresh = true;
	return row;
}

void sheet_clear(struct sheet *sheet)
{
	for (size_t i = 0; i < sheet->n; i++)
		row_free(sheet->rows[i]);
	free(sheet->rows);
	*sheet = (struct sheet){ .max = sheet->max };
}

void sheet_sweep(struct sheet *sheet)
{
	const bool is_crowded = sheet->n > sheet->max / 4 * 3;
	size_t n = 0;

	for (size_t i = 0; i < sheet->n; i++) {
		struct row *row = sheet->rows[i];

		if (is_crowded && !row->is_fresh) {
			row_free(row);
			continue;
		}
		row->is_fresh = false;
		sheet->rows[n++] = row;
	}
	sheet->n = n;
}

/* ---- values ---- */

void sheet_add(struct sheet *sheet, const struct family *family, const char *const *labels,
	       double value)
{
	struct row *row = row_get(sheet, family, labels);

	if (row)
		row->value += value;
}

void sheet_raise(struct sheet *sheet, const struct family *family, const char *const *labels,
		 double value)
{
	struct row *row = row_get(sheet, family, labels);

	if (row && value > row->value)
		row->value = value;
}

void sheet_merge(struct sheet *sheet, const struct sheet *other)
{
	for (size_t i = 0; i < other->n; i++) {
		const struct row *from = other->rows[i];
		struct row *row = row_of_key(sheet, from->family, from->key, from->len);

		if (row)
			row->value += from->value;
	}
}

void sheet_rise(struct sheet *total, struct sheet *last, const struct family *family,
		const char *const *labels, const struct reading *now)
{
	struct row *before = row_get(last, family, labels);
	struct row *sum = before ? row_get(total, family, labels) : NULL;

	total->no_room += !before;
	if (!sum)
		return;
	if (now->value > before->value) {
		sum->value += now->value - before->value;
		before->value = now->value;
	}
	for (size_t i = 0; sum->buckets && i < SHEET_BUCKETS; i++) {
		if (now->buckets[i] > before->buckets[i]) {
			sum->buckets[i] += now->buckets[i] - before->buckets[i];
			before->buckets[i] = now->buckets[i];
		}
	}
}

/* ---- export ---- */

static bool family_export(struct telemetry_family *out, const struct family *family,
			  struct cell_arena *arena)
{
	double *bounds;

	*out = (struct telemetry_family){ .name = family->name,
					  .help = family->help,
					  .kind = family->kind };
	if (family->kind != TELEMETRY_KIND_HISTOGRAM)
		return true;
	out->n_bounds = METRIC_BOUNDS;
	out->bounds = bounds = cell_arena_calloc(arena, METRIC_BOUNDS, sizeof *bounds);
	for (unsigned i = 0; bounds && i < METRIC_BOUNDS; i++)
		bounds[i] = bound_of(i);
	return bounds;
}

static bool row_export(struct telemetry_point *out, const struct row *row, const char *node,
		       struct cell_arena *arena)
{
	struct telemetry_label *labels =
		cell_arena_calloc(arena, FAMILY_LABELS_MAX + 1, sizeof *labels);
	const char *value = arena_copy(arena, row->key, row->len);

	if (!labels || !value)
		return false;
	*out = (struct telemetry_point){ .labels = labels, .value = row->value };
	labels[out->n_labels++] = (struct telemetry_label){ "node", node };
	for (const char *const *name = row->family->labels; *name; name++) {
		value += strlen(value) + 1;
		labels[out->n_labels++] = (struct telemetry_label){ *name, value };
	}
	if (!row->buckets)
		return true;
	for (size_t i = 0; i < SHEET_BUCKETS; i++)
		out->count += row->buckets[i];
	out->n_buckets = SHEET_BUCKETS;
	out->buckets = arena_copy(arena, row->buckets, SHEET_BUCKETS * sizeof *row->buckets);
	return out->buckets;
}

bool sheet_export(const struct sheet *sheet, struct cell_arena *arena,
		  struct telemetry_snapshot_report *report)
{
	struct telemetry_point *points =
		cell_arena_calloc(arena, sheet->n + 1, sizeof *points);
	struct telemetry_family *family = NULL;

	for (size_t i = 0; points && i < sheet->n; i++) {
		const struct row *row = sheet->rows[i];

		if (i == 0 || sheet->rows[i - 1]->family != row->family) {
			family =
				(void *)array_push(arena, report->metrics, report->n_metrics);
			if (!family || !family_export(family, row->family, arena))
				return false;
			family->points = &points[i];
		}
		family->n_points++;
		if (!row_export(&points[i], row, report->node, arena))
			return false;
	}
	return points;
}
