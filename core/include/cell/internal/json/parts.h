/*
 * What the two directions of the JSON mapping share with the messages that have a spelling of
 * their own (json_known.c).
 */
#pragma once

#include <cell/internal/json/json.h>
#include <cell/internal/json/out.h>
#include <cell/internal/rfc3339.h>

/* Where in the request. */
struct json_path {
	const struct json_path *up; /* NULL: the request itself */
	const char *name;           /* of a field, or NULL */
	const char *key;            /* of a map's entry, or NULL */
	size_t index;               /* of an item, if neither */
	bool is_secret;             /* errors in and below it show nothing of the value */
};

/* ---- json_simple.c ---- */

/* The value that json_parse() gives for TEXT; or NULL, if it is wrong or not simple. */
json_t *json_parse_simple(const char *text, size_t len);

/* ---- json_parse.c ---- */

/* An integer of either sign, before its type's range is known. */
struct json_integer {
	bool is_negative;
	uint64_t magnitude;
};

/* Digits with an optional minus; true and *RET if that is all of TEXT (LEN bytes). */
bool json_integer_parse(const char *text, size_t len, struct json_integer *ret);

/*
 * A number as JSON has it, "1.5e3", exact where a double is not. 1 and *RET if it is whole, 0
 * if it is not or no number, -1 if it is beyond 64 bits.
 */
int json_decimal_parse(const char *text, struct json_integer *ret);

/* Whether VALUE is a number that json_parse() has put into a string. */
bool json_is_big(const json_t *value);

/* Whether VALUE is text; large numbers are strings inside (json_parse()). */
bool json_is_text(const json_t *value);

/* ---- from JSON to bytes ----------------------------------------------------------- */

/* All below return 0, or an error that names the path. */
int json_path_fail(struct json_encoder *e, const struct json_path *path, int code,
		   const char *format, ...) __attribute__((format(printf, 4, 5)));
/* "wants WANTED, got a number" */
int json_kind_fail(struct json_encoder *e, const struct json_path *path, const char *wanted,
		   const json_t *value);

/* R, or 0 if R is a fault that was noted, and more are wanted. */
int json_go_on(const struct json_encoder *e, int r);

int json_put_varint(struct json_encoder *e, uint64_t value);
int json_put_tag(struct json_encoder *e, uint32_t number, unsigned wire);
int json_put_bytes(struct json_encoder *e, const void *bytes, size_t len);
int json_put_base64(struct json_encoder *e, const struct json_path *path,
		    const json_t *value);

/* Put the length of what was written since START in front of it. */
int json_close_at(struct json_encoder *e, size_t start);

/* FIELD with its tag: one value, a list, or a map. */
int json_put_one(struct json_encoder *e, const struct json_path *path, unsigned depth,
		 const struct schema_field *field, const json_t *value);
int json_put_list(struct json_encoder *e, const struct json_path *path, unsigned depth,
		  const struct schema_field *field, const json_t *list);
int json_put_map(struct json_encoder *e, const struct json_path *path, unsigned depth,
		 const struct schema_field *field, const json_t *map);

/* FIELD as whichever of the three it is. */
int json_put_field(struct json_encoder *e, const struct json_path *path, unsigned depth,
		   const struct schema_field *field, const json_t *value);

/* Fails: TYPE has no field NAME. */
int json_field_absent(struct json_encoder *e, const struct json_path *path,
		      const struct schema_message *type, const char *name);

/* The fields of a message. */
int json_put_message(struct json_encoder *e, const struct json_path *path, unsigned depth,
		     const struct schema_message *type, const json_t *value);

/* The same for a TYPE that is not SCHEMA_ORDINARY. */
int json_put_known(struct json_encoder *e, const struct json_path *path, unsigned depth,
		   const struct schema_message *type, const json_t *value);

/* Whether null is a value of FIELD, and not its absence. */
bool json_takes_null(const struct schema_field *field);

/* ---- from bytes to JSON ----------------------------------------------------------- */

struct json_decoder {
	struct cell_error *err;
	const char *name;
	struct json_style style;
	struct json_out out;
	unsigned values; /* made so far, and room given to fields */
};

int json_broken(struct json_decoder *d, const struct schema_message *type,
		const struct schema_field *field, const char *why);

/* The BITS of an integer FIELD, widened to 64. */
uint64_t json_integer_of(const struct schema_field *field, uint64_t bits);

/* What a field without presence shows when it is not there. */
json_t *json_default(const struct schema_field *field);

int json_take_message(struct json_decoder *d, const struct schema_message *type,
		      unsigned depth, const uint8_t *at, const uint8_t *end, json_t **ret);

/*
 * How a TYPE that is not SCHEMA_ORDINARY is spelled, of which OBJECT has the fields as any
 * message would show them. *RET is the caller's.
 */
int json_take_known(struct json_decoder *d, const struct schema_message *type, unsigned depth,
		    const json_t *object, json_t **ret);

/* An example of such a TYPE. */
json_t *json_known_example(const struct schema_message *type);

static inline enum time_syntax json_time_syntax(const struct json_encoder *e)
{
	if (e->style.flags & JSON_STRICT_TIMES)
		return TIME_STRICT;
	return e->style.flags & JSON_QUERY_TIMES ? TIME_IN_QUERY : TIME_COMMON;
}
