/*
 * The state and the parts of gql_validate(). Pure.
 *
 * It walks each operation twice: validate.c resolves and checks all names, and merge.c checks
 * the fields as they merge. Both enter a fragment at each of its spreads. The first walk
 * charges the fragment's size each time, so GQL_EXPANDED_MAX_BYTES bounds both.
 */
#pragma once

#include "document.h"

struct gql_name {
	const char *name;
	struct gql_location location;
	void *node;
};

/* Names are sorted and not hashed, because a client chooses them. */
struct gql_names {
	struct gql_name *items;
	size_t n;
};

struct gql_validator {
	const struct gql_schema *schema;
	struct cell_arena *arena; /* the document's */
	struct cell_arena scratch;
	struct gql_errors *errors;
	int status; /* of a failure that ends validation: a limit, or memory */

	struct gql_names fragments;
	bool *fragment_is_used, *fragment_is_open;
	size_t expanded_bytes;
	unsigned nesting;

	/* Of the current operation. */
	struct gql_names variables;
	bool *variable_is_used;
};

#define gql_invalid(v, location, ...) (void)gql_errors_add((v)->errors, location, __VA_ARGS__)

static inline bool gql_validator_is_done(const struct gql_validator *v)
{
	return v->status || v->errors->n == GQL_ERRORS_MAX;
}

/* End validation, because WHAT is above LIMIT. */
void gql_past_limit(struct gql_validator *v, struct gql_location location, const char *what,
		    int limit);

/* Say that OWNER has no NOUN of this NAME, and suggest one of its FIELDS. */
void gql_unknown(struct gql_validator *v, struct gql_location location, const char *owner,
		 const char *noun, const char *name, const struct gql_fields *fields);

void gql_names_add(struct gql_validator *v, struct gql_names *names, const char *name,
		   struct gql_location location, void *node);

/* Sort by name, and then by location. */
void gql_names_sort(struct gql_names *names);

/* The names of a list of VALUES, sorted. */
struct gql_names gql_names_of_values(struct gql_validator *v, struct gql_value *values);

/* These need sorted NAMES. */
void gql_names_check_unique(struct gql_validator *v, const struct gql_names *names,
			    const char *noun);
void *gql_names_find(const struct gql_names *names, const char *name);

/* ---- values.c ---- */

/* The arguments of a field or a directive, or the fields of an input object. */
struct gql_inputs {
	const char *owner, *noun; /* for messages */
	struct gql_location location;
	const struct gql_fields *definitions;
	struct gql_value *values;
};

void gql_check_inputs(struct gql_validator *v, const struct gql_inputs *inputs);
void gql_check_value(struct gql_validator *v, struct gql_value *value,
		     const struct gql_type *type);

/* ---- merge.c ---- */

/* OPERATION has passed the first walk. */
void gql_check_merged(struct gql_validator *v, const struct gql_operation *operation);
