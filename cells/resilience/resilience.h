/* The macros of resilience. */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit resilience_kit;

/* --- wrapper.c: the text around a function --------------------------------------------- */

struct layer {
	const char *name; /* of the macro, and the end of its function's name */
	unsigned order;
	bool takes_streams;
	bool has_outputs; /* it runs something more than once, or in another's place */
};

int wrapper_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const struct layer *layer);
/* FALLBACK names a function, or is NULL. */
int wrapper_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const struct layer *layer, const char *fallback);
