/* Names with placeholders, "job-{id}", as the arguments of a printf. */
#pragma once

#include <cell/macro.h>

struct pattern {
	const char *format;    /* "job-%llu" */
	const char *arguments; /* C: ", (unsigned long long)in->id" */
	bool has_placeholder;
};

/*
 * MINE's argument `name`; without one, "CELL.FUNCTION". The texts live in WORK. Returns 0,
 * -ENOMEM, or CELL_INVALID_ARGUMENT after it has said what is wrong.
 */
int pattern_compile(struct cell_macro_work *work, const struct macro_attribute *mine,
		    struct pattern *ret_pattern);

/* The type that parameter I of the function points to, if that is a struct; else NULL. */
const struct macro_type *pattern_struct(const struct cell_macro_work *work, size_t i);
/* Whether parameter I points to something that is not const. */
bool pattern_is_output(const struct cell_macro_work *work, size_t i);
