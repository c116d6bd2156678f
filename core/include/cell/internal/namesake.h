/*
 * A namesake is a user's cell with the name of a shipped one. The shipped cell yields to it:
 * calls without CELL_METHOD_SHIPPED go to the namesake, on whichever node that is. Pure.
 */
#pragma once

#include <cell/internal/facts.h>
#include <string.h>

/* After the name in a question to the resolver: only users' cells count. */
#define NAMESAKE_SUFFIX "/user"

/* cellcore gives this label to each instance of a shipped cell that yields. */
#define YIELDS_KEY   "cell/shipped"
#define YIELDS_LABEL YIELDS_KEY "=yes"

/* Whether the shipped cell with FACTS yields. False for NULL. */
static inline bool namesake_gets_calls(const struct facts *facts)
{
	return facts_give_way(facts) && !facts_have(facts, "cell", "plain-calls", "yes");
}

/* Whether the N LABELS of an InstanceInfo say so. That label comes first. */
static inline bool labels_yield(const char *const *labels, size_t n)
{
	return n > 0 && strcmp(labels[0], YIELDS_LABEL) == 0;
}
