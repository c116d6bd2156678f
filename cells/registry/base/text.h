/* The text of tags and indexes: lines of "NAME VALUE" in a fixed order, and their values.
 * Pure. */
#pragma once

#include "memory.h"

#include <stdint.h>

#define SIGNATURE_BEGIN "-----BEGIN SSH SIGNATURE-----"
#define SIGNATURE_END   "-----END SSH SIGNATURE-----"

/* Append to PARTS, which strings_join() makes one text. */
#define text_add(parts, ...) strings_add(parts, string_format(__VA_ARGS__))

/* Append the words of TEXT, which spaces separate. */
void text_add_words(struct strings *words, const char *text);

/* The rest of TEXT if it starts with PREFIX, else NULL. */
const char *text_after(const char *text, const char *prefix);

/* TEXT as one word for a shell. */
const char *text_quote(const char *text);

/* Take one character from the UTF-8 at *TEXT. Returns 0 at the end, and for invalid bytes. */
uint32_t text_next_character(const char **text);

/* Valid UTF-8 without control characters. */
bool text_is_printable(const char *text);
bool text_is_hash(const char *text);
bool text_is_git_id(const char *text);

/* "sha256:HEX" of the LEN BYTES. */
const char *text_hash(const void *bytes, size_t len);

#define FIELD_VALUE_MAX 4096

/* A cursor with a sticky error: read all fields, then check `fault` once. */
struct fields {
	const char *at;
	const char *end;
	const char *fault; /* the first field that was missing or invalid */
};

typedef bool field_check_fn(const char *value);

/* Take the next line if it is exactly LINE. */
bool fields_skip(struct fields *fields, const char *line);

/* Take the next line if it is the field NAME, and return a copy of its value; else NULL. */
char *fields_optional(struct fields *fields, const char *name, field_check_fn *is_valid);

/* The same for a field that must come next. Returns "" after a fault. */
const char *fields_require(struct fields *fields, const char *name, field_check_fn *is_valid);

/* A positive number; 0 if the field is absent. */
int64_t fields_number(struct fields *fields, const char *name, bool is_required);

/* Append a field to PARTS, unless its value is NULL, "" or 0. */
void fields_add(struct strings *parts, const char *name, const char *value);
void fields_add_number(struct strings *parts, const char *name, int64_t number);
