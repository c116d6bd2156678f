/* Matches the members of a struct with the inputs of a model. Pure. */
#pragma once

#include "onnx.h"

#include <cell/macro.h>

/* The source of one input. */
struct binding {
	const char *member;           /* the first one, if there are several */
	size_t n_items;               /* 0 for a list */
	int64_t shape[ONNX_RANK_MAX]; /* a list may leave one size ONNX_FREE */
};

/*
 * Bind each input of SIGNATURE to the declared struct. The result lives as long as WORK.
 * Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT after it has refused MINE.
 */
int bind_inputs(struct cell_macro_work *work, const struct macro_attribute *mine,
		const struct onnx_signature *signature, struct binding **ret_bindings);

/* The name of a tensor as that of a member. NULL without memory. */
const char *bind_name(struct cell_macro_work *work, const char *name);
