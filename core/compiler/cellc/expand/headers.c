#include "expand_internal.h"

#include "accept.h"

#include <cell/internal/facts.h>

static bool need(const struct work *w, const char *header, const struct attribute *by)
{
	return includes_need(w->unit->includes, &w->unit->scan, header, by, w->arena);
}

void headers_of_signatures(const struct work *w)
{
	for (size_t i = 0; i < w->unit->scan.n_attributes; i++) {
		const struct attribute *a = &w->unit->scan.attributes[i];
		const struct provider *provider = providers_find(&w->providers, a->ns);
		const struct macro_macro_description *macro =
			check_find(&w->context.check, a->ns, a->name);

		if (request_is_attribute_off(w->project, a->ns, a->name) &&
		    !request_is_guard(a->ns))
			continue;
		/*
		 * Cell's own providers take this one for granted. Without it, errors of the
		 * parser would hide that a provider is missing.
		 */
		if (!provider || !provider->cell || facts_shipped(provider->cell))
			(void)need(w, "<cell/cell.h>", a);
		for (size_t k = 0; macro && k < macro->n_headers; k++)
			if (accept_header(macro->headers[k]))
				(void)need(w, macro->headers[k], a);
	}
}

bool headers_are_there(const struct work *w, const struct item *item,
		       const struct macro_plan *plan)
{
	const struct attribute *by = item->prepared.declaration->attributes[0];
	bool has_all = true;

	for (size_t i = 0; i < plan->n_headers; i++)
		if (accept_header(plan->headers[i]) && !need(w, plan->headers[i], by))
			has_all = false;
	return has_all;
}
