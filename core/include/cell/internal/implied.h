/* Attributes that bring one of the namespace cell with them. Pure. */
#pragma once

#include <cell/internal/deliver.h>
#include <cell/internal/macrocheck.h>

/* Whether the attribute NS::NAME implies cell::IMPLIED; with NULL, any attribute of cell. */
static inline bool macro_implies(const char *ns, const char *name, const char *implied)
{
	const char *its = macro_is_delivered(ns, name) ? "handler" : NULL;

	if (facts_have(facts_shipped(ns), "macros", "messages", name))
		its = "message";
	return its && (!implied || strcmp(its, implied) == 0);
}

/* Whether the macro NS::NAME gets the file's attribute OTHER_NS::OTHER, as that is a role. */
static inline bool macro_sees_role(const char *ns, const char *name, const char *other_ns,
				   const char *other)
{
	return strcmp(other_ns, MACRO_GUARDS) == 0 && strcmp(other, "role") == 0 &&
	       facts_have(facts_shipped(ns), "macros", "role-names", name);
}
