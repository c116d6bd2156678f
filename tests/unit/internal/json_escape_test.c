#include "test.h"

#include <cell/internal/json_escape.h>
#include <jansson.h>

static const char *escaped(char byte)
{
	static char text[JSON_ESCAPE_SIZE];

	text[json_escape(byte, text)] = '\0';
	return text;
}

TEST(a_parser_reads_each_character_back)
{
	for (int byte = 0; byte < 128; byte++) {
		char quoted[JSON_ESCAPE_SIZE + 2];
		json_t *value;

		(void)snprintf(quoted, sizeof quoted, "\"%s\"", escaped((char)byte));
		value = json_loads(quoted, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
		ck_assert_uint_eq(json_string_length(value), 1);
		ck_assert_int_eq(*json_string_value(value), byte);
		json_decref(value);
	}
}

/* Nested columns are stored in this form. */
TEST(keeps_its_spelling)
{
	ck_assert_str_eq(escaped('"'), "\\\"");
	ck_assert_str_eq(escaped('\\'), "\\\\");
	ck_assert_str_eq(escaped('\n'), "\\n");
	ck_assert_str_eq(escaped('\t'), "\\u0009");
	ck_assert_str_eq(escaped('\x1b'), "\\u001b");
	ck_assert_str_eq(escaped('\xc3'), "\xc3");
}
