#include "cell/scaffold/scaffold.h"

#include "test.h"

#include <stdlib.h>
#include <string.h>

static const struct scaffold_cell cell = { .name = "hello-big-world",
					   .in = "cell.",
					   .today = "May 10, 2026" };

TEST(spells_the_name_as_each_place_wants)
{
	char *text = scaffold_fill("@NAME@.h @IN@@ID@.v1 @SERVICE@ @TITLE@ @TODAY@ @", &cell);

	ck_assert_str_eq(text, "hello-big-world.h cell.hello_big_world.v1 HelloBigWorld "
			       "HELLO-BIG-WORLD May 10, 2026 @");
	free(text);
}

TEST(leaves_no_mark_behind, .times = 6)
{
	static const struct scaffold *const all[] = {
		&scaffold_service,  &scaffold_tree,          &scaffold_tree_base,
		&scaffold_provider, &scaffold_tree_provider, &scaffold_app
	};
	static const char *const marks[] = { "@NAME@",  "@ID@", "@SERVICE@",
					     "@TITLE@", "@IN@", "@TODAY@" };

	for (size_t i = 0; i < all[_i]->n_files; i++) {
		char *path = scaffold_fill(all[_i]->files[i].path, &cell);
		char *text = scaffold_fill(all[_i]->files[i].text, &cell);

		ck_assert_ptr_null(strchr(path, '@'));
		for (size_t m = 0; m < sizeof marks / sizeof marks[0]; m++)
			ck_assert_ptr_null(strstr(text, marks[m]));
		ck_assert(text[strlen(text) - 1] == '\n');
		free(path);
		free(text);
	}
}

TEST(knows_names_that_c_has_taken)
{
	ck_assert(scaffold_is_taken("int"));
	ck_assert(scaffold_is_taken("while"));
	ck_assert(scaffold_is_taken("core"));
	ck_assert(!scaffold_is_taken("hello"));
	ck_assert(!scaffold_is_taken("integer"));
}
