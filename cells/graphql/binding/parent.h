/*
 * Converts a parent to the resolver's own copy of its type. That copy may have fewer members
 * and other numbers, so members and the values of enums match by name. Pure.
 */
#pragma once

#include "wire.h"

#include <cell/internal/json/json.h>

struct gql_conversion {
	const struct gql_shape *from, *to;
	bool keeps_bytes;
	struct gql_pair *pairs;
	size_t n_pairs;
};

struct gql_conversions {
	struct gql_conversion **items;
	size_t n;
};

/* Plan the conversion, and those of inner messages. Returns as gql_api_add(). */
int gql_conversions_add(struct gql_conversions *all, struct cell_arena *arena,
			const struct gql_shape *from, const struct gql_shape *to,
			struct cell_error *err);

/* NULL if it was not added. */
const struct gql_conversion *gql_conversions_find(const struct gql_conversions *all,
						  const struct gql_shape *from,
						  const struct gql_shape *to);

/*
 * Add PARENT to E's message: as its FIELD, or as its members if that is NULL. Returns 0,
 * -ENOMEM, or -EPROTO if PARENT is broken or too deep.
 */
int gql_parent_put(struct json_encoder *e, const struct gql_conversion *conversion,
		   const struct schema_field *field, struct gql_piece parent);

/* Add LEN encoded BYTES to E's message. Returns 0 or -ENOMEM. */
int gql_encoded_put(struct json_encoder *e, const void *bytes, size_t len);
