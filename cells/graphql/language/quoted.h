/* The values of GraphQL's strings. TEXT is the LEN bytes between the quotes. Pure. */
#pragma once

#include <stddef.h>

/*
 * Decode a string into OUT, which has room for LEN bytes. Returns NULL, or the start of the
 * first invalid escape.
 */
const char *gql_string_decode(const char *text, size_t len, char *out, size_t *ret_len);

/*
 * Decode a block string into OUT, which has room for LEN bytes, and return its length. It
 * loses its common indentation, and the blank lines at both ends.
 */
size_t gql_block_string_decode(const char *text, size_t len, char *out);
