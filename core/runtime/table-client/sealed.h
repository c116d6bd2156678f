/* The steps that the functions of <cell/sealed.h> share. Results live in the call. */
#pragma once

#include "table_column.h"
#include "tables.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/sealed.h>
#include <sys/param.h>

static inline struct cell_sealed_value *sealed_value(size_t size, void *stored, size_t i)
{
	return (void *)((uint8_t *)stored + CELL_SEALED_VALUE(size, i));
}

static inline uint32_t *sealed_stamp(const struct cell_sealed_table *sealed, void *stored)
{
	return (void *)sealed_value(sealed->row.size, stored, sealed->row.n_members);
}

/* --- sealed_ids.c --- */

/* NULL if TABLE has no personal members. */
const struct cell_sealed_table *sealed_table_of(const struct cell_table *table);

/* --- sealed_row.c --- */

/* Stored rows with copies of the N structs at ROWS. NULL, with an error, without memory. */
void *sealed_rows_new(struct cell_call *call, const struct cell_sealed_row *type,
		      const void *rows, size_t n);

/* A member of ROW as an envelope holds it. `at` is NULL if the member is absent. */
int sealed_text_encode(struct cell_call *call, const struct cell_column *column,
		       const void *row, struct cell_bytes *ret);
/* Give the member I of STORED the value TEXT. CELL_INVALID_ARGUMENT: it does not fit. */
int sealed_member_set(struct cell_call *call, const struct cell_sealed_table *sealed,
		      size_t i, struct cell_bytes text, void *stored);
/* Give VALUE the hash of COLUMN of ROW. */
int sealed_hash(struct cell_call *call, const struct cell_sealed_table *sealed,
		const struct cell_column *column, const void *row,
		struct cell_sealed_value *value);

/*
 * Make the envelope and the hash of the member I. FLAGS are those of cell_personal_seal().
 * A forgotten subject gets neither: that is CELL_FAILED_PRECONDITION, unless the member is
 * empty.
 */
int sealed_member_seal(struct cell_call *call, const struct cell_sealed_table *sealed,
		       size_t i, unsigned flags, void *stored);
/* The same for all members. It also sets the stamp. */
int sealed_row_seal(struct cell_call *call, const struct cell_sealed_table *sealed,
		    unsigned flags, void *stored);
/* Fetch the keys to seal the N rows at STORED, at most CELL_PERSONAL_BATCH_MAX. */
int sealed_rows_prepare(struct cell_call *call, const struct cell_sealed_table *sealed,
			const void *stored, size_t n);

/* Fill the member I, in ARENA. A forgotten one loses its envelope and its hash. */
int sealed_member_open(struct cell_call *call, const struct cell_sealed_row *type, size_t i,
		       void *stored, struct cell_arena *arena);
int sealed_row_open(struct cell_call *call, const struct cell_sealed_row *type, void *stored,
		    struct cell_arena *arena);

/* --- sealed_table.c --- */

/* Give the personal members of a row that is to be inserted their defaults, and seal them. */
int sealed_row_seal_new(struct cell_call *call, const struct cell_sealed_table *sealed,
			void *stored);
/* A stored row with the hashes for the first N columns of KEY. *ret is NULL if ROW is. */
int sealed_key_make(struct cell_call *call, const struct cell_sealed_table *sealed,
		    unsigned key, unsigned n, const void *row, void **ret);

/* --- sealed_cursor.c --- */

typedef size_t sealed_ahead_fn(struct cursor *cursor, const struct cell_bytes **ret_rows);
/* Make CURSOR open its rows. Without AHEAD, it is a cursor of changes. */
struct cell_cursor sealed_cursor_wrap(struct cell_cursor cursor,
				      const struct cell_sealed_row *type,
				      sealed_ahead_fn *ahead);
