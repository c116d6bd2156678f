/* Decimals, dates, and times with mongo::time, as fields. Pure. */
#pragma once

#include "field.h"

/* Whether FIELD is one of these. */
bool field_is_exact(const struct field *field);
/* As field_type(). */
const char *field_exact_type(const struct field *field);

/* For a VALUE that is not NULL. False if the field cannot hold it. */
bool field_exact_append(bson_t *doc, const char *key, const struct field *field,
			const struct value *value);
/* Returns 0, -ENOMEM, or CELL_FAILED_PRECONDITION if the member cannot hold it. */
int field_exact_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		     struct cell_arena *arena);

/* Whether the Decimal128 TEXT has no digit that its nearest double REAL lacks. */
bool field_decimal_is_real(const char *text, double real);
/* Whether AT has a Decimal128 that would lose digits in a double of the nested MEMBER. */
bool field_nested_loses_digits(const bson_iter_t *at, const struct cell_nested *member);
/* Whether AT is an integer that a double, or a float, cannot hold. */
bool field_integer_loses_digits(const bson_iter_t *at, bool is_float);
/* Whether a float of FIELD would round a double or a decimal at AT, as float_member.h means
 * it. */
bool field_float_rounds(const bson_iter_t *at, const struct field *field);
