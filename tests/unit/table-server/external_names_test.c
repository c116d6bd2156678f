/* The names of C that `pull` gives to tables and columns. */
#include "test.h"

#include "../../../core/tables/table-server/external/names.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

static const struct {
	enum external_scope scope;
	const char *words[6], *names;
} cases[] = {
	{ EXTERNAL_MEMBERS,
	  { "id", "default", "createdAt", "2fa" },
	  "id default_ created_at x2fa" },
	{ EXTERNAL_MEMBERS,
	  { "HTTPCode", "Unit Price", "_id", "größe" },
	  "http_code unit_price id gr_e" },
	{ EXTERNAL_MEMBERS, { "名", "前", "cell_row", "errno" }, "x x_2 xcell_row errno_" },
	{ EXTERNAL_MEMBERS,
	  { "userId", "user_id", "user_id_2" },
	  "user_id_3 user_id user_id_2" },
	{ EXTERNAL_MEMBERS,
	  { "photo", "has_photo", "n_tags", "tags" },
	  "photo has_photo_2 n_tags tags_2" },
	{ EXTERNAL_MEMBERS, { "group", "stat" }, "group stat" },
	{ EXTERNAL_TAGS,
	  { "Group", "case", "user", "user" },
	  "group_row case_row user user_2" },
	{ EXTERNAL_TAGS, { "plan", "plan_change" }, "plan plan_change_2" },
};

TEST(makes_names_that_do_not_clash)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	for (size_t i = 0; i < COUNT(cases); i++) {
		const size_t n = strings_count(cases[i].words);
		const char **names =
			external_names(cases[i].words, n, cases[i].scope, &arena);
		struct strbuf all = strbuf_new(&arena);

		for (size_t k = 0; k < n; k++)
			strbuf_put(&all, "%s%s", k ? " " : "", names[k]);
		ck_assert_str_eq(strbuf_text(&all), cases[i].names);
	}
}
