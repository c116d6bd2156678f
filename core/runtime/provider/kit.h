/* One attribute of a kit's macro, while it is planned or expanded. It lives in the call. */
#pragma once

#include "macro_work.h"

#include <cell/kit.h>

struct kit_use {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	const struct cell_kit *kit;
	const struct cell_kit_macro *macro;
	struct cell_wrapper wrapper; /* the macro's, as this attribute needs it */
	void *arguments;             /* the provider's struct */
	void **values;               /* by argument: its member, or a place of its own */
	const char *reply;           /* for $REPLY$ */
	bool is_undecoded;           /* the wrapper runs before a request is decoded */
};

/* Functions that return int give 0, -ENOMEM, or CELL_INVALID_ARGUMENT after a refusal. */

/* kit.c: the kit's macro that ATTRIBUTE names, or NULL. */
const struct cell_kit_macro *kit_macro_of(const struct cell_macro_work *work,
					  const struct macro_attribute *attribute);
/* Read MINE, which has been planned. */
int kit_use_reread(struct kit_use *use, struct cell_macro_work *work,
		   const struct macro_attribute *mine);

/* kit_argument.c: FROM as the catalogue shows it. The error is in CALL. */
int kit_argument_describe(struct cell_call *call, const struct cell_kit_macro *macro,
			  const struct cell_kit_argument *from,
			  struct cell_macro_argument *ret);
/* Fill USE's `arguments` and `values`. */
int kit_arguments_read(struct kit_use *use);
void kit_argument_put(struct cell_piece *piece, enum cell_kit_kind kind, const void *value);

/* kit_pattern.c */
int kit_pattern_compile(const struct kit_use *use, const struct macro_value *value,
			struct cell_pattern *ret_pattern);

/* kit_wrapper.c: settle where USE's wrapper stands; then plan or write it. */
int kit_wrapper_place(struct kit_use *use);
int kit_wrapper_plan(const struct kit_use *use);
int kit_wrapper_expand(const struct kit_use *use);
