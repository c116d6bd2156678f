/* Which migrations need no walk over the rows, and how they take over backfills. */
#include "alter_rows.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/unit.h>
#include <macro.cell.h>

/* ---- whether backfills will do ---- */

/* Whether STEP leaves all stored rows and their values alone, and need not look at them. */
static bool step_keeps_rows(const struct alter *alter, const struct migration_step *step)
{
	const struct schema_column *column;

	switch (step->kind) {
	case MIGRATION_ADD_COLUMN:
		column = &alter->after.schema->columns[step->after];
		return step->count == MIGRATION_COUNT_NOTHING && !column->computed &&
		       column->fallback == SCHEMA_FALLBACK_NONE;
	case MIGRATION_RENAME_COLUMN:
	case MIGRATION_ADD_INDEX:
	case MIGRATION_DROP_INDEX:
	case MIGRATION_DROP_CHECK:
	case MIGRATION_DROP_REFERENCE: return true;
	default: return false;
	}
}

static bool keeps_rows(const struct alter *alter)
{
	for (size_t i = 0; i < alter->migration.n_steps; i++)
		if (!step_keeps_rows(alter, &alter->migration.steps[i]))
			return false;
	return true;
}

static bool index_can_backfill(const struct alter *alter, const struct schema_key *key)
{
	for (size_t i = 0; i < key->n; i++) {
		const struct table_column *column =
			alter->after.schema->columns[key->columns[i]].told;

		if (column->repeated || column->encrypted)
			return false;
	}
	return key->n <= alter->before->schema->n_columns;
}

/* Then the migration may begin with a table that only this transaction has. */
static bool is_declared_twice(const struct alter *alter)
{
	size_t n = 0;

	for (size_t i = 0; alter->together && i < alter->together->n_declared; i++)
		n += rename_is_declared(&alter->together->declared[i], alter->after.store,
					alter->after.name, alter->arena);
	return n > 1;
}

/* Shards change together, and each node changes its gossip tables by itself. */
static bool can_backfill(const struct alter *alter)
{
	const enum table_mode mode = table_mode_of(alter->after.schema->told);

	if ((mode != TABLE_LOCAL && mode != TABLE_RAFT) || alter->before->mark ||
	    expiry_is_new(alter->before->schema, alter->after.schema))
		return false;
	for (size_t i = 1; i < alter->after.n_indexes; i++)
		if (alter->is_new[i] &&
		    !index_can_backfill(alter, &alter->after.indexes[i].key))
			return false;
	return !is_declared_twice(alter);
}

/* ---- rows that break a unique index ---- */

/* A row that a backfill has failed on, as it is now. */
struct duplicate {
	struct value *values;
	struct backfill_entry entry;
};

/* 0, or CELL_STORE_ABSENT if the row is gone. */
static int duplicate_read(const struct alter *alter, const struct record_index *index,
			  struct cell_store_bytes key, struct duplicate *ret,
			  struct cell_error *err)
{
	const struct catalog_table *table = alter->before;
	struct rows_row row;
	int r = rows_get(&alter->engine->view, table, key, &row, err);

	if (r)
		return r;
	ret->values = rows_values(table, alter->arena);
	if (!ret->values)
		return no_memory(err, "a change of a table");
	r = row_decode(table->stored, row.bytes.at, row.bytes.len, ret->values, alter->arena,
		       err);
	if (r < 0)
		return r;
	return backfill_entry_of(table, index, ret->values, key, &ret->entry, err);
}

/* A backfill stops at the first two rows, so it cannot count them all. */
static int duplicates_refuse(struct alter *alter, const struct schema_key *key,
			     const struct duplicate rows[static 2], struct cell_error *err)
{
	const struct schema *before = alter->before->schema, *after = alter->after.schema;
	struct strbuf text = strbuf_new(alter->arena);
	struct alter_refusal refusal = {
		.note = "change or delete them first, or write [[db::index]]",
		.member = cell_arena_strdup(alter->arena,
					    after->columns[key->columns[0]].told->name),
		.macro = "unique",
	};

	strbuf_put(&text, "at least 2 rows have the same ");
	for (size_t i = 0; i < key->n; i++)
		strbuf_put(&text, "%s%s", i ? ", " : "",
			   personal_name_of(after->told, key->columns[i]));
	if (migration_may_name_rows(&alter->migration))
		strbuf_put(&text, "; see the rows (%s) and (%s)",
			   row_key_print(before, &before->keys[0], rows[0].values,
					 alter->arena),
			   row_key_print(before, &before->keys[0], rows[1].values,
					 alter->arena));
	refusal.text = strbuf_text(&text);
	if (!refusal.text || !refusal.member)
		return no_memory(err, "a change of a table");
	alter->report->refusals = arena_copy(alter->arena, &refusal, sizeof refusal);
	return cell_fail(err, CELL_FAILED_PRECONDITION, "%s", refusal.text);
}

/* Refuse the migration if the rows that BACKFILL has failed on still break the index KEY. */
static int duplicates_check(struct alter *alter, const struct schema_key *key,
			    const struct record_backfill *backfill, struct cell_error *err)
{
	struct duplicate rows[2];

	for (size_t i = 0; i < 2; i++) {
		int r = duplicate_read(alter, &backfill->index, backfill->duplicates[i],
				       &rows[i], err);

		if (r)
			return r < 0 ? r : 0;
	}
	if (!backfill_entry_is_same(&rows[0].entry, &rows[1].entry))
		return 0;
	return duplicates_refuse(alter, key, rows, err);
}

/* ---- taking over ---- */

static struct backfill_request request_of(const struct alter *alter,
					  const struct schema_key *key)
{
	struct backfill_request request = { .table = alter->before->id,
					    .is_unique = key->is_unique,
					    .n = (uint16_t)key->n };

	for (size_t i = 0; i < key->n; i++)
		request.columns[i] = catalog_key_column(alter->after.schema, key, i);
	return request;
}

/* A check is always undone. So it needs the entries only if they may refuse the migration. */
static bool needs_entries(const struct alter *alter, const struct schema_key *key)
{
	if (key->is_unique || alter->only_backfill)
		return true;
	return !alter->only_check && !(alter->together && alter->together->only_check);
}

/* Give INDEX the id of the one of ALL that is ready for it. */
static int index_adopt(struct alter *alter, struct catalog_index *index,
		       const struct backfills *all, struct cell_error *err)
{
	const struct backfill_request request = request_of(alter, &index->key);
	const bool is_current = alter->engine->backfills == ENGINE_BACKFILLS_CURRENT;

	for (size_t i = 0; i < all->n; i++) {
		const struct record_backfill *backfill = &all->at[i];
		int r;

		if (!backfill_is_for(backfill, &request))
			continue;
		if (backfill->state == BACKFILL_READY && is_current) {
			index->id = backfill->index.id;
			return backfill_forget(alter->engine, backfill, err);
		}
		if (!backfill->duplicates[0].at)
			continue;
		r = duplicates_check(alter, &index->key, backfill, err);
		if (r < 0)
			return r;
	}
	alter->report->missing = request;
	return cell_fail(err, CELL_ABORTED, "a new index of '%s' is not filled yet",
			 alter->after.name);
}

static int indexes_adopt(struct alter *alter, struct cell_error *err)
{
	struct catalog_index *indexes =
		array_copy(alter->arena, alter->after.indexes, alter->after.n_indexes, 0,
			   sizeof *indexes);
	struct backfills all;
	int r;

	if (!indexes)
		return no_memory(err, "a change of a table");
	alter->after.indexes = indexes;
	r = backfills_read(&alter->engine->txn, alter->before->id, alter->arena, &all, err);
	for (size_t i = 1; r == 0 && i < alter->after.n_indexes; i++)
		if (alter->is_new[i] && needs_entries(alter, &indexes[i].key))
			r = index_adopt(alter, &indexes[i], &all, err);
	return r;
}

int alter_fill(struct alter *alter, struct cell_error *err)
{
	uint64_t rows = 0;
	int r = 0;

	if (alter->before && keeps_rows(alter))
		r = apply_count(&alter->engine->view, alter->before, &rows, err);
	else if (alter->before)
		r = backfill_give_up(alter->engine, alter->before->id, alter->arena, err);
	if (r < 0)
		return r;
	alter->is_sliced = rows >= BACKFILL_MIN_ROWS && can_backfill(alter);
	if (alter->is_sliced)
		return indexes_adopt(alter, err);
	return alter->only_backfill ? 0 : alter_rows(alter, err);
}
