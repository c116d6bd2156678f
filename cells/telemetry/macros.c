/* telemetry::span, ::counter and ::histogram. All on one function share one wrapper. */
#include "macro_mutations.h"
#include "shared.h"
#include "telemetry.cell.h"
#include "telemetry.h"

#include <cell/internal/strbuf.h>
#include <errno.h>
#include <string.h>

#define LIST(items)  ",\n\t\t(const char *const[]){ " items " NULL }"
#define NAMES(macro) LIST("$" macro ".name$")
#define END          "cell_telemetry_end($CALL$, *$STATE$, $RESULT$" NAMES("span") "[0]"

struct span_arguments {
	const char *name;
	int64_t sample;
};

/*
 * The first attribute writes the wrapper for all, so each must look for `sample`. Without one
 * the wrapper stays as it was released. CELL_TELEMETRY_SAMPLE_WORD says what is stored.
 */
static void sample_apply(struct cell_macro_work *work, struct cell_wrapper *wrapper)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	const struct macro_attribute *span =
		cell_macro_find(request->attributes, request->n_attributes, "telemetry",
				"span");

	if (span && cell_macro_argument(work, span, "sample"))
		wrapper->before =
			"((*$STATE$)[9] = 1 + (const uint64_t[]){ $span.sample$ }[0],\n"
			"\t\tcell_telemetry_begin($CALL$, *$STATE$), 0)";
}

/* The labels of the attribute METRIC, as metrics.h has them. */
static const char *labels_of(struct cell_macro_work *work,
			     const struct macro_attribute *metric)
{
	struct strbuf labels = strbuf_new(cell_arena(cell_macro_call(work)));

	/* No other argument is a list. */
	for (size_t i = 0; i < metric->n_values; i++)
		if (metric->values[i].parent)
			strbuf_put(&labels, "\n%s", metric->values[i].text);
	return labels.failed ? NULL : labels.text ?: "";
}

/* The names and labels of all attributes MACRO, as the items of a list in a template. */
static const char *names_of(struct cell_macro_work *work, const char *macro, bool *has_labels)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	struct strbuf out = strbuf_new(cell_arena(cell_macro_call(work)));

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *metric = &request->attributes[i];
		const char *labels, *text;

		if (strcmp(metric->ns, "telemetry") != 0 || strcmp(metric->name, macro) != 0)
			continue;
		labels = labels_of(work, metric);
		text = labels ? cell_macro_printf(work, "%s%s",
						  cell_macro_text(work, metric, "name", ""),
						  labels)
			      : NULL;
		if (!text)
			return NULL;
		*has_labels |= *labels != '\0';
		strbuf_put(&out, "\"");
		for (; *text; text++)
			strbuf_put(&out,
				   *text < ' ' || *text > '~' || strchr("\"\\$?", *text)
					   ? "\\%03o"
					   : "%c",
				   (unsigned char)*text);
		strbuf_put(&out, "\",");
	}
	return out.failed ? NULL : out.text ?: "";
}

/* As with `sample`: without labels the wrapper stays as it was released. */
static int labels_apply(struct cell_macro_work *work, struct cell_wrapper *wrapper)
{
	bool has_labels = false;
	const char *counters = names_of(work, "counter", &has_labels);
	const char *histograms = names_of(work, "histogram", &has_labels);

	if (!counters || !histograms)
		return -ENOMEM;
	if (has_labels)
		wrapper->after = cell_macro_printf(work, END LIST("%s") LIST("%s") ")",
						   counters, histograms);
	return wrapper->after ? 0 : -ENOMEM;
}

static int labels_check(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *labels = labels_of(work, mine);
	const char *mistake = labels ? metric_labels_mistake(labels) : NULL;

	for (size_t i = 0; i < mine->n_values; i++)
		if (mine->values[i].parent && strchr(mine->values[i].text, '\n'))
			mistake = "a label has only one line";
	return mistake ? cell_macro_refuse(work, mine,
					   cell_macro_argument(work, mine, "labels"), "%s",
					   mistake)
		       : 0;
}

static int span_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      void *arguments, struct cell_wrapper *wrapper)
{
	struct span_arguments *span = arguments;

	span->name = cell_macro_text(work, mine, "name", cell_macro_declaration(work)->name);
	sample_apply(work, wrapper);
	return labels_apply(work, wrapper);
}

static int metric_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			void *arguments, struct cell_wrapper *wrapper)
{
	struct telemetry_metric *metric = arguments;

	sample_apply(work, wrapper);
	metric->kind = strcmp(mine->name, "counter") == 0 ? TELEMETRY_KIND_COUNTER
							  : TELEMETRY_KIND_HISTOGRAM;
	if (metric_name_is_valid(metric->name))
		return labels_check(work, mine) ?: labels_apply(work, wrapper);
	return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "name"),
				 "'%s' is not a valid metric name: a letter, then letters, "
				 "digits, _ and :, at most %d",
				 metric->name, METRIC_NAME_MAX);
}

static int provision(struct cell_macro_work *work, const struct macro_declared *declared,
		     bool only_check)
{
	struct telemetry *telemetry = cell_macro_self(work);
	struct metrics *metrics = telemetry->metrics;
	struct cell_error error = { .code = 0 };
	struct telemetry_metric it = { 0 };
	int err = telemetry_metric_type.decode(&it, declared->body, declared->n_body, 0,
					       cell_arena(cell_macro_call(work)), &error);
	enum metric_kind kind =
		it.kind == TELEMETRY_KIND_HISTOGRAM ? METRIC_HISTOGRAM : METRIC_COUNTER;

	/* After a restart, only the records of programs tell which kind a metric has. */
	shared_read(telemetry->shared);
	if (!err)
		err = only_check ? metrics_may_declare(metrics, it.name, kind, &error)
				 : metrics_declare(metrics, it.name, kind, it.help, &error);
	if (err != CELL_ALREADY_EXISTS)
		return err ? cell_provision_refuse(work, declared, err, "%s", error.text) : 0;
	(void)cell_provision_refuse(work, declared, CELL_FAILED_PRECONDITION, "%s",
				    error.text);
	cell_macro_note(work,
			"a metric has one kind in all programs: choose another name, or "
			"stop those that use it and restart telemetry");
	return CELL_FAILED_PRECONDITION;
}

static const struct cell_kit_argument span[] = {
	{ "name", CELL_KIT_TEXT, CELL_KIT_INTO(struct span_arguments, name),
	  .is_positional = true,
	  .doc = "what the span is called; the function's name if left out" },
	{ "sample", CELL_KIT_SHARE, CELL_KIT_INTO(struct span_arguments, sample),
	  .doc = "the share of calls without a trace that start one: 0.1; all if left out" },
	{ 0 },
};

static const struct cell_kit_argument metric[] = {
	{ "name", CELL_KIT_TEXT, CELL_KIT_INTO(struct telemetry_metric, name),
	  .is_positional = true, .is_required = true,
	  .doc = "of the metric: \"deposits_total\"" },
	{ "help", CELL_KIT_TEXT, CELL_KIT_INTO(struct telemetry_metric, help),
	  .max = METRIC_HELP_MAX, .doc = "what it counts, for people: at most 160 bytes" },
	{ "labels", CELL_KIT_TEXTS, .max = METRIC_LABELS_MAX,
	  .doc = "of its series, at most 8: [\"tier:premium\"]" },
	{ 0 },
};

#define WRAPPER                                                                              \
	.wrapper = { CELL_ORDER_TRACE, .is_shared = true,                                    \
		     .state = "__typeof__(uint64_t[10])",                                    \
		     .before = "(cell_telemetry_begin($CALL$, *$STATE$), 0)",                \
		     .after = END NAMES("counter") NAMES("histogram") ")" }
#define METRIC                                                                               \
	.arguments = metric, .is_repeatable = true, .check = metric_check,                   \
	.declares = &telemetry_metric_type, .resource = "metric", WRAPPER

static const struct cell_kit_macro macros[] = {
	{ "span",
	  "Records each call of the function as a span of its caller's trace.\n"
	  "Calls to other cells from within are its children. `cell trace` shows them.",
	  .arguments = span, .check = span_check, WRAPPER },
	{ "counter", "Counts the function's calls. Failed calls are counted separately.",
	  METRIC },
	{ "histogram",
	  "Measures the function's time in seconds. Failed calls are measured separately.",
	  METRIC },
	{ "mutations", "Counts the committed writes of the table, by their kind.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_ASM), .plan = mutations_plan,
	  .expand = mutations_expand },
	{ 0 },
};

const struct cell_kit telemetry_kit = {
	.ns = "telemetry",
	.macros = macros,
	/* As in client/telemetry.h, which sources need not include. */
	.prototypes =
		"void cell_telemetry_begin(struct cell_call *, uint64_t *);\n"
		"int cell_telemetry_end(struct cell_call *, const uint64_t *, int, const char *,\n"
		"\t\tconst char *const *, const char *const *);\n",
	.link = "-lcell-telemetry",
	.calls = "telemetry",
	.provider.provision = provision,
};
