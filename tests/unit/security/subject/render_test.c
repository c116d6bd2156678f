/* A user's text stays text in each format. */
#include "security/subject/render.h"

#include "test.h"

#include <string.h>

static void ends_with(enum security_format format, json_t *value, const char *end)
{
	json_auto_t *document =
		json_pack("{s:s, s:[{s:s, s:s, s:{s:o}}]}", "subject", "shop/customer:7",
			  "records", "place", "table t", "id", "id 7", "values", "x", value);
	char *text = document_render(document, format);

	ck_assert_str_eq(text + strlen(text) - strlen(end), end);
	free(text);
}

TEST(a_spreadsheet_neither_runs_nor_converts_a_text)
{
	static const char *const cases[][2] = {
		{ "=1+1", ",\"'=1+1\"\r\n" },
		{ " @SUM(A1)", ",\"' @SUM(A1)\"\r\n" },
		{ "'=x", ",\"''=x\"\r\n" },
		{ "01067", ",\"'01067\"\r\n" },
		{ "1/2", ",\"'1/2\"\r\n" },
		{ "a\",\n=b", ",\"a\"\",\n=b\"\r\n" },
		{ "7 Elm Road", ",\"7 Elm Road\"\r\n" },
		{ "", ",\"\"\r\n" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
		ends_with(SECURITY_FORMAT_CSV, json_string(cases[i][0]), cases[i][1]);
	ends_with(SECURITY_FORMAT_CSV, json_integer(-5), ",-5\r\n");
	ends_with(SECURITY_FORMAT_CSV, json_null(), "\"x\",\r\n");
}

TEST(a_text_forges_no_line_and_steers_no_terminal)
{
	ends_with(SECURITY_FORMAT_TEXT, json_string("Zoë\n\033[2J"), "  x: Zoë\\n\\x1b[2J\n");
}
