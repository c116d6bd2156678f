#include "expansion.h"
#include "image/recipe.h"
#include "image/state.h"

#include "test.h"

#define VARIANT(arguments) "[[image::variant(\"thumb\", of = \"photos\"" arguments ")]];"

TEST_EXPANSIONS(a_declaration_becomes_its_recipe, expansion_kit(&image_kit), "",
		{ VARIANT(", width = 320"), .gives = "\"320x4096-fit-q80.webp\"" },
		{ VARIANT(", height = 9, format = \"png\""),
		  .gives = "\"4096x9-fit-q80.png\"" },
		{ VARIANT(", width = 1, height = 2, crop = true, quality = 3"),
		  .gives = "\"1x2-crop-q3.webp\"" });

TEST_EXPANSIONS(refuses_arguments_that_make_no_sense, expansion_kit(&image_kit), "",
		{ VARIANT(""), .refuses = "needs a width" },
		{ VARIANT(", width = 4097"), .refuses = "4096" },
		{ VARIANT(", width = 1, crop = true"), .refuses = "crop needs both" },
		{ VARIANT(", width = 1, format = \"png\", quality = 5"),
		  .refuses = "lossless" },
		{ "[[image::variant(\"a b\", of = \"c\", width = 1)]];",
		  .refuses = "lower-case" });

TEST(a_recipe_has_one_spelling)
{
	static const char *const wrong[] = {
		"",
		"0x1-fit-q1.png",
		"1x4097-fit-q1.png",
		"01x1-fit-q1.png",
		"1x1-fill-q1.png",
		"1x1-fit-q101.png",
		"1x1-fit-q1.svg",
		"1x1-fit-q1.png[palette]",
	};
	struct recipe recipe;

	ck_assert(recipe_parse("4096x2-crop-q100.jpeg", &recipe));
	ck_assert(recipe.width == 4096 && recipe.height == 2 && recipe.crops &&
		  recipe.quality == 100);
	ck_assert_str_eq(recipe.format, "jpeg");
	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_msg(!recipe_parse(wrong[i], &recipe), "%s", wrong[i]);
}
