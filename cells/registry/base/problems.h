/* What stands in a command's way, collected so that its user hears all of it at once. Pure.
 */
#pragma once

#include "memory.h"

#include <cell/error.h>

/* A zeroed list is empty. */
struct problems {
	struct strings texts; /* each names its next step */
	int code;             /* of the first */
};

void problems_add(struct problems *problems, int code, const char *text);

/* Add the text of ERR if R is an error. Returns whether R is a success. */
bool problems_check(struct problems *problems, int r, const struct cell_error *err);
