/*
 * Checks an attribute against its macro's signature. This finds most mistakes without
 * asking a cell, so it also works offline. Pure, except for diagnostics.
 */
#pragma once

#include "../source/scan.h"

/* The namespaces and their macros, from the macro cell or from the locks. */
struct signatures {
	const char *const *namespaces;
	const char *const *cells; /* the provider of each */
	size_t n_namespaces;
	const struct macro_macro_description *macros; /* of all namespaces */
	size_t n_macros;
	/* Of the declaration, for advice; or NULL. */
	const struct macro_plan_request *request;
};

/* "a struct", "a function without a body", … */
const char *check_place_name(enum macro_place place);

/* The description of NS::NAME, or NULL. */
const struct macro_macro_description *check_find(const struct signatures *signatures,
						 const char *ns, const char *name);

/*
 * Check ATTRIBUTE, which stands on PLACE. VALUES is a copy of its n_values values, where 0
 * and 1 become booleans where the macro wants one, a path a file, and a raw argument tokens.
 * Mistakes are reported. Returns 0 or -EINVAL.
 */
int check_attribute(const struct signatures *signatures, const struct attribute *attribute,
		    enum macro_place place, struct macro_value *values, struct diag *diag);

/*
 * Check that among the N attributes at one place none stands twice whose macro does not allow
 * it. Returns 0 or -EINVAL.
 */
int check_repeated(const struct signatures *signatures,
		   const struct attribute *const *attributes, size_t n,
		   enum macro_place place, struct diag *diag);
