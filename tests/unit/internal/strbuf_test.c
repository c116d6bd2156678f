#include <cell/internal/strbuf.h>

#include <string.h>

#include "test.h"

TEST(keeps_parts_of_every_size)
{
	struct cell_arena arena = { 0 };

	for (int width = 1; width < 600; width++) {
		struct strbuf buf = strbuf_new(&arena);

		ck_assert_str_eq(strbuf_text(&buf), "");
		strbuf_add(&buf, "abc", 2);
		strbuf_put(&buf, "%*d", width, 7);
		strbuf_put(&buf, "%s", buf.text);
		ck_assert_str_eq(strbuf_text(&buf),
				 cell_arena_printf(&arena, "ab%*dab%*d", width, 7, width, 7));
		ck_assert_uint_eq(buf.len, strlen(buf.text));
	}
	cell_arena_deinit(&arena);
}

static unsigned n_failures;

static void on_failure(void)
{
	n_failures++;
}

TEST(a_failure_sticks)
{
	struct cell_arena arena = { .limit_bytes = 1 << 14 };
	struct strbuf buf = { .arena = &arena, .on_failure = on_failure };

	strbuf_put(&buf, "a");
	strbuf_put(&buf, "%*d", 1 << 15, 7);
	strbuf_put(&buf, "b");
	ck_assert_ptr_null(strbuf_text(&buf));
	ck_assert_str_eq(buf.text, "a");
	ck_assert_uint_eq(n_failures, 1);
	cell_arena_deinit(&arena);
}
