/* cache::preload. These are the functions of a macro of cell/kit.h, and of its provider. */
#pragma once

#include <cell/kit.h>

struct preload_arguments {
	const char *topic;
};

int preload_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		  void *arguments, struct cell_wrapper *);
int preload_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments);
int preload_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const void *arguments);
int preload_provision(struct cell_macro_work *, const struct macro_declared *, bool);
