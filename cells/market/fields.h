/*
 * The fields of a method's messages and the values of their enums, at any depth. Pure.
 *
 * Each is a line, such as "request.to = 1 (repeated Person)" or "Color.RED = 2". A seller
 * takes an order only if it has each of the buyer's lines. So the text must never change.
 */
#pragma once

#include "shape.h"

struct fields {
	const char *const *lines; /* sorted */
	size_t n;
	const struct shape *reply; /* NULL without a schema */
};

/*
 * INPUT and OUTPUT name messages of the FileDescriptorSet SET. CELL_INVALID_ARGUMENT if that
 * lacks a type, and CELL_FAILED_PRECONDITION if a field is personal.
 */
int fields_read(struct part set, const char *input, const char *output,
		struct cell_arena *arena, struct fields *ret_fields, struct cell_error *err);
/* The same for the messages of a METHOD in SET. */
int fields_of_method(struct part set, struct part method, struct cell_arena *arena,
		     struct fields *ret_fields, struct cell_error *err);

/* The first line of WANTED that OFFERED lacks; or NULL. */
const char *fields_find_missing(struct fields offered, struct fields wanted);
