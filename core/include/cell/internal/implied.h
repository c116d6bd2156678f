/* Attributes that bring one of the namespace cell with them. Pure. */
#pragma once

#include <cell/internal/deliver.h>

/* Whether the attribute NS::NAME implies cell::IMPLIED; with NULL, any attribute of cell. */
static inline bool macro_implies(const char *ns, const char *name, const char *implied)
{
	const char *its = macro_is_delivered(ns, name) ? "handler" : NULL;

	if (facts_have(facts_shipped(ns), "macros", "messages", name))
		its = "message";
	return its && (!implied || strcmp(its, implied) == 0);
}
