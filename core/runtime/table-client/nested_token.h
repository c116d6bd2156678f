/* The tokens of JSON (RFC 8259), for nested columns. Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define NESTED_NUMBER_SIZE 32

struct nested_input {
	const char *at, *end;
};

/* A string without its quotes but with its escapes, a number, or a word such as true. */
struct nested_token {
	const char *at;
	size_t len;
	bool is_string;
};

/* Skip blanks, and then WORD. False if something else comes. */
bool nested_take(struct nested_input *in, const char *word);
bool nested_take_token(struct nested_input *in, struct nested_token *ret);

/* Of a value that was skipped. */
struct nested_skipped {
	size_t n;      /* items or members */
	bool has_data; /* it is neither zero nor empty */
};

/* False if the next value is not JSON, or is too deep. */
bool nested_skip(struct nested_input *in, struct nested_skipped *ret);

/* TOKEN as a string of C in OUT, which has one byte more. False: not UTF-8, or with a NUL. */
bool nested_unescape(struct nested_token token, char *out);

/* These two ignore the program's locale. The first writes few digits, and returns OUT. */
const char *nested_real_print(char out[static NESTED_NUMBER_SIZE], double real,
			      bool is_float);
bool nested_real_parse(const char *text, bool is_float, double *ret);

/* The pointer that is stored at AT, whatever its type. */
static inline const void *nested_pointer(const void *at)
{
	const void *pointer;

	memcpy(&pointer, at, sizeof pointer);
	return pointer;
}
