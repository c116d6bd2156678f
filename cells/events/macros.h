/* The macros of events::, and what checks their declarations. */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit events_kit;

/* stored.c: refuses a build that has no apply for an event that is stored. */
int stored_check(struct cell_macro_work *work, const struct macro_declared *declared,
		 bool only_check);
