/*
 * Tagged unions: a struct with cell::oneof has an enum, and then a union without a name. The
 * enum is 0 for no alternative, and I + 1 for member I of the union.
 *
 * cell_macro_member() refuses such a struct. So a macro takes one only if it asks here.
 */
#pragma once

#include <macro.cell.h>
#include <string.h>

static inline bool macro_is_oneof(const struct macro_type *type)
{
	for (size_t i = 0; type && i < type->n_attributes; i++)
		if (strcmp(type->attributes[i].ns, "cell") == 0 &&
		    strcmp(type->attributes[i].name, "oneof") == 0)
			return true;
	return false;
}

/* The union in TYPE; NULL unless TYPE is a tagged union. TYPE may be NULL. */
static inline const struct macro_type *macro_alternatives(
	const struct macro_plan_request *request, const struct macro_type *type)
{
	uint32_t index;

	if (!macro_is_oneof(type) || type->n_members != 2 || *type->members[1].name)
		return NULL;
	index = type->members[1].type;
	if (!index || index > request->n_types ||
	    request->types[index - 1].kind != MACRO_TYPE_KIND_UNION)
		return NULL;
	return &request->types[index - 1];
}

/* The type whose members are the fields of the struct TYPE: its union, or TYPE itself. */
static inline const struct macro_type *macro_fields(const struct macro_plan_request *request,
						    const struct macro_type *type)
{
	return macro_alternatives(request, type) ?: type;
}
