#include "exposition.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/strbuf.h>
#include <inttypes.h>

/* ---- the metrics of attributes ---- */

static bool point_of_series(struct telemetry_point *point, const struct series *series,
			    struct cell_arena *arena)
{
	char *rest = cell_arena_strdup(arena, series->labels + (*series->labels != '\0'));
	struct telemetry_label labels[2 + METRIC_LABELS_MAX] = {
		{ "cell", cell_arena_strdup(arena, series->cell) },
		{ "outcome", series->failed ? "error" : "ok" },
	};

	if (!rest)
		return false;
	for (point->n_labels = 2; rest && *rest; point->n_labels++) {
		labels[point->n_labels].name = strsep(&rest, ":");
		labels[point->n_labels].value = strsep(&rest, "\n");
	}
	point->labels = arena_copy(arena, labels, point->n_labels * sizeof *labels);
	point->value = series->sum;
	if (series->metric->kind == METRIC_HISTOGRAM) {
		point->count = series->count;
		point->n_buckets = METRIC_BOUNDS + 1;
		point->buckets = arena_copy(arena, series->buckets, sizeof series->buckets);
	}
	return labels[0].value && point->labels && (point->buckets || !point->n_buckets);
}

static bool family_uses(const struct telemetry_family *family, const char *name)
{
	const size_t len = strlen(family->name);

	if (strncmp(name, family->name, len) != 0)
		return false;
	name += len;
	return !*name || (family->kind == TELEMETRY_KIND_HISTOGRAM &&
			  (strcmp(name, "_count") == 0 || strcmp(name, "_sum") == 0 ||
			   strcmp(name, "_bucket") == 0));
}

/* Whether REPORT uses the name already. Series are sorted, so "a" is there before "a_sum". */
static bool clashes(const struct telemetry_snapshot_report *report, struct metric *metric)
{
	for (size_t i = 0; i < report->n_metrics; i++) {
		if (!family_uses(&report->metrics[i], metric->name))
			continue;
		if (!metric->is_clash_logged)
			cell_log(CELL_LOG_WARN, "metrics", "metric_left_out",
				 "name=%s reason=\"the metric %s uses that name\"",
				 metric->name, report->metrics[i].name);
		metric->is_clash_logged = true;
		return true;
	}
	return false;
}

bool exposition_add_metrics(struct telemetry_snapshot_report *report, struct metrics *metrics,
			    struct cell_arena *arena)
{
	const struct series *const *all;
	const size_t n = metrics_series(metrics, &all);
	struct telemetry_point *points = cell_arena_calloc(arena, n + 1, sizeof *points);
	struct telemetry_family *family = NULL;

	for (size_t i = 0; points && i < n; i++) {
		const struct metric *metric = all[i]->metric;
		const bool is_histogram = metric->kind == METRIC_HISTOGRAM;

		if (!family || family->name != metric->name) {
			if (clashes(report, (struct metric *)metric))
				continue;
			family =
				(void *)array_push(arena, report->metrics, report->n_metrics);
			if (!family)
				return false;
			*family = (struct telemetry_family){
				.name = metric->name,
				.help = metric->help,
				.kind = is_histogram ? TELEMETRY_KIND_HISTOGRAM
						     : TELEMETRY_KIND_COUNTER,
				.n_bounds = is_histogram ? METRIC_BOUNDS : 0,
				.bounds = metric_bounds,
				.points = &points[i],
			};
		}
		family->n_points++;
		if (!point_of_series(&points[i], all[i], arena))
			return false;
	}
	return points;
}

/* ---- text ---- */

const char *exposition_kind(enum telemetry_kind kind)
{
	return kind == TELEMETRY_KIND_HISTOGRAM ? "histogram"
	       : kind == TELEMETRY_KIND_GAUGE   ? "gauge"
						: "counter";
}

/* Escape the characters of SPECIAL: backslash and newline in HELP, the quote too in labels.
 */
static void put_escaped(struct strbuf *out, const char *text, const char *special)
{
	for (;; text++) {
		size_t len = strcspn(text, special);

		strbuf_add(out, text, len);
		text += len;
		if (!*text)
			return;
		strbuf_put(out, "\\%c", *text == '\n' ? 'n' : *text);
	}
}

/* The name, and the labels without the closing brace. Every series has a label. */
static void put_series(struct strbuf *out, const char *name, const char *suffix,
		       const struct telemetry_point *point)
{
	strbuf_put(out, "%s%s{", name, suffix);
	for (size_t i = 0; i < point->n_labels; i++) {
		strbuf_put(out, "%s%s=\"", i ? "," : "", point->labels[i].name);
		put_escaped(out, point->labels[i].value, "\\\n\"");
		strbuf_add(out, "\"", 1);
	}
}

static void put_histogram(struct strbuf *out, const struct telemetry_family *family,
			  const struct telemetry_point *point)
{
	uint64_t below = 0;

	for (size_t i = 0; i < point->n_buckets; i++) {
		below += point->buckets[i];
		put_series(out, family->name, "_bucket", point);
		if (i < family->n_bounds)
			strbuf_put(out, ",le=\"%.10g\"} %" PRIu64 "\n", family->bounds[i],
				   below);
		else
			strbuf_put(out, ",le=\"+Inf\"} %" PRIu64 "\n", below);
	}
	put_series(out, family->name, "_sum", point);
	strbuf_put(out, "} %.16g\n", point->value);
	put_series(out, family->name, "_count", point);
	strbuf_put(out, "} %" PRIu64 "\n", point->count);
}

const char *exposition_text(const struct telemetry_snapshot_report *report,
			    struct cell_arena *arena)
{
	struct strbuf out = strbuf_new(arena);

	for (size_t i = 0; i < report->n_metrics; i++) {
		const struct telemetry_family *family = &report->metrics[i];

		if (*family->help) {
			strbuf_put(&out, "# HELP %s ", family->name);
			put_escaped(&out, family->help, "\\\n");
			strbuf_add(&out, "\n", 1);
		}
		strbuf_put(&out, "# TYPE %s %s\n", family->name,
			   exposition_kind(family->kind));
		for (size_t k = 0; k < family->n_points; k++) {
			if (family->kind == TELEMETRY_KIND_HISTOGRAM) {
				put_histogram(&out, family, &family->points[k]);
				continue;
			}
			put_series(&out, family->name, "", &family->points[k]);
			strbuf_put(&out, "} %.16g\n", family->points[k].value);
		}
	}
	return strbuf_text(&out);
}
