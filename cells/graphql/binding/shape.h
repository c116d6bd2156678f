/* A shape is one message of one version of a cell, as far as clients may see it. Pure. */
#pragma once

#include "api.h"

/* Of proto/graphql_marks.proto. */
enum { MARK_GRAPHQL_MEMBER = 211036, MARK_GRAPHQL_ABSTRACT };

/* Tags below this take one byte. */
#define GQL_SHORT_TAGS 128

struct gql_member {
	const char *name;
	const struct schema_field *field;
	const struct schema *schema; /* has that field */
	struct gql_shape *shape;     /* of a message that is not well-known; else NULL */
	int time_digits;             /* as in struct json_time; -1 without http::time */
	const struct schema_enum
		*enumeration; /* with the values of other versions; or NULL */
	size_t slot;          /* its index; for a former name, that of the present one */
	bool is_id, is_required, is_nullable; /* as its mark says */
};

/* A member with http::sent or http::sent_null. */
struct gql_flag {
	const struct schema_field *field;
	const char *path;
	bool wants_null;
};

struct gql_shape {
	const char *cell;
	const struct schema_message *message;
	struct gql_member *members; /* its own, and then those of the cell's other versions */
	size_t n_members, n_own;
	struct gql_flag *flags;
	size_t n_flags;

	const struct graphql_abstract_mark
		*abstract;               /* the mark of a union or interface; or NULL */
	struct gql_type *object, *input; /* NULL unless the schema uses it so */
	/* The slot plus 1, for single scalars outside any oneof. 0 for all other tags. */
	uint8_t slot_by_tag[GQL_SHORT_TAGS];
};

struct gql_shapes {
	struct cell_arena *arena;
	struct gql_shape **items;
	size_t n;
};

/* Find or make the shapes of MESSAGE and all below it. Returns as gql_api_add(). */
int gql_shapes_get(struct gql_shapes *shapes, const char *cell,
		   const struct schema_message *message, struct gql_shape **ret_shape,
		   struct cell_error *err);

/* Give each shape the members that only other versions have. Returns 0 or -ENOMEM. */
int gql_shapes_merge(struct gql_shapes *shapes);

/* Whether A and B are the same message of the same cell, in any versions. */
bool gql_shapes_are_versions(const struct gql_shape *a, const struct gql_shape *b);

/* These return NULL if there is none. The last one ignores other versions. */
const struct gql_member *gql_member_numbered(const struct gql_shape *shape, uint32_t number);
const struct gql_member *gql_member_named(const struct gql_shape *shape, const char *name);
const struct gql_member *gql_member_own(const struct gql_shape *shape, const char *name);

/* Whether the values of A can be read as those of B. Inner messages are not compared. */
bool gql_members_are_alike(const struct gql_member *a, const struct gql_member *b);

static inline bool gql_member_is_object(const struct gql_member *member)
{
	return member->shape && member->shape->n_members;
}

/* These return NULL if TYPE has no such value. */
const struct schema_value *gql_enum_named(const struct schema_enum *type, const char *name);
const struct schema_value *gql_enum_numbered(const struct schema_enum *type, int32_t number);
