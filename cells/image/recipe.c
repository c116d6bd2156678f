#include "recipe.h"

#include <stdio.h>
#include <string.h>

const char *const recipe_formats[] = { "webp", "jpeg", "png", NULL };

void recipe_print(const struct recipe *recipe, char text[static RECIPE_TEXT_SIZE])
{
	(void)snprintf(text, RECIPE_TEXT_SIZE, "%dx%d-%s-q%d.%s", recipe->width,
		       recipe->height, recipe->crops ? "crop" : "fit", recipe->quality,
		       recipe->format);
}

static bool is_within(int value, int max)
{
	return value >= 1 && value <= max;
}

bool recipe_parse(const char *text, struct recipe *ret_recipe)
{
	char mode[5], printed[RECIPE_TEXT_SIZE];
	struct recipe recipe;

	if (sscanf(text, "%4dx%4d-%4[a-z]-q%3d", &recipe.width, &recipe.height, mode,
		   &recipe.quality) != 4)
		return false;
	if (!is_within(recipe.width, RECIPE_SIDE_MAX) ||
	    !is_within(recipe.height, RECIPE_SIDE_MAX) || !is_within(recipe.quality, 100))
		return false;
	recipe.crops = strcmp(mode, "crop") == 0;
	for (size_t i = 0; recipe_formats[i]; i++) {
		recipe.format = recipe_formats[i];
		recipe_print(&recipe, printed);
		if (strcmp(printed, text) == 0) {
			*ret_recipe = recipe;
			return true;
		}
	}
	return false;
}
