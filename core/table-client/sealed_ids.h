/* Deletes and serial numbers in a table of subjects. Errors are in the call. */
#pragma once

#include <cell/internal/personal_ids.h>
#include <cell/table.h>

struct ids_hook {
	/* Add the subject whose own row has the key of ROW, if TABLE has such rows. May wait.
	 */
	int (*list_row)(struct cell_call *call, const struct cell_table *table,
			const void *row, struct personal_subjects *subjects);
	/* The same for each row that the transaction deletes. */
	int (*list_txn)(struct cell_call *call, struct personal_subjects *subjects);
	typeof(personal_deletes_note) *note;
	/* Whether NUMBER in COLUMN would name a subject that somebody has been. */
	int (*probe)(struct cell_call *call, const struct cell_table *table,
		     const struct cell_column *column, int64_t number, bool *ret_is_used);
};

/* Present in every program that has sealed tables. */
extern const struct ids_hook ids_hook __attribute__((weak));
