/*
 * Rows between the bytes that the store has, values, and the bytes that clients see.
 *
 * A row in the store is its version and its columns; those that are encrypted are sealed, so
 * that their bytes are what the table's `stored` schema says.
 */
#pragma once

#include "layout.h"
#include "record.h"
#include "view.h"

#include <cell/bytes.h>
#include <cell/internal/table/row.h>

struct rows_row {
	uint64_t version;
	struct cell_store_bytes bytes; /* its columns as they are stored */
};

/* Values in ARENA for all columns of TABLE, all NULL; NULL without memory. */
struct value *rows_values(const struct catalog_table *table, struct cell_arena *arena);

/* KEY as row_key() of TABLE's key has it: where the row is in the store. */
void rows_place(const struct catalog_table *table, struct cell_store_bytes key,
		struct layout_key *ret);

/* The KEY's bytes of the row VALUES, in ARENA. CELL_INVALID_ARGUMENT: too long, or NULL. */
int rows_key(const struct catalog_table *table, const struct value *values,
	     struct cell_arena *arena, struct cell_store_bytes *ret, struct cell_error *err);

/*
 * The key of the store under which index I has a row; KEY is the row's own. Rows that may
 * share it (the index is not unique, or a column is NULL) have KEY at its end.
 */
int rows_index_key(const struct catalog_table *table, size_t i, const struct value *values,
		   struct cell_store_bytes key, struct layout_key *ret, struct cell_error *err);
/*
 * Append the first N columns of index I to KEY, which has the head of that index. A long
 * bound is cut, and so takes in more rows: see ties.h.
 */
int rows_bound(const struct catalog_table *table, size_t i, const struct value *values,
	       size_t n, bool as_prefix, struct layout_key *key, struct cell_error *err);
/* Whether nobody else may have the entry that this row has in index I. */
bool rows_is_unique(const struct catalog_table *table, size_t i, const struct value *values);

/* 0 or CELL_STORE_ABSENT. *ret points into the store. */
int rows_get(const struct view *view, const struct catalog_table *table,
	     struct cell_store_bytes key, struct rows_row *ret, struct cell_error *err);

/* Whether the stored row BYTES is gone by NOW_US, through db::expires. For any thread. */
static inline bool rows_is_expired(const struct catalog_table *table,
				   struct cell_store_bytes bytes, int64_t now_us)
{
	return CELL_UNLIKELY(table->schema->expires) &&
	       row_is_expired(table->schema, bytes.at, bytes.len, now_us);
}

/* What a value of the store says; CELL_DATA_LOSS if it is too short. */
static inline int rows_split(struct cell_store_bytes value, struct rows_row *ret,
			     struct cell_error *err)
{
	if (value.len < RECORD_ROW_HEAD) {
		(void)cell_fail(err, CELL_DATA_LOSS, "a row of %zu bytes in the store", value.len);
		return CELL_DATA_LOSS;
	}
	ret->version = cell_load_u64(value.at);
	ret->bytes = (struct cell_store_bytes){ (const uint8_t *)value.at + RECORD_ROW_HEAD,
						value.len - RECORD_ROW_HEAD };
	return 0;
}

/* BYTES as stored → VALUES by the table's schema. Damage is CELL_DATA_LOSS. */
int rows_decode(const struct view *view, const struct catalog_table *table,
		struct cell_store_bytes key, struct cell_store_bytes bytes, struct value *values,
		struct cell_arena *arena, struct cell_error *err);
/* And back: *ret is in ARENA. */
int rows_encode(const struct view *view, const struct catalog_table *table,
		struct cell_store_bytes key, const struct value *values, struct cell_arena *arena,
		struct cell_store_bytes *ret, struct cell_error *err);

/* Store VALUES in the place of ROW, unless they give the same bytes. It keeps its version. */
int rows_rewrite(const struct view *view, const struct catalog_table *table,
		 struct cell_store_bytes key, const struct rows_row *row,
		 const struct value *values, struct cell_arena *arena, struct cell_error *err);

/* BYTES as stored → what clients see: the same bytes, unless columns are encrypted. */
int rows_wire(const struct view *view, const struct catalog_table *table,
	      struct cell_store_bytes key, struct cell_store_bytes bytes, struct cell_arena *arena,
	      struct cell_store_bytes *ret, struct cell_error *err);
/* VALUES → what clients see, in ARENA; .at is NULL without memory. */
struct cell_store_bytes rows_wire_values(const struct catalog_table *table,
					 const struct value *values, struct cell_arena *arena);

/* "account with id 9": for messages, in ARENA. */
const char *rows_print(const struct catalog_table *table, const struct value *values,
		       struct cell_arena *arena);
