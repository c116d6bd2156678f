#include "nucleus/config/diff.h"
#include "test.h"

#include <cell/cell.h>
#include <string.h>

/* OLD or NEXT is NULL if there is no such file. */
static void diff_check(const char *name, const char *old, const char *next,
		       const char *expected)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct config_file a = { .name = name,
				       .data = (const uint8_t *)old,
				       .n_data = strlen(old ?: "") };
	const struct config_file b = { .name = name,
				       .data = (const uint8_t *)next,
				       .n_data = strlen(next ?: "") };
	struct strbuf out = strbuf_new(&arena);

	diff_files(&out, &(struct config_files){ .files = &a, .n_files = old != NULL },
		   &(struct config_files){ .files = &b, .n_files = next != NULL });
	ck_assert_str_eq(strbuf_text(&out), expected);
}

TEST(shows_lines_with_their_section)
{
	diff_check("a.conf", "[issue]\nclub = editor\n  admin\n", "[issue]\nclub = editor\n",
		   "a.conf changes\n- [issue] club = admin\n");
	diff_check("a.conf", "x = 1", "x = 1", "");
	diff_check("a.conf", "x = 1", NULL, "a.conf is removed\n- x = 1\n");
}

TEST(shows_how_long_a_token_lives)
{
	diff_check("a.conf", NULL, "token-life = 5m\ntoken = 5m",
		   "a.conf is new\n+ token-life = 5m\n+ token = (hidden)\n");
}

TEST(shows_that_a_password_changes_but_not_how)
{
	diff_check("a.conf", "password = one", "password = two",
		   "a.conf changes\n- password = (hidden)\n+ password = (hidden)\n");
	diff_check(
		"a.conf", NULL,
		"# sesame\nuri = mongodb://ada:sesame@db/shop\nhost = db # sesame\nsesame\n"
		"client-secret = sesame\n  sesame=\n",
		"a.conf is new\n+ uri = (hidden)\n+ host = db \n+ (hidden)\n"
		"+ client-secret = (hidden)\n+ client-secret = (hidden)\n");
	diff_check("client.key", NULL, "sesame=", "client.key is new\n");
}
