/* The argument of near(data = "TABLE:{MEMBER}"). Both return 0, or refuse MINE. */
#pragma once

#include <cell/kit.h>

/* Check TEXT against the handler's request, and plan the question for the table. */
int data_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	      const char *text);

/* Check it against the table, too. Waits. */
int data_check(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const char *text, const char **ret_store);
