/* Searches among the fields of a message, and of all messages below it. Pure. */
#pragma once

#include "plan.h"

#include <cell/internal/json/members.h>

typedef int field_visitor(void *userdata, const struct schema_message *type,
			  const struct schema_field *field);

/* VISIT each field once, until it returns other than 0. Returns that, 0, or -ENOMEM. */
int fields_walk(const struct schema_message *root, field_visitor *visit, void *userdata,
		struct cell_arena *arena, struct cell_error *err);

/* Returns 1 if a field is secret, 0 if none is, or -ENOMEM. */
int fields_have_secret(const struct schema_message *root, struct cell_arena *arena,
		       struct cell_error *err);

/*
 * Find the member of REQUEST for the client's address; NULL if it has none. Returns 0,
 * -ENOMEM, or CELL_INVALID_ARGUMENT if the client could set a member that the door must fill.
 */
int fields_find_address(const struct schema_field **ret_field,
			const struct schema_message *request, struct cell_arena *arena,
			struct cell_error *err);
