#include "metrics.h"

#include <cell/internal/text.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const double metric_bounds[METRIC_BOUNDS] = {
	0.00001, 0.000025, 0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01,
	0.025,	 0.05,	   0.1,	    0.25,   0.5,     1,	     2.5,   5,	    10,
};

struct metrics {
	struct metric *metrics; /* METRICS_MAX; sorted would move what series point to */
	size_t n_metrics;
	const struct series **sorted; /* by name, cell, labels, failed */
	size_t n_series;
	struct metrics_counts counts;
};

struct metrics *metrics_new(void)
{
	struct metrics *metrics = calloc(1, sizeof *metrics);

	if (!metrics)
		return NULL;
	metrics->metrics = calloc(METRICS_MAX, sizeof *metrics->metrics);
	metrics->sorted = calloc(SERIES_MAX, sizeof(*metrics->sorted));
	if (metrics->metrics && metrics->sorted)
		return metrics;
	metrics_free(metrics);
	return NULL;
}

void metrics_free(struct metrics *metrics)
{
	if (!metrics)
		return;
	for (size_t i = 0; i < metrics->n_series; i++)
		free((struct series *)metrics->sorted[i]);
	free(metrics->sorted);
	free(metrics->metrics);
	free(metrics);
}

bool metric_name_is_valid(const char *name)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_:";
	static const char all[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_:0123456789";
	size_t len = strlen(name);

	return len && len <= METRIC_NAME_MAX && strchr(letters, *name) && strspn(name, all) == len;
}

/* LABEL has LEN bytes, and further labels may follow it. */
static const char *label_mistake(const char *label, size_t len)
{
	static const char *const taken[] = { "cell:", "node:",     "outcome:", "le:",
					     "job:",  "instance:", "__" };
	const size_t name_len =
		strspn(label,
		       "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789");

	if (!name_len || (*label >= '0' && *label <= '9') || label[name_len] != ':' ||
	    name_len + 1 == len || len > METRIC_LABEL_MAX)
		return "a label is \"name:value\", of at most 128 bytes; its name is a letter, then letters, digits and _";
	for (size_t i = 0; i < sizeof taken / sizeof *taken; i++)
		if (starts_with(label, taken[i]))
			return "the labels cell, node, outcome, le, job and instance are taken, and so is a name that begins with __";
	for (const char *other = label + len; other && *other;
	     other = strchr(other + 1, '\n'))
		if (strncmp(other + 1, label, name_len + 1) == 0)
			return "two labels have the same name";
	return NULL;
}

const char *metric_labels_mistake(const char *labels)
{
	const char *mistake = NULL;

	for (size_t n = 0, len; !mistake && *labels; n++, labels += len) {
		len = strcspn(++labels, "\n");
		mistake = n == METRIC_LABELS_MAX ? "a metric has at most 8 labels"
						 : label_mistake(labels, len);
	}
	return mistake;
}

static struct metric *metric_find(const struct metrics *metrics, const char *name)
{
	for (size_t i = 0; i < metrics->n_metrics; i++)
		if (strcmp(metrics->metrics[i].name, name) == 0)
			return &metrics->metrics[i];
	return NULL;
}

static const char *kind_name(enum metric_kind kind)
{
	return kind == METRIC_COUNTER ? "counter" : "histogram";
}

int metrics_may_declare(const struct metrics *metrics, const char *name, enum metric_kind kind,
			struct cell_error *err)
{
	const struct metric *known;

	if (!metric_name_is_valid(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.40s' is not a valid metric name: a letter, then "
				 "letters, digits, _ and :, at most %d",
				 name, METRIC_NAME_MAX);
	known = metric_find(metrics, name);
	if (known && known->kind != kind)
		return cell_fail(err, CELL_ALREADY_EXISTS, "metric '%s' is a %s", name,
				 kind_name(known->kind));
	if (!known && metrics->n_metrics == METRICS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "there are %d metrics already",
				 METRICS_MAX);
	return 0;
}

int metrics_declare(struct metrics *metrics, const char *name, enum metric_kind kind,
		    const char *help, struct cell_error *err)
{
	struct metric *metric;
	int r = metrics_may_declare(metrics, name, kind, err);

	if (r)
		return r;
	metric = metric_find(metrics, name);
	if (!metric) {
		metric = &metrics->metrics[metrics->n_metrics++];
		metric->kind = kind;
		(void)snprintf(metric->name, sizeof metric->name, "%s", name);
	}
	if (*help)
		(void)snprintf(metric->help, sizeof metric->help, "%s", help);
	return 0;
}

/* ---- series ---------------------------------------------------------------------------- */

struct series_key {
	const struct metric *metric;
	const char *cell, *labels;
	bool failed;
};

static int series_compare(const struct series *a, const struct series_key *key)
{
	int r = strcmp(a->metric->name, key->metric->name);

	r = r ? r : strcmp(a->cell, key->cell);
	r = r ? r : strcmp(a->labels, key->labels);
	return r ? r : (int)a->failed - (int)key->failed;
}

/* The place of the series among the sorted ones, or where it would go. */
static size_t series_place(const struct metrics *metrics, const struct series_key *key,
			   bool *ret_is_there)
{
	size_t low = 0, high = metrics->n_series;

	*ret_is_there = false;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int r = series_compare(metrics->sorted[middle], key);

		if (r == 0) {
			*ret_is_there = true;
			return middle;
		}
		if (r < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct series *series_get(struct metrics *metrics, const struct series_key *key)
{
	const size_t labels_size = strlen(key->labels) + 1;
	bool is_there;
	size_t place = series_place(metrics, key, &is_there);
	struct series *series;

	if (is_there)
		return (struct series *)metrics->sorted[place];
	series = metrics->n_series < SERIES_MAX ? calloc(1, sizeof *series + labels_size)
						: NULL;
	if (!series)
		return NULL;
	series->metric = key->metric;
	series->failed = key->failed;
	memcpy(series->labels, key->labels, labels_size);
	(void)snprintf(series->cell, sizeof series->cell, "%s", key->cell);
	memmove(&metrics->sorted[place + 1], &metrics->sorted[place],
		(metrics->n_series - place) * sizeof(*metrics->sorted));
	metrics->sorted[place] = series;
	metrics->n_series++;
	return series;
}

static size_t bucket_of(double value)
{
	size_t i = 0;

	while (i < METRIC_BOUNDS && value > metric_bounds[i])
		i++;
	return i;
}

/* Prometheus takes the same labels in any order for one series. LABELS are valid. */
static void labels_sort(char *out, const char *labels)
{
	*out = '\0';
	for (size_t len; *labels; labels += len) {
		char *at = out;

		len = 1 + strcspn(labels + 1, "\n");
		while (*at && strncmp(at, labels, len) < 0)
			at += 1 + strcspn(at + 1, "\n");
		memmove(at + len, at, strlen(at) + 1);
		memcpy(at, labels, len);
	}
}

void metrics_take(struct metrics *metrics, const char *cell, const char *name,
		  enum metric_kind kind, double value, bool failed)
{
	const struct metric_samples one = { .name = name,
					    .kind = kind,
					    .failed = failed,
					    .bucket = bucket_of(value),
					    .count = 1,
					    .sum = value };

	metrics_add(metrics, cell, &one);
}

void metrics_add(struct metrics *metrics, const char *cell,
		 const struct metric_samples *samples)
{
	const char *name = samples->name;
	const size_t len = strcspn(name, "\n");
	char labels[METRIC_LABELS_MAX * (1 + METRIC_LABEL_MAX) + 1];
	struct series_key key = { .cell = cell, .labels = labels, .failed = samples->failed };
	char bare[METRIC_NAME_MAX + 1] = "";
	struct series *series;
	int r;

	/* An empty name is refused. */
	if (len < sizeof bare && !metric_labels_mistake(name + len))
		memcpy(bare, name, len);
	r = metrics_declare(metrics, bare, samples->kind, "", NULL);

	/* A counter never falls: what would make it fall is somebody's mistake. */
	if ((r && r != CELL_RESOURCE_EXHAUSTED) || !isfinite(samples->sum) ||
	    samples->sum < 0 || strlen(cell) > METRIC_CELL_MAX) {
		metrics->counts.refused += samples->count;
		return;
	}
	labels_sort(labels, name + len);
	key.metric = metric_find(metrics, bare);
	series = r ? NULL : series_get(metrics, &key);
	if (!series) {
		metrics->counts.no_room += samples->count;
		return;
	}
	metrics->counts.samples += samples->count;
	series->sum += samples->sum;
	series->count += samples->count;
	if (samples->kind == METRIC_HISTOGRAM)
		series->buckets[samples->bucket] += samples->count;
}

size_t metrics_series(struct metrics *metrics, const struct series *const **ret)
{
	*ret = metrics->sorted;
	return metrics->n_series;
}

size_t metrics_known(const struct metrics *metrics, const struct metric **ret)
{
	*ret = metrics->metrics;
	return metrics->n_metrics;
}

const struct metrics_counts *metrics_counts(const struct metrics *metrics)
{
	return &metrics->counts;
}
