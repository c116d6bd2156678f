/* For run-time libraries that count the writes of a table. See cell_extend(3). */
#pragma once

#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

enum cell_write_kind {
	CELL_WRITE_PUT,
	CELL_WRITE_INSERT,
	CELL_WRITE_UPDATE,
	CELL_WRITE_DELETE
};

/* Static. */
struct cell_table_observer {
	const struct cell_table *table;
	/* The database has confirmed the commit of one write. Must keep CALL's error. */
	void (*on_write)(struct cell_call *call, const void *userdata,
			 enum cell_write_kind kind);
	const void *userdata;
	struct cell_table_observer *next; /* libcell's */
};

/*
 * OBSERVER hears of this process's writes from now on. A second one with the same table and
 * function is ignored. Call it before any thread starts.
 */
void cell_table_observe(struct cell_table_observer *observer);

#ifdef __cplusplus
}
#endif
