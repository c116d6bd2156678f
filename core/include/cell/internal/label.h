/* The words of a label, KEY=VALUE, as the mesh carries them. Pure. */
#pragma once

#include <stdbool.h>
#include <string.h>

/* Bytes of one key, value or capability. */
#define LABEL_WORD_MAX 127

/* Whether the LEN bytes at TEXT can be a key or a value. */
static inline bool label_is_word(const char *text, size_t len)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789._-/+";

	for (size_t i = 0; i < len; i++)
		if (!memchr(allowed, text[i], sizeof allowed - 1))
			return false;
	return len <= LABEL_WORD_MAX;
}
