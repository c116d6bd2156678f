/* From the file of an ABI to C. Pure. */
#pragma once

#include <cell/codec.h>
#include <cell/error.h>

struct binding {
	const char *name, *account;
	struct cell_bytes file; /* the ABI itself, or an artifact that has it */
};

/* *ret_text lives in ARENA. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int binding_generate(struct cell_arena *arena, const struct binding *binding,
		     const char **ret_text, struct cell_error *err);
