/*
 * The names under which a program stores structs outside its tables, such as
 * "influx::measurement load". `cell deploy` reads them from the section cell_stored.
 */
#include "expand_internal.h"

#include <cell/internal/facts.h>
#include <string.h>

/* The first argument or `name`; else the name of the struct. */
static const char *name_of(const struct macro_plan_request *request,
			   const struct macro_attribute *attribute)
{
	for (size_t i = 0; i < attribute->n_values; i++) {
		const struct macro_value *value = &attribute->values[i];

		if (!*value->name || strcmp(value->name, "name") == 0)
			return value->text;
	}
	return request->declaration->name;
}

static void item_collect(struct work *w, struct expansion *e,
			 const struct macro_plan_request *request)
{
	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];
		const char *name = name_of(request, it);

		/* The name becomes a string of C. */
		if (facts_have(facts_shipped(it->ns), "macros", "stores", it->name) &&
		    !strpbrk(name, "\"\\\n"))
			*must_add(w->arena, e->stored, e->n_stored) =
				must_printf(w->arena, "%s::%s %s", it->ns, it->name, name);
	}
}

void stored_collect(struct work *w, struct expansion *e)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_plan_request *request = &w->items[i].prepared.request;

		if (request->declaration && request->declaration->place == MACRO_PLACE_STRUCT)
			item_collect(w, e, request);
	}
}
