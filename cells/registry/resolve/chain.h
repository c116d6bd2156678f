/* Why a resolved lock has a release: the chains of dependencies that lead to it. Pure. */
#pragma once

#include "lock.h"

struct chain {
	struct strings through; /* "NAME VERSION", from a dependency of the root downwards */
	const char *name;
	const char *minimum; /* that the last of `through`, or the root, asks for */
};

struct chains {
	struct chain *items;
	size_t n;
};

/* One shortest chain for each package that needs PIN directly, ROOT included; shortest first.
 */
struct chains chains_find(const struct package *root, const struct lock *lock,
			  const struct pin *pin);

/* "ROOT_LABEL -> web 1.0.0 -> json 1.2.0". */
const char *chain_format(const struct chain *chain, const char *root_label);
