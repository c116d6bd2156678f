/*
 * The host checks each request against its marks of validate_marks.proto, as
 * validate::checked does in C. So the program sees no invalid request, whatever its language.
 */
#pragma once

#include "assist/types.h"
#include "services.h"

struct checked_method {
	const struct cell_method *method;
	const struct type *request;
};

struct validation {
	struct checked_method *at;
	size_t n;
};

/*
 * Find the methods of SERVICES whose requests have rules in the FileDescriptorSet SET, and
 * make INVOKE their handler. The results live in ARENA. Returns 0, CELL_INVALID_ARGUMENT or
 * -ENOMEM.
 */
int validation_init(struct validation *validation, const struct services *services,
		    struct cell_bytes set, cell_invoke_fn *invoke, struct cell_arena *arena,
		    struct cell_error *err);

/* The request of METHOD, or NULL if that has no rules. */
const struct type *validation_find(const struct validation *validation,
				   const struct cell_method *method);
