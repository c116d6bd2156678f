/*
 * Messages as JSON, and back: protobuf's own mapping for proto3. See cell_json(3).
 *
 * The text and the bytes may be anybody's. Results live in ARENA, and are written on success
 * only. An error names the field: `Order.items[3].naem: no such field`. Nothing here blocks,
 * and any thread may call it. The library is libcell-json (pkg-config cell-json).
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/message.h>

#ifdef __cplusplus
extern "C" {
#endif

enum cell_json_flag {
	CELL_JSON_DEFAULTS = 1,           /* write fields that hold their default, too */
	CELL_JSON_PROTO_NAMES = 2,        /* write "user_id", not "userId" */
	CELL_JSON_PRETTY = 4,             /* write indented lines */
	CELL_JSON_SKIP_UNKNOWN = 8,       /* read past unknown members and enum names */
	CELL_JSON_HIDE_SECRETS = 0x10000, /* write "(secret)" for each secret field */
	CELL_JSON_COMMON_TIMES = 0x100000 /* read "2026-03-04 10:30:00Z" and the like */
};

/*
 * The struct at MESSAGE, a TYPE, as text. Returns 0; CELL_INVALID_ARGUMENT if JSON cannot
 * hold a field, such as a string that is not UTF-8; CELL_RESOURCE_EXHAUSTED if it is too
 * large; CELL_FAILED_PRECONDITION if TYPE has no description; -ENOMEM.
 */
int cell_json_write(const struct cell_message_type *type, const void *message, unsigned flags,
		    struct cell_arena *arena, const char **ret_text, struct cell_error *err);

/*
 * Fill the struct at RET_MESSAGE, a TYPE, from LEN bytes of TEXT. Returns 0;
 * CELL_INVALID_ARGUMENT; CELL_OUT_OF_RANGE for a number that does not fit its field;
 * CELL_FAILED_PRECONDITION if TYPE has no description; -ENOMEM.
 */
int cell_json_read(const struct cell_message_type *type, const char *text, size_t len,
		   unsigned flags, struct cell_arena *arena, void *ret_message,
		   struct cell_error *err);

/* --- messages that are known only at run time --- */

struct cell_json_schema;

/*
 * Parse LEN bytes of a FileDescriptorSet, which are not needed afterwards. Returns 0,
 * CELL_INVALID_ARGUMENT, CELL_RESOURCE_EXHAUSTED or -ENOMEM.
 */
int cell_json_schema_new(struct cell_json_schema **ret_schema, const uint8_t *set, size_t len,
			 struct cell_error *err);

/* Accepts NULL. */
void cell_json_schema_free(struct cell_json_schema *schema);

/*
 * As cell_json_write() and cell_json_read(), with protobuf bytes in place of the struct. NAME
 * is the full name of a message. It may also be that of a method ("shop.v1.Shop/Place"): text
 * then becomes its request, and the bytes of its reply become text. CELL_NOT_FOUND if SCHEMA
 * has neither.
 */
int cell_json_from_bytes(const struct cell_json_schema *schema, const char *name,
			 const uint8_t *bytes, size_t len, unsigned flags,
			 struct cell_arena *arena, const char **ret_text,
			 struct cell_error *err);
int cell_json_to_bytes(const struct cell_json_schema *schema, const char *name,
		       const char *text, size_t len, unsigned flags, struct cell_arena *arena,
		       const uint8_t **ret_bytes, size_t *ret_len, struct cell_error *err);

#ifdef __cplusplus
}
#endif
