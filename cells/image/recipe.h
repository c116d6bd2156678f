/* How to make a variant. Its text is in users' locks and addresses, so it must stay. Pure. */
#pragma once

#include <stdbool.h>

#define RECIPE_SIDE_MAX  4096
#define RECIPE_TEXT_SIZE 48

struct recipe {
	int width, height; /* the result fits into this box */
	bool crops;        /* it fills the box */
	int quality;
	const char *format; /* one of recipe_formats */
};

/* Ends with NULL. */
extern const char *const recipe_formats[];

/* Write RECIPE as "320x4096-fit-q80.webp". */
void recipe_print(const struct recipe *recipe, char text[static RECIPE_TEXT_SIZE]);

/* False unless TEXT is exactly that of a valid recipe. */
bool recipe_parse(const char *text, struct recipe *ret_recipe);
