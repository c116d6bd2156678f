#include "collab/typed/splice.h"

#include "test.h"

#include <cell/error.h>

static void set_check(const char *old, const char *new, uint32_t at, uint32_t len,
		      const char *added)
{
	const struct collab_value value = { .has_text = true, .text = new };
	struct splice splice;

	ck_assert_int_eq(splice_plan(old, &(struct collab_edit){ .value = &value }, &splice,
				     NULL),
			 0);
	ck_assert_uint_eq(splice.at, at);
	ck_assert_uint_eq(splice.len, len);
	ck_assert_uint_eq(splice.n_bytes, strlen(added));
	ck_assert_mem_eq(splice.text, added, splice.n_bytes);
}

TEST(a_set_changes_only_what_differs)
{
	set_check("a cat sat", "a dog sat", 2, 3, "dog");
	set_check("aa", "aaa", 2, 0, "a");
	set_check("same", "same", 4, 0, "");
	set_check("é😀", "", 0, 3, "");
}

TEST(characters_with_equal_bytes_stay_whole)
{
	set_check("😀😀", "😀😁", 2, 2, "😁");
	set_check("\xc3\xa9!", "\xc2\xa9!", 0, 1, "\xc2\xa9");
}

TEST(refuses_a_range_outside_the_text_or_inside_a_character)
{
	static const uint64_t ranges[][2] = {
		{ 6, 0 }, { 1, UINT64_MAX }, { 2, 3 }, { 1, 2 }
	};
	struct splice splice;

	for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
		const struct collab_edit edit = { .verb = COLLAB_VERB_DELETE,
						  .at = ranges[i][0],
						  .len = ranges[i][1] };

		ck_assert_int_eq(splice_plan("a😀", &edit, &splice, NULL), CELL_OUT_OF_RANGE);
	}
}
