/* Gets and writes of tables with personal data. */
#include "sealed.h"
#include "txn_trial.h"

#include <cell/internal/table/database_default.h>

/* --- gets --- */

static bool key_has_hash(const struct cell_sealed_table *sealed, unsigned key, unsigned n,
			 size_t member)
{
	const struct cell_table *table = sealed->table;

	for (unsigned i = 0; i < n; i++)
		if (table->columns[table->keys[key].columns[i]].number ==
		    sealed->row.members[member].hash_number)
			return true;
	return false;
}

int sealed_key_make(struct cell_call *call, const struct cell_sealed_table *sealed,
		    unsigned key, unsigned n, const void *row, void **ret)
{
	const struct cell_sealed_row *type = &sealed->row;
	int r = 0;

	*ret = NULL;
	if (!row)
		return 0;
	*ret = sealed_rows_new(call, type, row, 1);
	if (!*ret)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < type->n_members; i++)
		if (key_has_hash(sealed, key, n, i))
			r = sealed_hash(call, sealed, &type->members[i].column, row,
					sealed_value(type->size, *ret, i));
	return r;
}

int cell_sealed_get(struct cell_call *call, const struct cell_sealed_table *sealed,
		    unsigned key, const void *row, void *ret_row)
{
	const struct cell_sealed_row *type = &sealed->row;
	const unsigned n = sealed->table->keys[key].n;
	void *stored = NULL;
	int r = cell_sealed_migrate(call, sealed);

	if (r == 0)
		r = sealed_key_make(call, sealed, key, n, row, &stored);
	if (r == 0)
		r = cell_table_get(call, sealed->table, key, stored, stored);
	if (r == 0)
		r = sealed_row_open(call, type, stored, cell_arena(call));
	if (r < 0)
		return r;
	/* The hash of a forgotten value outlives its key for a moment. */
	for (size_t i = 0; i < type->n_members; i++)
		if (!sealed_value(type->size, stored, i)->has_hash &&
		    key_has_hash(sealed, key, n, i))
			return table_not_found(call, sealed->table, key, stored);
	memcpy(ret_row, stored, type->size);
	return 0;
}

/* --- writes --- */

/* 1 if COLUMN is the same in the rows A and B. */
static int is_same(struct cell_call *call, const struct cell_column *column, const void *a,
		   const void *b)
{
	struct cell_bytes x, y;
	int r = sealed_text_encode(call, column, a, &x);

	if (r == 0)
		r = sealed_text_encode(call, column, b, &y);
	if (r < 0)
		return r;
	return x.len == y.len && (!x.len || memcmp(x.at, y.at, x.len) == 0);
}

/*
 * A gossip table merges the columns that writes have changed. A new envelope around the same
 * value would win over another node's change, and part from its hash.
 */
static int envelopes_keep(struct cell_call *call, const struct cell_sealed_table *sealed,
			  void *stored)
{
	const struct cell_sealed_row *type = &sealed->row;
	struct table_fetched old;
	int r = table_fetch(call, table_meant(call, sealed->table), 0, stored, &old);

	if (r < 0 || !old.found)
		return r;
	r = is_same(call, sealed->subject, old.row, stored);
	if (r <= 0)
		return r;
	r = sealed_row_open(call, type, old.row, cell_arena(call));
	for (size_t i = 0; r >= 0 && i < type->n_members; i++) {
		const struct cell_sealed_value *was = sealed_value(type->size, old.row, i);
		struct cell_sealed_value *is = sealed_value(type->size, stored, i);

		r = is_same(call, &type->members[i].column, old.row, stored);
		if (r > 0 && was->has_envelope && !was->has_clear) {
			is->envelope = was->envelope;
			is->n_envelope = was->n_envelope;
		}
	}
	return r < 0 ? r : 0;
}

static int rows_seal(struct cell_call *call, const struct cell_sealed_table *sealed,
		     const void *rows, size_t n, void **ret_stored)
{
	uint8_t *stored = sealed_rows_new(call, &sealed->row, rows, n);
	int r;

	if (!stored)
		return -ENOMEM;
	*ret_stored = stored;
	r = cell_sealed_migrate(call, sealed);
	for (size_t i = 0; r == 0 && i < n; i++, stored += sealed->table->row_size) {
		if (n > 1 && i % CELL_PERSONAL_BATCH_MAX == 0)
			r = sealed_rows_prepare(call, sealed, stored,
						MIN(n - i, CELL_PERSONAL_BATCH_MAX));
		if (r == 0)
			r = sealed_row_seal(call, sealed, 0, stored);
		if (r == 0 && sealed->merges_columns)
			r = envelopes_keep(call, sealed, stored);
	}
	return r;
}

int cell_sealed_put_all(struct cell_call *call, const struct cell_sealed_table *sealed,
			const void *rows, size_t n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	void *stored;
	int r = rows_seal(call, sealed, rows, n, &stored);

	if (r == 0)
		r = cell_table_put_all(call, sealed->table, stored, n);
	cell_rewind(call, mark);
	return r;
}

int cell_sealed_put(struct cell_call *call, const struct cell_sealed_table *sealed,
		    const void *row)
{
	return cell_sealed_put_all(call, sealed, row, 1);
}

int cell_sealed_update(struct cell_call *call, const struct cell_sealed_table *sealed,
		       const void *row)
{
	const struct cell_arena_mark mark = cell_mark(call);
	void *stored;
	int r = rows_seal(call, sealed, row, 1, &stored);

	if (r == 0)
		r = cell_table_update(call, sealed->table, stored);
	cell_rewind(call, mark);
	return r;
}

int sealed_row_seal_new(struct cell_call *call, const struct cell_sealed_table *sealed,
			void *stored)
{
	struct table_fetched old;
	int r = 0;

	for (size_t i = 0; r == 0 && i < sealed->row.n_members; i++) {
		const struct cell_column *column = &sealed->row.members[i].column;

		if (table_column_is_lacking(column, stored))
			r = table_column_default(call, sealed->table, column, stored, 0);
	}
	if (r == 0)
		r = sealed_row_seal(call, sealed, 0, stored);
	if (r != CELL_FAILED_PRECONDITION || !sealed->makes_subjects)
		return r;
	/* A forgotten id may name a new person, but not while the old one has a row. */
	r = table_fetch(call, sealed->table, 0, stored, &old);
	if (r < 0)
		return r;
	if (old.found)
		return table_key_taken(call, sealed->table, stored);
	return sealed_row_seal(call, sealed, CELL_PERSONAL_NEW, stored);
}

static int on_numbered(struct cell_call *call, const void *sealed, void *stored)
{
	return sealed_row_seal_new(call, sealed, stored);
}

/* The insert has just asked for the traits. If another table has their place now, assume so.
 */
static bool may_change_rows(struct cell_call *call, const struct cell_sealed_table *sealed)
{
	const struct known_traits *known = table_traits_find(call, sealed->table);

	if (table_database_is_default(sealed->table->ref))
		return false;
	return !known || !known->until_ns || known->changes_rows;
}

int cell_sealed_insert(struct cell_call *call, const struct cell_sealed_table *sealed,
		       void *row)
{
	const struct table_write_hook hook = { .run = on_numbered, .userdata = sealed };
	void *stored = sealed_rows_new(call, &sealed->row, row, 1);
	int r;

	if (!stored)
		return -ENOMEM;
	r = cell_sealed_migrate(call, sealed);
	if (r == 0)
		r = table_insert_hooked(call, sealed->table, stored, &hook);
	/* With computed columns or triggers, the row is now the one that was stored. */
	if (r == 0 && (table_has_computed(sealed->table) || may_change_rows(call, sealed)))
		r = sealed_row_open(call, &sealed->row, stored, cell_arena(call));
	if (r == 0)
		memcpy(row, stored, sealed->row.size);
	return r;
}
