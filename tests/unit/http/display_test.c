#include "http/blobs/display.h"

#include <cell/cell.h>

#include "test.h"

TEST(only_known_types_are_passive)
{
	static const char *const active[] = {
		"",
		"text/html",
		"image/svg+xml",
		"text/xml",
		"video/x+xml",
		"image/pn",
		"image/png+xml",
		"image/png;,text/html",
	};

	ck_assert(display_is_passive("Text/Plain; charset=utf-8"));
	for (size_t i = 0; i < sizeof active / sizeof *active; i++)
		ck_assert_msg(!display_is_passive(active[i]), "%s", active[i]);
}

TEST(code_loses_its_type)
{
	ck_assert_str_eq(display_type("text/JavaScript"), "application/octet-stream");
	ck_assert_str_eq(display_type("text/css"), "application/octet-stream");
	ck_assert_str_eq(display_type("text/csv"), "text/csv");
}

TEST(a_file_name_stays_inside_its_header)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	ck_assert_str_eq(
		display_attachment(&arena, "é\"\r\n/.a"),
		"attachment; filename=\"______.a\"; filename*=UTF-8''%C3%A9%22%0D%0A%2F.a");
}
