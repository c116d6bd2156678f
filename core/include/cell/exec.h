/* SQL that writes, and migrations of data. See db-exec(7). */
#pragma once

#include <cell/linked.h>

#ifdef __cplusplus
extern "C" {
#endif

/* As cell_migrate(), for the program with the records from BEGIN to END. */
int cell_migrate_records(struct cell_call *call, const struct cell_linked *const *begin,
			 const struct cell_linked *const *end);

/*
 * Run the program's migrations that have not run yet, by rising number. A program with
 * handlers does so by itself. Waits. Returns 0, or the error of the first one that fails.
 */
static inline int cell_migrate(struct cell_call *call)
{
	return cell_migrate_records(call, __start_cell_linked, __stop_cell_linked);
}

/* --- what generated code calls --- */

/*
 * Each row of STATEMENT has the COLUMNS of TABLE with these numbers, and becomes a write of
 * KIND, a Write.Kind of table.proto. All are one transaction, or part of CALL's. RET_N may be
 * NULL.
 *
 * With ON CONFLICT, the inserted columns are followed by 0 and those of DO UPDATE, which
 * begin with the key. Then each key that may conflict follows, behind a 0. The columns of an
 * UPDATE with RETURNING are followed by a lone 0. The columns that RETURNING names come last,
 * each with a bit of its own.
 */
int cell_statement_write(struct cell_call *call, const struct cell_statement *statement,
			 const void *parameters, const struct cell_table *table, int kind,
			 const uint32_t *columns, size_t n_columns, uint64_t *ret_n);

/*
 * RETURNING. End the level of the transaction in which a statement has written TABLE, with
 * the result ERR. Then run STATEMENT for those rows. Its parameters are a list of their keys,
 * or else the columns of one key. Without RET_N, there must be one row.
 */
int cell_statement_returning(struct cell_call *call, int err,
			     const struct cell_statement *statement,
			     const struct cell_table *table, bool takes_list, size_t *ret_n,
			     void **ret_rows);

/* One more of enum cell_linked_kind. */
enum { CELL_LINKED_MIGRATION = 12 };

struct cell_linked_migration {
	struct cell_linked linked;
	uint64_t number;
	const char *name;
	int (*step)(struct cell_call *call, uint64_t *position);
	/* cell_migrate_records(), so that only a program with migrations links it */
	int (*run_all)(struct cell_call *call, const struct cell_linked *const *begin,
		       const struct cell_linked *const *end);
};

#ifdef __cplusplus
}
#endif
