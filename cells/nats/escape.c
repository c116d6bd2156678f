#include "escape.h"

#include <cell/internal/text.h>
#include <stdio.h>

void escape(char *text, const uint8_t *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		uint8_t c = bytes[i];

		if (c < ' ' || c == 0x7f || c == '%' ||
		    (c == ' ' && (i == 0 || i + 1 == len)))
			text += snprintf(text, 4, "%%%02X", c);
		else
			*text++ = (char)c;
	}
	*text = '\0';
}

size_t unescape(char *text)
{
	size_t len = 0;

	for (const char *at = text; *at; len++) {
		bool is_code = *at == '%' && hex_digit(at[1]) >= 0 && hex_digit(at[2]) >= 0;

		text[len] = (char)(is_code ? hex_digit(at[1]) << 4 | hex_digit(at[2]) : *at);
		at += is_code ? 3 : 1;
	}
	return len;
}
