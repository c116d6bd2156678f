#include "expand_internal.h"

#include "missing.h"
#include "references.h"
#include "session.h"

#include <cell/internal/numbers.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const char *ns_of(const struct attribute *a)
{
	return a ? a->ns : NULL;
}

/* The place of D: from conflict_place(), or a position inside an argument. */
static struct place place_of(const struct work *w, const struct item *item,
			     const struct macro_diagnostic *d)
{
	const struct attribute *a = conflict_attribute(&item->prepared, d->attribute);

	if (d->offset && !*d->member && a && d->value > 0 && d->value <= a->n_values &&
	    a->value_sources[d->value - 1].n > 0)
		return arguments_place(&a->value_sources[d->value - 1], &w->unit->scan.lines,
				       d->offset - 1, w->arena);
	return *conflict_place(&item->prepared, d->attribute, d->value, d->member);
}

/* If D points at a word of a query that is a table of another file, name that file. */
static void table_suggest(const struct work *w, const struct attribute *a,
			  const struct macro_diagnostic *d)
{
	const char **own = must_new(w->arena, const char *, w->n_items);
	const char *text, *name, *file;
	int len = 0;

	if ((strcmp(a->name, "query") != 0 && strcmp(a->name, "exec") != 0) || !d->offset ||
	    !d->value || d->value > a->n_values)
		return;
	text = a->values[d->value - 1].text;
	text += strnlen(text, d->offset - 1);
	while (isalnum((unsigned char)text[len]) || text[len] == '_')
		len++;
	name = must_printf(w->arena, "%.*s", len, text);
	for (size_t i = 0; i < w->n_items; i++)
		own[i] = w->items[i].prepared.file;
	file = references_source(w->project->root, a->ns, name, own, w->n_items, w->arena);
	if (file)
		diag_say(w->diag, SEVERITY_NOTE, NULL, a->ns,
			 "table %s is declared in %s, which this file does not include", name,
			 file);
}

static void say(const struct work *w, const struct item *item,
		const struct macro_diagnostic *d, enum severity severity)
{
	const struct attribute *a = conflict_attribute(&item->prepared, d->attribute);
	const struct place at = place_of(w, item, d), *place = &at;
	const char *ns = *d->ns ? d->ns : ns_of(a);

	/*
	 * A message about the declaration itself, such as a handler's signature, needs no
	 * prefix.
	 */
	if (!a)
		diag_say(w->diag, severity, place, ns, "%s", d->text);
	else if (ns && strcmp(a->ns, ns) == 0)
		diag_say(w->diag, severity, place, ns, "%s::%s: %s", a->ns, a->name, d->text);
	else
		diag_say(w->diag, severity, place, ns, "%s%s%s", ns ? ns : "", ns ? ": " : "",
			 d->text);
	for (size_t i = 0; i < d->n_notes; i++)
		diag_say(w->diag, SEVERITY_NOTE, NULL, ns, "%s", d->notes[i]);
	if (a && severity == SEVERITY_ERROR)
		table_suggest(w, a, d);
}

bool report_errors(const struct work *w, const struct item *item,
		   const struct macro_diagnostic *list, size_t n)
{
	bool found = false;

	for (size_t i = 0; i < n; i++)
		if (list[i].severity == MACRO_DIAGNOSTIC_SEVERITY_ERROR) {
			say(w, item, &list[i], SEVERITY_ERROR);
			found = true;
		}
	return found;
}

static bool is_pair(const struct macro_member *pair, const char *prefix,
		    const struct macro_member *of)
{
	size_t len = strlen(prefix);

	return strncmp(pair->name, prefix, len) == 0 &&
	       strcmp(pair->name + len, of->name) == 0;
}

/* The member whose has_x or n_x is member I of TYPE; NULL if there is none. */
static const struct macro_member *pair_owner(const struct macro_type *type, size_t i)
{
	const struct macro_member *at = &type->members[i];
	size_t left = type->n_members - i - 1;

	if (left >= 1 && (is_pair(at, "n_", at + 1) || is_pair(at, "has_", at + 1)))
		return at + 1;
	return left >= 2 && is_pair(at, "has_", at + 2) && is_pair(at + 1, "n_", at + 2)
		       ? at + 2
		       : NULL;
}

/* No error: such sources have built, and their wire format must stay. */
static void warn_of_pair(const struct work *w, const struct item *item,
			 const struct macro_member *pair, const struct macro_member *of)
{
	for (size_t i = 0; of && i < pair->n_attributes; i++) {
		const struct attribute *a =
			conflict_attribute(&item->prepared, pair->attributes[i].id);

		/* A former name counts at either place. */
		if (!a || strcmp(a->name, "renamed") == 0)
			continue;
		diag_say(
			w->diag, SEVERITY_WARNING, &a->at, a->ns,
			"%s::%s stands on '%s' and does not apply to '%s': put it after '%s;'%s",
			a->ns, a->name, pair->name, of->name, of[-1].name,
			strcmp(a->name, "field") == 0
				? ", or remove it to keep the field's present number"
				: "");
	}
}

void report_warnings(const struct work *w, const struct item *item)
{
	const struct macro_plan *plan = &item->answer.plan;
	const struct macro_generated_code *code = &item->answer.code;
	const struct macro_type *types = item->prepared.request.types;

	for (size_t i = 0; i < item->prepared.request.n_types; i++)
		for (size_t k = 0; k < types[i].n_members; k++)
			warn_of_pair(w, item, &types[i].members[k], pair_owner(&types[i], k));
	caution_report(w, item);
	for (size_t i = 0; i < plan->n_diagnostics; i++)
		say(w, item, &plan->diagnostics[i],
		    (enum severity)plan->diagnostics[i].severity);
	for (size_t i = 0; i < code->n_diagnostics; i++)
		say(w, item, &code->diagnostics[i],
		    (enum severity)code->diagnostics[i].severity);
}

void report_refusal(struct work *w, const struct item *item, const char *text)
{
	const struct attribute *a =
		conflict_attribute(&item->prepared, item->prepared.request.attributes[0].id);

	w->err = -EINVAL;
	diag_say(w->diag, SEVERITY_ERROR, a ? &a->at : &item->prepared.declaration->at,
		 ns_of(a), "%s::%s: %s", a ? a->ns : "cell", a ? a->name : "", text);
}

void report_unreachable(struct work *w, const struct item *item, const struct attribute *a)
{
	const struct provider *provider = providers_find(&w->providers, a->ns);
	const struct missing missing = { .providers = &w->providers,
					 .project = w->project,
					 .attribute = a,
					 .arena = w->arena,
					 .diag = w->diag };

	w->err = -EINVAL;
	if (w->project->offline) {
		if (item->use && !item->prepared.kept_from.file)
			diag_say(w->diag, SEVERITY_ERROR, &a->at, a->ns,
				 "%s::%s: .cell/generated lacks its code, or was edited",
				 a->ns, a->name);
		else
			diag_say(
				w->diag, SEVERITY_ERROR, &a->at, a->ns,
				"%s::%s: .cell has no answer from cell '%s' %s, and --offline "
				"forbids asking it",
				a->ns, a->name, provider->cell,
				item->old_key ? "for the changed declaration"
					      : "for this declaration");
		diag_say(w->diag, SEVERITY_NOTE, NULL, a->ns,
			 "build once without --offline and --frozen");
		return;
	}
	missing_say(&missing, item->old_key ? " for the changed declaration" : "",
		    session_trouble(w->session));
}

/* The first state taken from the lock because no cell reports it, or NULL. */
static const char *assumed_state(const struct work *w)
{
	for (size_t i = 0; i < w->n_items; i++)
		if (w->items[i].assumed && !w->items[i].is_new)
			return w->items[i].assumed;
	return NULL;
}

/* STATE is the schema of a cell that cell::remote names. */
static void warn_assumed(struct work *w, const char *state)
{
	const char *cell = state + strlen(REMOTE_STATE);

	diag_say(w->diag, SEVERITY_WARNING, NULL, "cell",
		 "cell '%s' is not running: using the answers stored in .cell", cell);
	diag_say(w->diag, SEVERITY_NOTE, NULL, "cell", "run: cell run %s", cell);
}

void report_stopped_cells(struct work *w)
{
	const struct provider *missing = NULL;
	const char *trouble, *assumed = assumed_state(w);

	for (size_t i = 0; i < w->providers.n && !missing; i++)
		if (w->providers.list[i].is_used && !w->providers.list[i].catalog)
			missing = &w->providers.list[i];
	if ((!missing && !assumed) || w->project->offline || !session_warn_once(w->session))
		return;
	if (!missing) {
		/* `cell test --replay` leaves those cells out on purpose. */
		if (!getenv("CELL_TEST_REPLAY"))
			warn_assumed(w, assumed);
		return;
	}
	trouble = *missing->trouble ? missing->trouble : session_trouble(w->session);
	diag_say(w->diag, SEVERITY_WARNING, NULL, missing->ns,
		 "cell '%s' %s: using the answers stored in .cell", missing->cell,
		 request_is_silent(missing) ? "does not answer" : "is not running");
	if (*trouble)
		diag_say(w->diag, SEVERITY_NOTE, NULL, missing->ns, "%s", trouble);
}

static bool was_kept(const struct macro_plan_request *request, const struct macro_kept *kept)
{
	for (size_t i = 0; i < request->n_kept; i++)
		for (size_t k = 0; k < request->kept[i].n_kept; k++)
			if (strcmp(request->kept[i].kept[k].key, kept->key) == 0 &&
			    strcmp(request->kept[i].kept[k].value, kept->value) == 0)
				return true;
	return false;
}

/* A provider cannot say this itself: its warnings are stored, and come with each build. */
void report_contested(const struct work *w, const struct item *item)
{
	for (const struct macro_kept_of *of = item->kept; of < item->kept + item->n_kept;
	     of++)
		for (const struct macro_kept *it = of->kept; it < of->kept + of->n_kept; it++)
			if (text_after(it->key, MACRO_CONTESTED) && !w->project->locked &&
			    !was_kept(&item->prepared.request, it))
				diag_say(
					w->diag, SEVERITY_NOTE, NULL, NULL,
					"%s: two branches gave away number %s (%s); what this "
					"node does not use has a new number in .cell/%s" LOCK_SUFFIX
					". If another node uses it, see Merging in cell-lock(5)",
					item->prepared.request.declaration->name,
					it->key + strlen(MACRO_CONTESTED), it->value, of->ns);
}
