/* cache::cdn, as a macro of the kit. */
#pragma once

#include <cell/kit.h>
#include <string.h>

struct cdn_arguments {
	struct cell_pattern until;
};

static inline bool type_is_stream(const struct macro_type *type)
{
	const char *ending = type && !type->size ? strrchr(type->tag, '_') : NULL;

	return ending && (strcmp(ending, "_sink") == 0 || strcmp(ending, "_source") == 0);
}

int cdn_check(struct cell_macro_work *work, const struct macro_attribute *mine,
	      void *arguments, struct cell_wrapper *wrapper);
int cdn_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	     const void *arguments);
int cdn_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const void *arguments);
