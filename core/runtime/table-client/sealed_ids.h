/* Serial numbers in a table of subjects. Errors are in the call. */
#pragma once

#include <cell/table.h>

struct ids_hook {
	/* Whether NUMBER in COLUMN would name a subject that somebody has been. */
	int (*probe)(struct cell_call *call, const struct cell_table *table,
		     const struct cell_column *column, int64_t number, bool *ret_is_used);
};

/* Present in every program that has sealed tables. */
extern const struct ids_hook ids_hook __attribute__((weak));
