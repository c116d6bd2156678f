/* Describes a function with web::wasm for the build step. Pure. */
#pragma once

#include <cell/macro.h>
#include <jansson.h>

/*
 * The declared function and its messages, as `Signature` of share/notes.mjs. The caller owns
 * *RET_SIGNATURE. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT after it has refused MINE.
 */
int signature_describe(struct cell_macro_work *work, const struct macro_attribute *mine,
		       json_t **ret_signature);
