/* Which migrations need no walk over the rows, and how they take over backfills. */
#include "alter_rows.h"
#include "extended.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/unit.h>
#include <macro.cell.h>

/* ---- whether backfills will do ---- */

static bool has_step(const struct alter *alter, enum migration_kind kind)
{
	for (size_t i = 0; i < alter->migration.n_steps; i++)
		if (alter->migration.steps[i].kind == kind)
			return true;
	return false;
}

static bool is_filled(const struct schema_column *column)
{
	return column->computed || column->fallback != SCHEMA_FALLBACK_NONE;
}

/* Whether STEP needs no row, or only what a backfill does to them. */
static bool step_can_backfill(const struct alter *alter, const struct migration_step *step)
{
	const struct schema *before = alter->before->schema, *after = alter->after.schema;

	if (step->kind == MIGRATION_ADD_INDEX || step->kind == MIGRATION_ADD_CHECK)
		return true;
	if (step->count != MIGRATION_COUNT_NOTHING)
		return false;
	switch (step->kind) {
	case MIGRATION_ADD_COLUMN:
		/* The database may have no key yet. */
		return !after->columns[step->after].told->encrypted ||
		       !is_filled(&after->columns[step->after]);
	case MIGRATION_RETYPE_COLUMN:
		/* Both widths have the same bytes. */
		return !before->columns[step->before].told->encrypted &&
		       migration_widens(before->columns[step->before].told,
					after->columns[step->after].told);
	case MIGRATION_RENAME_COLUMN:
	case MIGRATION_DROP_COLUMN:
	case MIGRATION_SET_NULLABLE:
	case MIGRATION_SET_FALLBACK:
	case MIGRATION_SET_VALUES:
	case MIGRATION_DROP_INDEX:
	case MIGRATION_DROP_CHECK:
	case MIGRATION_DROP_REFERENCE: return true;
	default: return false;
	}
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
	for (size_t i = 0; i < alter->migration.n_steps; i++)
		if (!step_can_backfill(alter, &alter->migration.steps[i]))
			return false;
	for (size_t i = 1; i < alter->after.n_indexes; i++)
		if (alter->is_new[i] &&
		    !index_can_backfill(alter, &alter->after.indexes[i].key))
			return false;
	return !is_declared_twice(alter);
}

/* ---- new columns and checks ---- */

struct additions {
	bool are_needed; /* the rows must have a backfill */
	bool may_fail;   /* on some row */
	struct backfill_request request;
	struct extended
		extended; /* has a schema if they are needed, and backfills can do them */
};

static void additions_deinit(struct additions *additions)
{
	extended_deinit(&additions->extended);
}

static int additions_make(const struct alter *alter, struct additions *additions,
			  struct cell_error *err)
{
	const struct schema *after = alter->after.schema;
	struct table_column *columns =
		cell_arena_calloc(alter->arena, after->n_columns, sizeof *columns);
	struct table_check *checks =
		cell_arena_calloc(alter->arena, after->n_checks + 1, sizeof *checks);
	struct table_table more = { .columns = columns, .checks = checks };
	struct cell_bytes body;

	if (!columns || !checks)
		return no_memory(err, "a change of a table");
	for (size_t i = 0; i < alter->migration.n_steps; i++) {
		const struct migration_step *step = &alter->migration.steps[i];

		if (step->kind == MIGRATION_ADD_CHECK) {
			checks[more.n_checks++] = after->told->checks[step->after];
			additions->are_needed = additions->may_fail = true;
		} else if (step->kind == MIGRATION_ADD_COLUMN) {
			const struct schema_column *column = &after->columns[step->after];

			columns[more.n_columns++] = *column->told;
			additions->are_needed |=
				is_filled(column) || alter->has_undeclared_fields;
			additions->may_fail |= column->computed != NULL;
		}
	}
	body = message_encode(alter->arena, &table_table_type, &more);
	if (!body.at)
		return no_memory(err, "a change of a table");
	additions->request = (struct backfill_request){ .table = alter->before->id,
							.additions = { body.at, body.len } };
	return 0;
}

static int additions_init(struct additions *additions, const struct alter *alter,
			  struct cell_error *err)
{
	int r = additions_make(alter, additions, err);

	if (r < 0 || !additions->are_needed)
		return r;
	/* A backfill reads expressions by the old names and types. */
	if (additions->may_fail && (has_step(alter, MIGRATION_RENAME_COLUMN) ||
				    has_step(alter, MIGRATION_RETYPE_COLUMN)))
		return 0;
	r = extended_init(&additions->extended, alter->before, additions->request.additions,
			  alter->arena, err);
	return r == -ENOMEM ? r : 0;
}

static int refusal_set(struct alter *alter, struct alter_refusal refusal,
		       struct cell_error *err)
{
	if (!refusal.text || !refusal.member)
		return no_memory(err, "a change of a table");
	alter->report->refusals = arena_copy(alter->arena, &refusal, sizeof refusal);
	return cell_fail(err, CELL_FAILED_PRECONDITION, "%s", refusal.text);
}

/* Refuse the migration if the row KEY still does not fit. */
static int misfit_check(struct alter *alter, const struct extended *extended,
			struct cell_store_bytes key, struct cell_error *err)
{
	const struct schema *before = alter->before->schema;
	const struct view *view = &alter->engine->view;
	struct value *values = rows_values(&extended->table, alter->arena);
	struct strbuf text = strbuf_new(alter->arena);
	struct rows_row row;
	int r;

	if (!values)
		return no_memory(err, "a change of a table");
	r = rows_get(view, alter->before, key, &row, err);
	if (r == 0)
		r = rows_decode(view, alter->before, key, row.bytes, values, alter->arena,
				err);
	if (r != 0)
		return r < 0 ? r : 0;
	r = extended_finish(extended, alter->engine, values, alter->arena, err);
	if (r == 0 || r == -ENOMEM)
		return r;
	strbuf_put(&text, "at least 1 row does not fit: %s", err->text);
	if (migration_may_name_rows(&alter->migration))
		strbuf_put(&text, "; see the row (%s)",
			   row_key_print(before, &before->keys[0], values, alter->arena));
	return refusal_set(alter,
			   (struct alter_refusal){ .text = strbuf_text(&text),
						   .note = "change or delete such rows first",
						   .member = "",
						   .macro = "table" },
			   err);
}

/* ---- rows that break a unique index ---- */

/* A row that a backfill has failed on, as it is now. */
struct duplicate {
	struct value *values;
	struct backfill_entry entry;
};

/* 0, or CELL_STORE_ABSENT if the row is gone. */
static int duplicate_read(const struct alter *alter, const struct catalog_table *table,
			  const struct record_index *index, struct cell_store_bytes key,
			  struct duplicate *ret, struct cell_error *err)
{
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
	return refusal_set(alter, refusal, err);
}

/* Refuse the migration if the rows that BACKFILL has failed on still break the index KEY. */
static int duplicates_check(struct alter *alter, const struct catalog_table *table,
			    const struct schema_key *key,
			    const struct record_backfill *backfill, struct cell_error *err)
{
	struct duplicate rows[2];

	for (size_t i = 0; i < 2; i++) {
		int r = duplicate_read(alter, table, &backfill->index,
				       backfill->duplicates[i], &rows[i], err);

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

static bool is_ready(const struct alter *alter, const struct record_backfill *backfill)
{
	return backfill->state == BACKFILL_READY &&
	       alter->engine->backfills == ENGINE_BACKFILLS_CURRENT;
}

static int missing_report(struct alter *alter, const struct backfill_request *request,
			  struct cell_error *err)
{
	alter->report->missing = *request;
	return cell_fail(err, CELL_ABORTED, "a new column or index of '%s' is not filled yet",
			 alter->after.name);
}

/* A check is always undone. So it needs only the backfills that may refuse the migration. */
static bool is_check(const struct alter *alter)
{
	if (alter->only_backfill)
		return false;
	return alter->only_check || (alter->together && alter->together->only_check);
}

static bool is_new_column(const struct alter *alter, const struct schema_column *column)
{
	return schema_column_by_number(alter->before->schema, column->told->number) < 0;
}

static bool needs_entries(const struct alter *alter, size_t index)
{
	const struct schema_key *key = &alter->after.indexes[index].key;

	if (!alter->is_new[index] || !is_check(alter))
		return alter->is_new[index];
	for (size_t i = 0; i < key->n; i++) {
		const struct schema_column *column =
			&alter->after.schema->columns[key->columns[i]];

		if (column->fallback == SCHEMA_FALLBACK_UUID && is_new_column(alter, column))
			return false;
	}
	return key->is_unique;
}

static bool needs_rows(const struct alter *alter, const struct additions *additions)
{
	if (!additions->are_needed || additions->may_fail || !is_check(alter))
		return additions->are_needed;
	for (size_t i = 1; i < alter->after.n_indexes; i++) {
		const struct schema_key *key = &alter->after.indexes[i].key;

		for (size_t k = 0; needs_entries(alter, i) && k < key->n; k++)
			if (is_new_column(alter,
					  &alter->after.schema->columns[key->columns[k]]))
				return true;
	}
	return false;
}

/* BACKFILL is that of the table's rows, or NULL. */
static int rows_adopt(struct alter *alter, const struct additions *additions,
		      const struct record_backfill *backfill, struct cell_error *err)
{
	int r = 0;

	if (!backfill || !backfill_is_for(backfill, &additions->request))
		return missing_report(alter, &additions->request, err);
	if (is_ready(alter, backfill))
		return backfill_forget(alter->engine, backfill, err);
	if (backfill->duplicates[0].at)
		r = misfit_check(alter, &additions->extended, backfill->duplicates[0], err);
	return r ?: missing_report(alter, &additions->request, err);
}

/* Give INDEX the id of the one of ALL that is ready for it. The rows are stored as in TABLE.
 */
static int index_adopt(struct alter *alter, const struct catalog_table *table,
		       struct catalog_index *index, const struct backfills *all,
		       struct cell_error *err)
{
	const struct backfill_request request = request_of(alter, &index->key);

	for (size_t i = 0; i < all->n; i++) {
		const struct record_backfill *backfill = &all->at[i];
		int r;

		if (!backfill_is_for(backfill, &request))
			continue;
		if (is_ready(alter, backfill)) {
			index->id = backfill->index.id;
			return backfill_forget(alter->engine, backfill, err);
		}
		if (!backfill->duplicates[0].at)
			continue;
		r = duplicates_check(alter, table, &index->key, backfill, err);
		if (r < 0)
			return r;
	}
	return missing_report(alter, &request, err);
}

static int backfills_adopt(struct alter *alter, const struct additions *additions,
			   const struct backfills *all, struct cell_error *err)
{
	const struct catalog_table *table = alter->before;
	struct catalog_index *indexes =
		array_copy(alter->arena, alter->after.indexes, alter->after.n_indexes, 0,
			   sizeof *indexes);
	int r = 0;

	if (!indexes)
		return no_memory(err, "a change of a table");
	alter->after.indexes = indexes;
	if (needs_rows(alter, additions)) {
		r = rows_adopt(alter, additions, backfills_find_rows(all, table->id), err);
		table = &additions->extended.table;
	}
	for (size_t i = 1; r == 0 && i < alter->after.n_indexes; i++)
		if (needs_entries(alter, i))
			r = index_adopt(alter, table, &indexes[i], all, err);
	return r;
}

static int fill_sliced(struct alter *alter, const struct additions *additions,
		       const struct backfills *all, struct cell_error *err)
{
	const uint32_t id = alter->before->id;
	const struct record_backfill *rows = backfills_find_rows(all, id);
	const bool drops = has_step(alter, MIGRATION_DROP_COLUMN);
	int r = backfills_adopt(alter, additions, all, err);

	if (r < 0)
		return r;
	/* The log of changes has the rows in their old form. */
	if (drops || (additions->are_needed && has_step(alter, MIGRATION_ADD_COLUMN)))
		alter->after.log_from = alter->engine->meta.version;
	if (drops)
		return backfill_remove(alter->engine, id, 0, alter->arena, err);
	/* Those of another migration were made for the old columns. */
	if (rows && alter->migration.n_steps)
		return backfill_give_up(alter->engine, id, alter->arena, err);
	return 0;
}

int alter_fill(struct alter *alter, struct cell_error *err)
{
	cell_cleanup(additions_deinit) struct additions additions = { .are_needed = false };
	const struct record_backfill *of_rows;
	struct backfills all;
	uint64_t rows = 0;
	int r;

	if (!alter->before)
		return 0;
	r = backfills_read(&alter->engine->txn, alter->before->id, alter->arena, &all, err);
	if (r == 0)
		r = apply_count(&alter->engine->view, alter->before, &rows, err);
	if (r < 0)
		return r;
	of_rows = backfills_find_rows(&all, alter->before->id);
	alter->has_undeclared_fields = of_rows && of_rows->state != BACKFILL_FAILED;
	if (rows >= BACKFILL_MIN_ROWS && can_backfill(alter)) {
		r = additions_init(&additions, alter, err);
		if (r < 0)
			return r;
		alter->is_sliced = !additions.are_needed || additions.extended.schema;
	}
	if (alter->is_sliced)
		return fill_sliced(alter, &additions, &all, err);
	if (alter->only_backfill)
		return 0;
	if (alter->migration.n_steps)
		r = backfill_give_up(alter->engine, alter->before->id, alter->arena, err);
	return r ?: alter_rows(alter, err);
}
