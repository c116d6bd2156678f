/* The error for a provider that cannot be asked: one for each, with the next step. */
#pragma once

#include "providers.h"

struct missing {
	struct providers *providers;
	const struct project *project;
	const struct attribute *attribute; /* that needs the provider */
	struct cell_arena *arena;
	struct diag *diag;
};

/*
 * The provider does not run or does not answer. TAIL ends the sentence. TROUBLE is why the
 * macro cell does not answer, or "".
 */
void missing_say(const struct missing *missing, const char *tail, const char *trouble);

/* No cell of the node announces the namespace. */
void missing_say_unknown(const struct missing *missing, const struct signatures *signatures,
			 enum macro_place place);
