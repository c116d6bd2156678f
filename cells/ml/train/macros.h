/* ml::train and ml::ignore, for the table of ../macros.c. */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit_argument train_arguments[];

int train_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const void *arguments);
int train_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments);
int ignore_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *arguments);
/* The kit's `self` is the struct trainer. */
int train_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		    bool only_check);
