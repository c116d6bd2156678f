/* jansson goes down 2,048 levels, which is too much for a task's stack. */
#pragma once

#include <cell/bytes.h>

static inline bool json_is_too_deep(const uint8_t *text, size_t len, size_t max)
{
	bool is_quoted = false;
	size_t depth = 0;

	if (len <= max)
		return false;
	for (size_t i = 0; i < len && depth <= max; i++) {
		uint8_t c = text[i];

		is_quoted ^= c == '"';
		i += c == '\\';
		depth += !is_quoted && (c == '{' || c == '[');
		depth -= !is_quoted && (c == '}' || c == ']') && depth;
	}
	return depth > max;
}
