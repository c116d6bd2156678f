/* Where JSON goes as it is made: into a tree of values, or straight into text. Pure. */
#pragma once

#include <cell/internal/strbuf.h>
#include <jansson.h>
#include <stdint.h>

/* A zeroed one makes values. A lack of memory sticks, here or in `text`. */
struct json_out {
	struct strbuf *text;
	json_t *root; /* the caller's, also after a failure */
	json_t *into; /* the open object or list */
	const char *key;
	size_t key_len;
	bool has_failed;
};

/* Begin and end an object or a list, by its BRACKET. The first returns OUTER for the second.
 */
json_t *json_out_open(struct json_out *out, char bracket);
void json_out_close(struct json_out *out, char bracket, json_t *outer);

/* A member or an item follows. KEY must last until then; false if it is not UTF-8. */
bool json_out_key(struct json_out *out, const char *key, size_t len);
void json_out_item(struct json_out *out);

/* False if TEXT is not UTF-8. */
bool json_out_string(struct json_out *out, const char *text, size_t len);
/* Add TEXT to JSON as a string. Each byte that is not UTF-8 becomes a question mark. */
void json_out_mended(struct strbuf *json, const char *text);
void json_out_integer(struct json_out *out, uint64_t value, bool is_signed, bool is_quoted);
/* Takes VALUE, which may be NULL for a lack of memory. */
void json_out_value(struct json_out *out, json_t *value);
