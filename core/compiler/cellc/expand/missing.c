#include "missing.h"

#include "../util/writer.h"
#include "request.h"
#include "session.h"

#include <cell/internal/optional.h>
#include <cell/internal/text.h>
#include <string.h>

#define NOTE(m, ...) diag_say((m)->diag, SEVERITY_NOTE, NULL, (m)->attribute->ns, __VA_ARGS__)

/* True once for each NAME. */
static bool is_first(const struct missing *m, const char *name)
{
	struct providers *providers = m->providers;

	if (strings_have(providers->reported, providers->n_reported, name))
		return false;
	*must_add(m->arena, providers->reported, providers->n_reported) = name;
	return true;
}

/* The cell that provides the namespace; NULL if only a running node could tell. */
static const char *cell_of(const struct provider *provider, const char *ns)
{
	if (provider && (provider->cell || provider->silent))
		return provider->cell ? provider->cell : provider->silent;
	return strcmp(ns, "cell") == 0 || request_is_guard(ns) ? "macro" : NULL;
}

static void advise_unknown(const struct missing *m)
{
	const char *ns = m->attribute->ns;
	const char *advice = optional_advice_for_namespace(ns);

	if (m->providers->session && session_is_namesake(m->providers->session, ns))
		NOTE(m,
		     "your cell '%s' takes the place of Cell's own on this node; to use %s::, "
		     "rename yours and run `cell forget %s`",
		     ns, ns, ns);
	else if (advice)
		NOTE(m, "%s", advice);
	else
		NOTE(m, "if the cell is your own, list it under `cells` in .cell/project, or "
			"start it with `cell run`");
}

static void advise_start(const struct missing *m, const char *cell)
{
	bool is_by_build = m->project->settings && !m->project->start;

	if (is_by_build)
		NOTE(m, "use `cell build`, which starts the cells that the source and "
			".cell/project name");
	if (m->providers->is_complete)
		NOTE(m, "%srun: cell run %s", is_by_build ? "or " : "", cell);
	else if (!is_by_build)
		NOTE(m, "run `cell up`, and then cellc with --start");
}

void missing_say(const struct missing *m, const char *tail, const char *trouble)
{
	const struct attribute *a = m->attribute;
	const struct provider *provider = providers_find(m->providers, a->ns);
	const char *cell = cell_of(provider, a->ns);
	bool has_failed = provider && provider->start_trouble && *provider->start_trouble;
	bool is_silent = request_is_silent(provider);

	/* If no node runs, one error says it for all. */
	if (!is_first(m, !m->providers->is_complete ? "" : cell ? cell : a->ns))
		return;
	diag_say(m->diag, SEVERITY_ERROR, &a->at, a->ns,
		 "%s %s and .cell has no answer from it%s",
		 must_printf(m->arena, cell ? "cell '%s'" : "the provider of %s::",
			     cell ? cell : a->ns),
		 has_failed  ? "could not be started"
		 : is_silent ? "does not answer"
			     : "is not running",
		 tail);
	if (has_failed) {
		NOTE(m, "%s", provider->start_trouble);
		NOTE(m, "see its log: cell logs %s", cell);
	} else if (is_silent) {
		NOTE(m, "%s", provider->trouble);
	} else if (m->providers->is_complete && !(provider && provider->silent)) {
		advise_unknown(m);
	} else {
		if (*trouble)
			NOTE(m, "%s", trouble);
		advise_start(m, cell);
	}
	if (strcmp(a->ns, "cell") != 0 && !request_is_guard(a->ns) &&
	    !request_is_personal(a->ns, a->name))
		NOTE(m, "or leave it out: cellc --features %s=off", a->ns);
}

void missing_say_unknown(const struct missing *m, const struct signatures *signatures,
			 enum macro_place place)
{
	if (!is_first(m, m->attribute->ns))
		return;
	(void)check_attribute(signatures, m->attribute, place, NULL, m->diag);
	advise_unknown(m);
}
