/* Reads encoded messages in place, by their shapes. Any bytes are safe. Pure. */
#pragma once

#include "shape.h"

/* One value: the BITS of a number, or so many bytes. AT is NULL if the value is absent. */
struct gql_piece {
	const uint8_t *at;
	uint64_t bits;
};

/*
 * Fill one of SLOTS for each member of SHAPE. A single scalar gets its value. A list or a
 * message gets the part of MESSAGE that has its items. False if MESSAGE is broken.
 */
bool gql_wire_scan(const struct gql_shape *shape, struct gql_piece message,
		   struct gql_piece *slots);

/* The values of one field, in their order. */
struct gql_items {
	const uint8_t *at, *end;
	const uint8_t *packed_end;
	uint32_t tag, packed_tag;
	bool is_broken;
};

/* MESSAGE may also be a slot. */
void gql_items_init(struct gql_items *items, const struct schema_field *field,
		    struct gql_piece message);

/* False at the end, or if the bytes are broken. */
bool gql_items_next(struct gql_items *items, struct gql_piece *ret_item);
