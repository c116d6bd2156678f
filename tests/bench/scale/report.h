/*
 * The values of one size, and the table that compares two sizes.
 */
#pragma once

#include "scale.h"

/* An empty report, in memory that children share. */
struct report *report_new(void);

/* One more value of a figure. LABEL is a literal, and names the unit. */
void report_add(const struct scale_side *side, const char *label, double value);

/* The median of each figure at both sizes, and of their ratio within a round. */
void report_print(const char *title, const struct scale_side *usual,
		  const struct scale_side *large);
