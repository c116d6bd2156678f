/* The options of proto/place_marks.proto. Pure. */
#pragma once

#include <stdbool.h>
#include <string.h>

enum { MARK_NEAR = 211100, MARK_BUDGET, MARK_PREFER, MARK_SPREAD };

/* Cut DATA, which is "TABLE:{PATH}", into those two. False if it has another form. */
static inline bool steer_data_split(char *data, char **ret_path)
{
	char *colon = data + strcspn(data, ":{}"), *end;

	if (colon == data || strncmp(colon, ":{", 2) != 0)
		return false;
	end = colon + 2 + strcspn(colon + 2, ":{}");
	if (end == colon + 2 || strcmp(end, "}") != 0)
		return false;
	*colon = *end = '\0';
	*ret_path = colon + 2;
	return true;
}
