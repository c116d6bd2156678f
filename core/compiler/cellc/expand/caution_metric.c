/* Likely mistakes in telemetry::counter and ::histogram. caution.c says why they are here. */
#include "expand_internal.h"

#include <cell/internal/text.h>
#include <string.h>

/* "" if METRIC has none. No other argument is positional. */
static const char *name_of(const struct macro_attribute *metric)
{
	for (size_t i = 0; i < metric->n_values; i++) {
		const struct macro_value *value = &metric->values[i];

		if (!value->parent && (!*value->name || strcmp(value->name, "name") == 0))
			return value->text;
	}
	return "";
}

/* No other argument is a list. */
static bool is_label(const struct macro_value *value)
{
	return value->parent != 0;
}

static bool has_label(const struct macro_attribute *metric, const char *label)
{
	for (size_t i = 0; i < metric->n_values; i++)
		if (is_label(&metric->values[i]) &&
		    strcmp(metric->values[i].text, label) == 0)
			return true;
	return false;
}

static bool has_labels_of(const struct macro_attribute *metric,
			  const struct macro_attribute *other)
{
	for (size_t i = 0; i < other->n_values; i++)
		if (is_label(&other->values[i]) && !has_label(metric, other->values[i].text))
			return false;
	return true;
}

static bool is_same_series(const struct macro_attribute *a, const struct macro_attribute *b)
{
	return strcmp(a->ns, b->ns) == 0 && strcmp(a->name, b->name) == 0 &&
	       strcmp(name_of(a), name_of(b)) == 0 && has_labels_of(a, b) &&
	       has_labels_of(b, a);
}

static bool is_repeated(const struct macro_plan_request *request,
			const struct macro_attribute *metric)
{
	for (const struct macro_attribute *it = request->attributes; it < metric; it++)
		if (is_same_series(it, metric))
			return true;
	return false;
}

/* Such as {id} or {job.id}, which other attributes fill in. */
static bool has_any_placeholder(const char *text)
{
	static const char letters[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.0123456789";

	for (const char *at = strchr(text, '{'); at; at = strchr(at + 1, '{')) {
		size_t len = strspn(at + 1, letters);

		if (len && at[1 + len] == '}')
			return true;
	}
	return false;
}

void caution_metric(const struct work *w, const struct macro_plan_request *request,
		    const struct attribute *a, const struct macro_attribute *metric)
{
	const char *name = name_of(metric);

	if (starts_with(name, "cell_"))
		diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			 "%s::%s: names that begin with cell_ are for Cell's own metrics, so "
			 "Prometheus and OTLP may not get '%s'; choose another name",
			 a->ns, a->name, name);
	if (is_repeated(request, metric))
		diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
			 "%s::%s: the function has '%s' twice with the same labels, so each "
			 "call counts twice; remove one",
			 a->ns, a->name, name);
	for (size_t i = 0; i < metric->n_values; i++) {
		const struct macro_value *value = &metric->values[i];

		if (is_label(value) && has_any_placeholder(value->text))
			diag_say(w->diag, SEVERITY_CAUTION, &a->at, a->ns,
				 "%s::%s: labels have no placeholders, so all calls get the "
				 "label \"%s\" as it is written",
				 a->ns, a->name, value->text);
	}
}
