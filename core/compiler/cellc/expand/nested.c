/*
 * db::renamed and db::dropped need a table, or a struct that is nested in one. A provider
 * sees one declaration, so only cellc can tell. A header's struct may have its table in
 * another unit, and is not checked.
 */
#include "expand_internal.h"

#include <cell/internal/table/engine.h>
#include <errno.h>
#include <string.h>

static bool is_for_nested(const struct macro_attribute *attribute)
{
	return strcmp(attribute->name, "renamed") == 0 ||
	       strcmp(attribute->name, "dropped") == 0 ||
	       strcmp(attribute->name, "nested") == 0;
}

/* The first attribute of a database in REQUEST that is of those three, or that is not. */
static const struct macro_attribute *attribute_find(const struct macro_plan_request *request,
						    bool for_nested)
{
	for (size_t i = 0; i < request->n_attributes; i++)
		if (is_for_nested(&request->attributes[i]) == for_nested &&
		    table_engine_of_namespace(request->attributes[i].ns))
			return &request->attributes[i];
	return NULL;
}

/* Whether a table or a query has the struct TAG, at any depth. */
static bool is_used(const struct work *w, const char *tag)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct macro_plan_request *request = &w->items[i].prepared.request;

		for (size_t k = 0; k < request->n_types; k++)
			if (strcmp(request->types[k].tag ?: "", tag) == 0 &&
			    attribute_find(request, false))
				return true;
	}
	return false;
}

void nested_check_attributes(struct work *w)
{
	for (size_t i = 0; i < w->n_items; i++) {
		const struct prepared *prepared = &w->items[i].prepared;
		const struct macro_attribute *found =
			attribute_find(&prepared->request, true);
		const char *tag = prepared->request.declaration->name;

		if (!found || prepared->request.declaration->place != MACRO_PLACE_STRUCT ||
		    strcmp(prepared->file, w->main_file) != 0 || is_used(w, tag))
			continue;
		w->err = -EINVAL;
		diag_say(w->diag, SEVERITY_ERROR, conflict_place(prepared, found->id, 0, ""),
			 found->ns, "%s::%s: '%s' is not a table, and is nested in none",
			 found->ns, found->name, tag);
		diag_say(w->diag, SEVERITY_NOTE, NULL, found->ns,
			 "write: struct [[%s::table]] %s {", found->ns, tag);
	}
}
