/* The BSON types of the values in a nested field. Pure. */
#pragma once

#include "field.h"

/* The entry of MEMBER for INNER, which is within AT; or NULL. */
const struct cell_nested *nested_member_below(const bson_iter_t *at, const bson_iter_t *inner,
					      const struct cell_nested *member);
/* "items.zip" for MEMBER of FIELD, in ARENA. Without memory it is the field's name. */
const char *nested_member_path(const struct field *field, const struct cell_nested *member,
			       struct cell_arena *arena);

/*
 * The first member within AT that has a value of another type, and would read it as JSON; or
 * NULL. SHAPE is the entry for AT.
 */
const struct cell_nested *nested_type_find_unfit(const bson_iter_t *at,
						 const struct cell_nested *shape,
						 bson_type_t *ret_type);
/* Whether a text member would read a value within AT that is no string. */
bool nested_type_reads_as_text(const bson_iter_t *at, const struct cell_nested *shape);
typedef int nested_loss_fn(void *userdata, const struct cell_nested *member);
/* Call FN for each member within AT that is null, and with NULL for a field without a member.
 */
int nested_type_each_loss(const bson_iter_t *at, const struct cell_nested *shape,
			  nested_loss_fn *fn, void *userdata);
/* For messages: "int32", "objectId". */
const char *nested_type_wanted(const struct cell_nested *member);
