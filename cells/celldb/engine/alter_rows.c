#include "alter_rows.h"

#include "../storage/entries.h"
#include "../storage/ties.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/unit.h>
#include <cell/internal/table/versions.h>
#include <string.h>

/* From so many rows on, their changes take megabytes, and seldom fit the journal. */
#define MANY_ROWS 20000

struct work {
	struct alter *alter;
	struct view view;
	bool rewrites, has_new_expiry;
	const char *wrong_unit; /* of some time in that column; or NULL */
	uint64_t rows;
	/* the row at hand */
	struct cell_store_bytes key;
	struct rows_row row;
	struct value *was, *is;
	const bool *unfit; /* by column of the new schema */
};

/* ---- whether it is needed ---- */

static bool rewrites(const struct alter *alter, const struct migration_step *step)
{
	const struct schema_column *column;

	switch (step->kind) {
	case MIGRATION_ADD_COLUMN:
		column = &alter->after.schema->columns[step->after];
		return column->fallback != SCHEMA_FALLBACK_NONE || column->computed ||
		       alter->has_undeclared_fields;
	case MIGRATION_DROP_COLUMN:
	case MIGRATION_RETYPE_COLUMN:
	case MIGRATION_SET_REQUIRED:
	case MIGRATION_SET_COMPUTED:
	case MIGRATION_SET_ENCRYPTED: return true;
	default: return false;
	}
}

/* ---- one row ---- */

/* Convert the values of the columns that stay. */
static void values_convert(struct work *work, bool *unfit)
{
	struct alter *alter = work->alter;
	const struct schema *before = alter->before->schema, *after = alter->after.schema;

	for (size_t i = 0; i < after->n_columns; i++) {
		const struct table_column *is = after->columns[i].told;
		int was = schema_column_by_number(before, is->number);

		if (was >= 0 && work->was[was].kind != VALUE_NULL)
			unfit[i] = !migration_convert(before->columns[was].told, is,
						      &work->was[was], &work->is[i], alter->arena);
	}
}

/* The row by the new schema, as far as there are values for it. */
static int row_convert(struct work *work, bool *unfit, struct cell_error *err)
{
	struct alter *alter = work->alter;
	const struct schema *before = alter->before->schema, *after = alter->after.schema;
	struct draft_moment moment = { .now_us = alter->engine->now_us,
				       .fill_random = alter->engine->options.fill_random };
	struct row_moment finish = { .now_us = moment.now_us };
	int r;

	values_convert(work, unfit);
	for (size_t i = 0; i < after->n_columns; i++)
		if (schema_column_by_number(before, after->columns[i].told->number) < 0)
			draft_fall_back(&after->columns[i], &moment, alter->arena,
					&work->is[i]);
	if (alter->after.has_uuid)
		moment.fill_random(finish.random);
	r = row_finish(after, work->is, false, &finish, alter->arena, err);
	if (r == -ENOMEM)
		return r;
	if (r < 0 && !alter->row_error.code)
		alter->row_error = *err;
	work->unfit = unfit;
	return 0;
}

static bool violates(struct work *work, const struct expression *check)
{
	struct cell_error err;
	struct value value;

	if (expression_value(check, work->is, &value, work->alter->arena, &err) < 0)
		return true;
	return value.kind == VALUE_BOOL && !value.boolean;
}

/* Whether what the row refers to is not there. The table itself is looked at as it was. */
static int is_orphan(struct work *work, const struct table_reference *declaration, bool *ret,
		     struct cell_error *err)
{
	struct alter *alter = work->alter;
	const struct catalog_table *parent =
		catalog_by_name(work->view.catalog, alter->after.is_shared,
				alter->after.store, declaration->table);
	int column = schema_column_by_number(alter->after.schema, declaration->column),
	    target;
	struct cell_store_bytes found;
	struct layout_key place;
	struct value *values;
	size_t index = 0;
	int r;

	*ret = false;
	if (column < 0 || work->is[column].kind == VALUE_NULL)
		return 0;
	*ret = true;
	if (!parent)
		return 0;
	target = *declaration->ref_column
			 ? schema_column_by_name(parent->schema, declaration->ref_column)
			 : parent->indexes[0].key.columns[0];
	while (index < parent->n_indexes &&
	       !(parent->indexes[index].key.n == 1 &&
		 parent->indexes[index].key.columns[0] == target &&
		 (index == 0 || parent->indexes[index].key.is_unique)))
		index++;
	values = rows_values(parent, alter->arena);
	if (!values)
		return no_memory(err, "a change of a table");
	if (target < 0 || index == parent->n_indexes)
		return 0;
	values[target] = work->is[column];
	if (index) {
		r = rows_index_key(parent, index, values, (struct cell_store_bytes){ "", 0 },
				   &place, err);
	} else {
		r = rows_key(parent, values, alter->arena, &found, err);
		if (r == 0)
			rows_place(parent, found, &place);
	}
	if (r == 0)
		r = cell_store_get(work->view.txn, layout_bytes(&place), &found, err);
	*ret = r == CELL_STORE_ABSENT;
	return r < 0 ? r : 0;
}

static int step_count(struct work *work, struct migration_step *step, struct cell_error *err)
{
	const struct value *was =
		step->before >= 0 && work->was ? &work->was[step->before] : NULL;
	struct value same;
	bool counts = false;
	int r = 0;

	switch (step->count) {
	case MIGRATION_COUNT_NOTHING:
	case MIGRATION_COUNT_DUPLICATES: break;
	case MIGRATION_COUNT_ROWS: counts = true; break;
	case MIGRATION_COUNT_HELD:
		counts = was && was->kind != VALUE_NULL &&
			 !(was->kind == VALUE_LIST && !was->len);
		break;
	case MIGRATION_COUNT_NULLS: counts = was && was->kind == VALUE_NULL; break;
	case MIGRATION_COUNT_UNFIT:
		counts = step->lasting ? was && !migration_convert(step->lasting,
								   step->lasting, was, &same, work->alter->arena)
				       : work->unfit[step->after];
		break;
	case MIGRATION_COUNT_VIOLATIONS: counts = violates(work, step->check); break;
	case MIGRATION_COUNT_ORPHANS:
		r = is_orphan(work, &work->alter->after.schema->told->references[step->after],
			      &counts, err);
		break;
	}
	step->n += r == 0 && counts;
	return r;
}

/* Name the row at hand, and the earlier one with the key OTHER. */
static int rows_name(struct work *work, struct migration_step *step,
		     struct cell_store_bytes other, struct cell_error *err)
{
	struct alter *alter = work->alter;
	const struct schema *after = alter->after.schema;
	const struct catalog_table *as = work->rewrites ? &alter->after : alter->before;
	struct value *stored = rows_values(as, alter->arena);
	struct value *key = rows_values(&alter->after, alter->arena);
	struct rows_row row;
	int r;

	if (!stored || !key)
		return no_memory(err, "a change of a table");
	r = rows_get(&work->view, as, other, &row, err);
	if (r == 0)
		r = rows_decode(&work->view, as, other, row.bytes, stored, alter->arena, err);
	if (r != 0)
		return r < 0 ? r : 0;
	for (size_t i = 0; i < after->n_columns; i++) {
		const int at = schema_column_by_number(as->schema, after->columns[i].told->number);

		if (at >= 0)
			key[i] = stored[at];
	}
	migration_name_rows(&alter->migration, step, key, work->is, alter->arena);
	return 0;
}

/* The row at hand has the same values in INDEX as the one with the key OTHER. */
static int duplicate(struct work *work, const struct schema_key *index,
		     struct cell_store_bytes other, struct cell_error *err)
{
	struct migration *migration = &work->alter->migration;

	for (size_t i = 0; i < migration->n_steps; i++) {
		struct migration_step *step = &migration->steps[i];

		if (step->count != MIGRATION_COUNT_DUPLICATES ||
		    migration->after->keys[step->after].columns != index->columns)
			continue;
		/* After an error, only some rows have their new form. */
		if (step->n++ == 0 && !work->alter->row_error.code)
			return rows_name(work, step, other, err);
	}
	return 0;
}

static int entries_add(struct work *work, struct cell_error *err)
{
	struct alter *alter = work->alter;
	int r = 0;

	for (size_t i = 1; r == 0 && alter->has_new && i < alter->after.n_indexes; i++) {
		struct cell_store_bytes other;
		struct layout_key place;

		if (!alter->is_new[i])
			continue;
		if (ties_has_hash(&alter->after, i, work->is, work->key))
			alter->engine->meta.has_hashes = true;
		r = rows_index_key(&alter->after, i, work->is, work->key, &place, err);
		if (r == 0)
			r = cell_store_get(work->view.txn, layout_bytes(&place), &other, err);
		if (r == 0)
			r = duplicate(work, &alter->after.indexes[i].key, other, err);
		else if (r == CELL_STORE_ABSENT)
			r = cell_store_put(work->view.txn, layout_bytes(&place), work->key,
					   err);
	}
	return r;
}

static void unit_check(struct work *work)
{
	const struct value *time = &work->is[expiry_column(work->alter->after.schema)];

	if (time_range_has(UNIT_COARSE, time))
		work->wrong_unit = UNIT_COARSE.unit;
	else if (time_range_has(UNIT_FINE, time))
		work->wrong_unit = UNIT_FINE.unit;
}

/* Count the older version WAS of the row at hand, for each step that would lose a value. */
static int version_count(const struct work *work, struct value *was, struct cell_error *err)
{
	struct alter *alter = work->alter;
	const struct schema *after = alter->after.schema;
	bool *unfit = cell_arena_calloc(alter->arena, after->n_columns, sizeof *unfit);
	struct work version = { .alter = alter,
				.was = was,
				.is = rows_values(&alter->after, alter->arena),
				.unfit = unfit };
	int r = 0;

	if (!unfit || !version.is)
		return no_memory(err, "a change of a table");
	values_convert(&version, unfit);
	for (size_t i = 0; r == 0 && i < alter->migration.n_steps; i++) {
		struct migration_step *step = &alter->migration.steps[i];

		if (step->count == MIGRATION_COUNT_HELD ||
		    step->count == MIGRATION_COUNT_UNFIT)
			r = step_count(&version, step, err);
	}
	return r;
}

/* A row of a custom table holds its older versions. */
static int versions_count(const struct work *work, struct cell_error *err)
{
	const struct catalog_table *before = work->alter->before;
	struct cell_arena *arena = work->alter->arena;
	const struct value *hidden = &work->was[table_versions_column(before->schema->told)];
	struct versions versions;
	struct cell_bytes bytes;
	int r = 0;

	if (hidden->kind == VALUE_NULL)
		return 0;
	if (!versions_read(hidden->bytes, hidden->len, &versions))
		return cell_fail(err, CELL_DATA_LOSS, "%s." VERSIONS_COLUMN " is damaged",
				 before->name);
	while (r == 0 && versions_next(&versions.others, &bytes)) {
		struct value *was = rows_values(before, arena);

		if (!was)
			return no_memory(err, "a change of a table");
		r = row_decode(before->schema, bytes.at, bytes.len, was, arena, err);
		if (r == 0)
			r = version_count(work, was, err);
	}
	return r;
}

/* KEY and VALUE are copies. */
static int row_alter(struct work *work, struct cell_error *err)
{
	struct alter *alter = work->alter;
	bool *unfit = cell_arena_calloc(alter->arena, alter->after.schema->n_columns,
					sizeof *unfit);
	int r;

	work->was = rows_values(alter->before, alter->arena);
	work->is = rows_values(&alter->after, alter->arena);
	if (!unfit || !work->was || !work->is)
		return no_memory(err, "a change of a table");
	r = rows_decode(&work->view, alter->before, work->key, work->row.bytes, work->was,
			alter->arena, err);
	if (r == 0)
		r = row_convert(work, unfit, err);
	if (r == 0 && work->has_new_expiry)
		unit_check(work);
	for (size_t i = 0; r == 0 && i < alter->migration.n_steps; i++)
		r = step_count(work, &alter->migration.steps[i], err);
	if (r == 0 && table_is_custom(alter->before->schema->told))
		r = versions_count(work, err);
	if (r == 0)
		r = entries_add(work, err);
	if (r == 0 && work->rewrites && !alter->row_error.code)
		r = rows_rewrite(&work->view, &alter->after, work->key, &work->row, work->is,
				 alter->arena, err);
	return r;
}

/* ---- all rows ---- */

static int copy(struct cell_arena *arena, struct cell_store_bytes from,
		struct cell_store_bytes *ret, struct cell_error *err)
{
	*ret = (struct cell_store_bytes){ arena_copy(arena, from.at, from.len), from.len };
	if (!ret->at)
		return no_memory(err, "a change of a table");
	return 0;
}

static int entry_alter(struct work *work, struct cell_store_bytes key,
		       struct cell_store_bytes value, struct cell_error *err)
{
	struct cell_arena *arena = work->alter->arena;
	struct cell_store_bytes own = { (const uint8_t *)key.at + LAYOUT_ROWS_SIZE,
					key.len - LAYOUT_ROWS_SIZE };
	int r = copy(arena, own, &work->key, err);

	/* Writing moves what the store gave. */
	if (r == 0)
		r = copy(arena, value, &value, err);
	if (r == 0)
		r = rows_split(value, &work->row, err);
	if (r < 0)
		return r;
	return row_alter(work, err);
}

static int unit_report(struct alter *alter, const char *unit, struct cell_error *err)
{
	const struct catalog_table *table = &alter->after;
	const char *column = table->schema->columns[expiry_column(table->schema)].told->name;
	const struct alter_refusal refusal = {
		.text = cell_arena_printf(alter->arena, UNIT_TEXT, column, table->store,
					  table->name, unit),
		.note = "",
		.member = cell_arena_strdup(alter->arena, column),
		.macro = "expires",
	};

	alter->report->wrong_unit = arena_copy(alter->arena, &refusal, sizeof refusal);
	if (!refusal.text || !refusal.member || !alter->report->wrong_unit)
		return no_memory(err, "a change of a table");
	return 0;
}

int alter_rows_expect(struct engine *engine, const struct catalog_table *table,
		      struct cell_error *err)
{
	uint64_t rows = 0;
	int r = apply_count(&engine->view, table, &rows, err);

	if (r == 0 && rows >= MANY_ROWS)
		return cell_store_make_direct(&engine->txn, err);
	return r;
}

int alter_rows(struct alter *alter, struct cell_error *err)
{
	struct work work = { .alter = alter, .view = alter->engine->view };
	bool is_needed = alter->has_new;
	struct layout_key begin;
	struct entries all = { .txn = &alter->engine->txn, .begin = &begin };
	int r;

	for (size_t i = 0; i < alter->migration.n_steps; i++) {
		work.rewrites = work.rewrites || rewrites(alter, &alter->migration.steps[i]);
		is_needed = is_needed ||
			    alter->migration.steps[i].count != MIGRATION_COUNT_NOTHING;
	}
	/* Encrypted values are bound to the table's store and name. */
	if (alter->before && alter->before->has_sealed && alter_is_renaming(alter))
		work.rewrites = true;
	if (!alter->before)
		return 0;
	work.has_new_expiry = expiry_is_new(alter->before->schema, alter->after.schema);
	if (!is_needed && !work.rewrites && !work.has_new_expiry)
		return 0;
	if (work.rewrites)
		alter->after.log_from = alter->engine->meta.version;
	layout_rows(&begin, alter->before->id);
	r = work.rewrites || alter->has_new
		    ? alter_rows_expect(alter->engine, alter->before, err)
		    : 0;
	if (r == 0)
		r = backfill_give_up(alter->engine, alter->before->id, alter->arena, err);
	while (entries_step(&all, &r, err)) {
		struct cell_arena_mark mark = cell_arena_mark(alter->arena);

		r = entry_alter(&work, all.key, all.value, err);
		cell_arena_rewind(alter->arena, mark);
	}
	if (r == 0 && work.wrong_unit)
		return unit_report(alter, work.wrong_unit, err);
	return r;
}

int alter_drop(struct engine *engine, const struct layout_key *begin, struct cell_error *err)
{
	struct entries all = { .txn = &engine->txn, .begin = begin };
	int r = 0;

	while (entries_step(&all, &r, err)) {
		struct layout_key place = { .len = 0 };

		(void)layout_append(&place, all.key.at, all.key.len);
		r = cell_store_delete(&engine->txn, layout_bytes(&place), err);
	}
	return r;
}
