/* The message types that the program has described. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/descriptor.h>

#include <db_marks.cell.h>
#include <validate_marks.cell.h>

struct type_field {
	const char *name, *type_name;
	uint32_t number;
	uint32_t type; /* an enum field_type, unless the schema is wrong */
	bool is_repeated, is_optional, is_in_oneof, is_secret, is_personal;
	const struct type *checked;         /* its message, if that has rules; or NULL */
	const struct validate_rules *rules; /* or NULL */
	const struct db_column *column;     /* or NULL */
};

struct type_message {
	struct type_field *fields;
	size_t n_fields;
	const struct db_table *table; /* or NULL */
};

/* A message or an enum. */
struct type {
	const struct types *all;
	const char *name; /* the full one */
	const struct type_message *message; /* NULL for an enum */
	struct part descriptor;
	bool is_proto3;
	bool has_rules; /* on a field, at any depth */
};

struct types {
	struct cell_bytes set; /* the FileDescriptorSet */
	struct type *at;
	size_t n;
	bool has_rules;
};

/* Read SET into ARENA. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int types_read(const struct types **ret_types, struct cell_bytes set,
	       struct cell_arena *arena, struct cell_error *err);

/* NULL if there is none. NAME may begin with a dot. */
const struct type *types_find(const struct types *types, const char *name);

static inline bool type_has_rules(const struct type *type)
{
	return type && type->has_rules;
}
