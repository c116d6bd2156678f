/* Checks that bytes can be decoded as a message, without its generated code. Pure. */
#pragma once

#include <cell/internal/descriptor.h>

struct shape_field {
	uint64_t number, kind; /* the kind is FIELD_STRING or the like */
	bool is_repeated;
	const struct shape *message; /* of FIELD_MESSAGE */
};

struct shape {
	struct shape_field *fields;
	size_t n_fields;
};

/* BYTES may have more fields than SHAPE. */
bool shape_fits(const struct shape *shape, struct cell_bytes bytes);
