/*
 * JSON and protobuf bytes, either way, by a schema: the proto3 JSON mapping.
 *
 * 64-bit integers are strings in what is written and may be either in what is read; bytes
 * are base64; enums go by name, or by number if they have none; fields by their JSON name
 * or their original one. Timestamp, Duration and the wrappers of google/protobuf have their
 * own spelling; google.protobuf.Any does not: it shows its two fields.
 *
 * Both sides are somebody else's: any JSON text, any bytes, any schema. Pure: no I/O.
 */
#pragma once

#include <cell/arena.h>
#include <cell/codec.h>
#include <cell/error.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/strbuf.h>
#include <cell/json.h>
#include <jansson.h>

/* Messages within messages, both ways; protobuf's own limit. */
#define JSON_NESTING_MAX 100
/* What one message may hold, in values: small bytes become large trees. */
#define JSON_VALUES_MAX 16000000u

#define JSON_HIDE_SECRETS ((unsigned)CELL_JSON_HIDE_SECRETS)

/*
 * Parse LEN bytes of JSON text. NAME begins the message of an error: "NAME:2:7: …".
 * Integers beyond 64 bits with a sign, which jansson lacks, stay exact: json_to_bytes()
 * knows them again. *RET_VALUE is the caller's. Returns 0 or CELL_INVALID_ARGUMENT.
 */
int json_parse(json_t **ret_value, const char *text, size_t len, const char *name,
	       struct cell_error *err);

/*
 * Encode VALUE, an object, as message TYPE. NAME begins the path in errors:
 * `NAME.items[3].naem: no such field (did you mean "name"?)`. The bytes live in ARENA.
 * Returns 0, CELL_INVALID_ARGUMENT, CELL_OUT_OF_RANGE or -ENOMEM.
 */
int json_to_bytes(const struct schema_message *type, const json_t *value, unsigned flags,
		  const char *name, struct cell_arena *arena, const uint8_t **ret_bytes,
		  size_t *ret_len, struct cell_error *err);

/*
 * Decode LEN bytes of a TYPE. Fields that are not in the schema are skipped. FLAGS of enum
 * cell_json_flag. *RET_VALUE is the caller's. Returns 0; -EPROTO naming the field, if the
 * bytes are none; -EMSGSIZE for more than JSON_VALUES_MAX; -ENOMEM.
 */
int json_from_bytes(const struct schema_message *type, const uint8_t *bytes, size_t len,
		    unsigned flags, const char *name, json_t **ret_value,
		    struct cell_error *err);

/*
 * The description of a TYPE of this program. It is made once, and kept until the process
 * ends. Any thread may ask. Returns 0; CELL_FAILED_PRECONDITION if TYPE has none; -ENOMEM.
 */
int json_type_of(const struct cell_message_type *type, const struct schema_message **ret_type,
		 struct cell_error *err);

/* The same for a FileDescriptorSet that is a constant of this program. */
int json_schema_of(const uint8_t *set, size_t len, const struct schema **ret_schema,
		   struct cell_error *err);

/* As json_from_bytes(), from the struct at MESSAGE. CELL_INVALID_ARGUMENT if it is too large.
 */
int json_from_struct(const struct cell_message_type *type, const void *message,
		     unsigned flags, json_t **ret_value, struct cell_error *err);

/*
 * An example of TYPE for people to edit: every field with its default, one element in each
 * list, nested messages three deep. NULL if there is no memory.
 */
json_t *json_example(const struct schema_message *type);

/* ---- for a web server: other styles, little work, and requests that come in parts ------ */

/* A 64-bit field that counts parts of a second since 1970. JSON has it as in RFC 3339. */
struct json_time {
	const struct schema_field *field;
	int digits; /* of those parts: 0, 3, 6 or 9 */
};

/* A further flag: json_add_named() reads past unknown names, but not past unknown values. */
#define JSON_SKIP_NAMES 0x20000u
/* Further flags: read times as TIME_STRICT or TIME_IN_QUERY, and not as TIME_COMMON. */
#define JSON_STRICT_TIMES 0x40000u
#define JSON_QUERY_TIMES  0x80000u

struct json_style {
	unsigned flags;   /* of enum cell_json_flag, but for CELL_JSON_PRETTY */
	bool has_nulls;   /* write an absent optional field as null */
	bool has_numbers; /* write 64-bit integers as numbers */
	struct json_time *times;
	size_t n_times;
};

/* The digits of FIELD, or of the field that it is a copy of; -1 if it is no time. */
static inline int json_time_digits(const struct json_style *style,
				   const struct schema_field *field)
{
	for (size_t i = 0; i < style->n_times; i++)
		if (style->times[i].field->name == field->name)
			return style->times[i].digits;
	return -1;
}

/*
 * As json_from_bytes(), but append one line to TEXT, and build no values on the way. With
 * IS_BARE, TYPE has one field, and the text is that field's value.
 */
int json_text_from_bytes(struct strbuf *text, const struct schema_message *type, bool is_bare,
			 const uint8_t *bytes, size_t len, const struct json_style *style,
			 struct cell_error *err);

/* The value of a single string or bytes FIELD, inside the message. False if that is broken.
 */
bool json_bytes_of(const struct schema_field *field, const uint8_t *bytes, size_t len,
		   struct cell_bytes *ret_value);

/* More faults of one message are not noted. */
#define JSON_FAULTS_MAX 100

/* A bad field: "items[3].count", or "" for the whole message. The texts may not be UTF-8. */
struct json_fault {
	const char *field, *why;
};

/* A message that is being written. Zero it, set the first members, and free `bytes`. */
struct json_encoder {
	struct cell_error *err;
	struct json_style style;
	struct cell_arena
		*arena; /* if set, bad fields are noted in it, and the work goes on */
	struct json_fault *faults;
	size_t n_faults;
	uint8_t *bytes;
	size_t len, size;
};

/*
 * Each of these adds to E's message. A later value of a field replaces an earlier one, or
 * adds to its list. They return 0, also after a fault was noted; -ENOMEM; or the status of a
 * fault that ends the work.
 */

/* VALUE as the fields of a TYPE. With IS_BARE, as its only field. */
int json_add_value(struct json_encoder *e, const struct schema_message *type, bool is_bare,
		   const json_t *value);
/* One value of FIELD as LEN bytes of plain TEXT, as a URL has it. A fault is of NAME. */
int json_add_text(struct json_encoder *e, const struct schema_field *field, const char *name,
		  const char *text, size_t len);
/* The same for the field NAME of TYPE: "ids", "ids[]", "page.size" or "page[size]". */
int json_add_named(struct json_encoder *e, const struct schema_message *type,
		   const char *name, const char *text, size_t len);
/* The field of TYPE that NAME begins with, or NULL. *ret_suffix is the rest of NAME. */
const struct schema_field *json_first_field(const struct schema_message *type,
					    const char *name, const char **ret_suffix);
/* Whether TEXT is "[]", or an index such as "[0]". */
bool json_is_list_suffix(const char *text);
/* LEN BYTES as they are, for a FIELD of bytes. */
int json_add_bytes(struct json_encoder *e, const struct schema_field *field,
		   const void *bytes, size_t len);
/* One item of FIELD, a map or a list of messages with two strings. A fault is of NAME. */
int json_add_pair(struct json_encoder *e, const struct schema_field *field, const char *name,
		  const char *text);
/* Note that NAME is bad. */
int json_add_fault(struct json_encoder *e, const char *name, const char *why);
