#include "backfills.h"

#include "entries.h"
#include "ties.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <string.h>

static int backfills_add(struct backfills *all, struct cell_store_bytes value,
			 struct cell_arena *arena, struct cell_error *err)
{
	struct record_backfill *backfill = array_push(arena, all->at, all->n);

	/* Writing moves what the store gave. */
	value.at = arena_copy(arena, value.at, value.len);
	if (!backfill || !value.at)
		return no_memory(err, "a new index");
	return record_backfill_decode(backfill, value, arena, err);
}

static int backfills_add_all(struct backfills *all, struct cell_store_txn *txn,
			     const struct layout_key *begin, struct cell_arena *arena,
			     struct cell_error *err)
{
	struct entries records = { .txn = txn, .begin = begin };
	int r = 0;

	while (entries_step(&records, &r, err))
		r = backfills_add(all, records.value, arena, err);
	return r;
}

int backfills_read(struct cell_store_txn *txn, uint32_t table, struct cell_arena *arena,
		   struct backfills *ret, struct cell_error *err)
{
	struct layout_key of_rows, of_indexes;
	struct backfills all = { .n = 0 };
	int r;

	if (table) {
		layout_backfill(&of_rows, table, 0);
		layout_backfills_of(&of_indexes, table);
	} else {
		layout_row_backfills(&of_rows);
		layout_backfills(&of_indexes);
	}
	r = backfills_add_all(&all, txn, &of_rows, arena, err);
	if (r == 0)
		r = backfills_add_all(&all, txn, &of_indexes, arena, err);
	if (r == 0)
		*ret = all;
	return r;
}

struct record_backfill *backfills_find_rows(const struct backfills *all, uint32_t table)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->at[i].table == table && backfill_is_of_rows(&all->at[i]))
			return &all->at[i];
	return NULL;
}

bool backfill_is_due(const struct record_backfill *backfill, uint64_t now_us)
{
	if (backfill->state == BACKFILL_FILLING || backfill->state == BACKFILL_REMOVING)
		return true;
	return now_us > backfill->at_us + BACKFILL_KEEP_US;
}

const char *backfill_print(const struct record_backfill *backfill, uint64_t rows,
			   struct cell_arena *arena)
{
	const bool is_of_rows = backfill_is_of_rows(backfill);
	const char *what = is_of_rows ? "a new column or check" : "a new index";
	/* Rows that were read may be gone. */
	const uint64_t done = backfill->rows < rows ? backfill->rows : rows;

	if (backfill->state == BACKFILL_READY)
		return cell_arena_printf(arena, "%s is filled, and waits for its migration",
					 what);
	if (backfill->state == BACKFILL_FILLING)
		return cell_arena_printf(arena, "filling %s: %" PRIu64 " of %" PRIu64 " rows",
					 what, done, rows);
	if (is_of_rows)
		return "removing the values of an unused column";
	return "removing the entries of an unused index";
}

int backfill_entry_of(const struct catalog_table *table, const struct record_index *index,
		      const struct value *values, struct cell_store_bytes key,
		      struct backfill_entry *ret, struct cell_error *err)
{
	struct value indexed[SCHEMA_KEY_COLUMNS_MAX];
	uint16_t order[SCHEMA_KEY_COLUMNS_MAX];
	struct catalog_index only = {
		.id = index->id,
		.key = { .n = index->n, .columns = order, .is_unique = index->is_unique }
	};
	struct catalog_table with_index = *table;

	if (index->n > SCHEMA_KEY_COLUMNS_MAX || index->n > table->schema->n_columns)
		return cell_fail(err, CELL_DATA_LOSS, "a new index of '%s' has %u columns",
				 table->name, index->n);
	for (uint16_t i = 0; i < index->n; i++) {
		const uint32_t number = index->columns[i] & ~RECORD_DESCENDS;
		const int column = schema_column_by_number(table->schema, number);

		order[i] = i;
		indexed[i] =
			column < 0 ? (struct value){ .kind = VALUE_NULL } : values[column];
		if (index->columns[i] & RECORD_DESCENDS)
			only.key.descending |= (uint16_t)(1u << i);
	}
	with_index.indexes = &only;
	ret->has_hash = ties_has_hash(&with_index, 0, indexed, key);
	return rows_index_key(&with_index, 0, indexed, key, &ret->place, err);
}

bool backfill_entry_is_same(const struct backfill_entry *a, const struct backfill_entry *b)
{
	return a->place.len == b->place.len &&
	       memcmp(a->place.bytes, b->place.bytes, a->place.len) == 0;
}
