/*
 * An exec writes only the rows that its query gives. Plain SQL fires some triggers for other
 * rows, or for none. The checks return 0, or CELL_FAILED_PRECONDITION where that shows.
 */
#pragma once

#include "tables.h"

struct exec_counts {
	enum table_write_kind kind;
	bool upserts; /* it has DO UPDATE */
	uint64_t n_rows;
	uint64_t n_updated; /* of those, by DO UPDATE */
};

/* After all rows. The engine itself refuses to fire a statement trigger twice. */
int exec_trigger_check_statement(struct cell_call *call, const struct cell_table *table,
				 const struct known_traits *traits,
				 const struct exec_counts *counts);

/* A row conflicts, and its INSERT is taken back with all that its triggers have done. */
int exec_trigger_check_conflict(struct cell_call *call, const struct cell_table *table,
				const struct known_traits *traits);

/* A row conflicts as it is given, but not as a trigger changes it. */
int exec_trigger_refuse_key(struct cell_call *call, const struct cell_table *table,
			    const struct known_traits *traits);

/*
 * TEXT is the query of an ON CONFLICT. *RET gives the rows that it leaves out, and lives in
 * CALL. It is NULL if there can be none. Returns 0 or -ENOMEM.
 */
int exec_trigger_skipped_text(struct cell_call *call, const char *text, bool upserts,
			      const char **ret);
