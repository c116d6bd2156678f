/*
 * ALTER TABLE can add, rename and drop a column. Other changes copy the rows into a new
 * table. An adopted table is never copied, since it may have rules that no declaration knows.
 */
#include "table.h"

#include "../file/catalog.h"
#include "../file/rows.h"
#include "../sql/ddl.h"
#include "adopt.h"
#include "dependents.h"
#include "indexes.h"

#include <cell/internal/driver/provision.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/nested.h>

#define COPY DDL_OWN "copy"

int table_create(struct db *db, void *userdata)
{
	struct table_work *work = userdata;
	struct driver_view *view = work->to;
	struct db_result found;
	int r = db_run(
		db,
		"SELECT type, (SELECT name FROM _cell_tables WHERE name = ?1 COLLATE NOCASE) "
		"FROM pragma_table_list(?1)",
		DB_ARGS(db_text(LAYOUT_NAME(view))), &found);

	if (r)
		return r;
	view->is_adopted = found.n > 0;
	if (!found.n)
		r = db_run(db, ddl_table(view->schema, LAYOUT_NAME(view), db->env.arena),
			   DB_NO_ARGS, NULL);
	else if (found.rows[0][1].bytes)
		r = cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
			      "SQLite ignores case in names, and table %s exists",
			      db_text_of(found.rows[0][1]));
	else if (strcmp(db_text_of(found.rows[0][0]), "table") != 0)
		r = cell_fail(
			db->env.err, CELL_FAILED_PRECONDITION,
			"%s is a view or belongs to a virtual table, so it cannot be adopted",
			view->name);
	else
		r = adopt_check(db, work);
	return r ?: indexes_drop_unused(db, view->schema) ?: indexes_create_missing(db, view->schema);
}

/* ---- copies ---- */

struct converter {
	struct driver_sink sink;
	struct db *db;
	const struct table_work *work;
	bool is_in_place;
};

/* The place in `to` of column I, if that is a float whose doubles a copy keeps; or -1. */
static int kept_find(const struct table_work *work, size_t i)
{
	const struct driver_view *to = work->to;
	const int next =
		schema_column_by_number(to->schema, work->from->columns[i].told->number);

	if (next < 0 || !float_may_be_double(work->from, i) ||
	    !float_may_be_double(to, (size_t)next) || to->schema->columns[next].computed ||
	    to->schema->columns[next].is_key)
		return -1;
	return next;
}

/* ROW is the copy of BEFORE, which has only the floats that were read. Give it the stored
 * numbers. A float that becomes a double has another `stored`, and was read with all digits.
 */
static int digits_keep(const struct converter *c, const struct value *before,
		       struct value *row)
{
	const struct driver_view *from = c->work->from;
	int r = 0;

	for (size_t i = 0; !r && !c->is_in_place && i < from->schema->n_columns; i++) {
		const int next = kept_find(c->work, i);

		if (from->columns[i].stored != from->columns[i].told ||
		    !float_is_noted(from, i))
			continue;
		if (next < 0)
			return float_refuse_change(from, i, c->db->env.err);
		if (before[i].kind == VALUE_REAL)
			r = rows_doubles(c->db, from, i, before, &row[next]);
	}
	return r;
}

static int rows_convert(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	struct converter *c = cell_container_of(sink, struct converter, sink);
	const struct driver_env *env = &c->db->env;
	const struct cell_arena_mark mark = cell_arena_mark(env->arena);
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		struct value *row;

		r = driver_convert(env, c->work->from, c->work->to, rows[i].values, &row)
			    ?: digits_keep(c, rows[i].values, row);
		if (!r)
			r = rows_write(c->db, c->work->to, NULL, c->is_in_place ? row : NULL,
				       row, &(struct rows_outcome){ 0 });
		cell_arena_rewind(env->arena, mark);
	}
	return r;
}

/* Write each row of `from` into RELATION, as one of `to`. */
static int convert_into(struct db *db, struct table_work *work, const char *relation)
{
	const struct driver_scan all = { .view = work->from,
					 .key = work->from->schema->keys };
	struct converter converter = { .sink.take = rows_convert,
				       .db = db,
				       .work = work,
				       .is_in_place = relation == work->from->relation };
	const char *own = work->to->relation;
	int r;

	work->to->relation = relation;
	r = rows_bind(db, work->store, work->to) ?: rows_scan(db, &all, &converter.sink);
	work->to->relation = own;
	return r;
}

/* Without the legacy mode, a view of the dropped table would fail the rename. */
static int copy_install(struct db *db, const struct driver_view *view)
{
	int r = db_run(
		db,
		"UPDATE sqlite_sequence SET seq = (SELECT max(seq) FROM sqlite_sequence "
		"WHERE name IN (?1, '" COPY "')) WHERE name = '" COPY "'",
		DB_ARGS(db_text(LAYOUT_NAME(view))), NULL);

	if (r)
		return r;
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, 1, NULL);
	r = db_exec(db, "DROP TABLE %s", view->relation)
		    ?: db_exec(db, "ALTER TABLE " COPY " RENAME TO %s", view->relation);
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, 0, NULL);
	return r;
}

static bool loses_a_name(const struct migration *migration)
{
	for (size_t i = 0; i < migration->n_steps; i++)
		if (migration->steps[i].kind == MIGRATION_RENAME_COLUMN ||
		    migration->steps[i].kind == MIGRATION_DROP_COLUMN)
			return true;
	return false;
}

/* The indexes and triggers of other tools are made again. */
static int copy(struct db *db, struct table_work *work)
{
	struct db_result others;
	int r = db_run(db,
		       "SELECT sql, name FROM sqlite_schema WHERE tbl_name = ?1 COLLATE NOCASE AND "
		       "type <> 'table' AND sql NOT NULL AND name NOT GLOB '" DDL_OWN "*'",
		       DB_ARGS(db_text(LAYOUT_NAME(work->to))), &others)
			?: adopt_check_no_others(db, work->from);

	if (r)
		return r;
	if (others.n && loses_a_name(work->migration))
		return cell_fail(
			db->env.err, CELL_FAILED_PRECONDITION,
			"this change could break the index or trigger '%s'; rename and drop columns in a build of their own",
			db_text_of(others.rows[0][1]));
	r = dependents_check(db, work, true);
	if (r)
		return r;
	r = db_run(db, ddl_table(work->to->schema, COPY, db->env.arena), DB_NO_ARGS, NULL)
		?: convert_into(db, work, COPY) ?: copy_install(db, work->to);
	for (size_t i = 0; !r && i < others.n; i++)
		r = db_exec(db, "%s", db_text_of(others.rows[i][0]));
	return r;
}

/* ---- migrations ---- */

/* Whether all rows get the same value, which ADD COLUMN can give them. */
static bool is_constant(const struct schema_column *column)
{
	if (column->computed || column->told->serial || column->is_key)
		return false;
	if (column->fallback == SCHEMA_FALLBACK_NONE && column->told->nullable)
		return true;
	return !column->told->encrypted &&
	       (column->fallback == SCHEMA_FALLBACK_VALUE || column->told->repeated);
}

static bool changes_json(const struct table_column *before, const struct table_column *after)
{
	return nested_lacks(before, after) && !floats_become_doubles(before, after);
}

static bool needs_copy(const struct table_work *work, const struct migration_step *step)
{
	switch (step->kind) {
	case MIGRATION_ADD_COLUMN:
		return !is_constant(&work->to->schema->columns[step->after]);
	case MIGRATION_SET_COMPUTED:
	case MIGRATION_SET_ENCRYPTED: return true;
	/* An adopted table keeps its definition, and only has to fit. */
	case MIGRATION_RETYPE_COLUMN:
		return !work->to->is_adopted ||
		       changes_json(work->from->columns[step->before].told,
				    work->to->columns[step->after].told);
	case MIGRATION_SET_NULLABLE:
	case MIGRATION_SET_REQUIRED:
	case MIGRATION_SET_FALLBACK:
	case MIGRATION_CHANGE_KEY:
	case MIGRATION_RENUMBER_COLUMN: return !work->to->is_adopted;
	default: return false;
	}
}

/* Another tool may have taken the step already. Then *IS_FOREIGN is set. */
static int alter(struct db *db, const struct table_work *work,
		 const struct migration_step *step, bool *is_foreign)
{
	const struct driver_view *from = work->from, *to = work->to;
	const bool adds = step->kind == MIGRATION_ADD_COLUMN;
	const char *name, *definition;
	bool has;
	int r;

	if (!adds && step->kind != MIGRATION_RENAME_COLUMN &&
	    step->kind != MIGRATION_DROP_COLUMN)
		return 0;
	name = adds ? to->columns[step->after].name : from->columns[step->before].name;
	r = adopt_has_column(db, to, name, &has);
	if (r || has == adds) {
		*is_foreign = true;
		return r;
	}
	if (step->kind == MIGRATION_DROP_COLUMN)
		return dependents_drop_column(db, to, name);
	if (step->kind == MIGRATION_RENAME_COLUMN)
		return db_exec(db, "ALTER TABLE %s RENAME COLUMN \"%s\" TO %s", to->relation,
			       name, to->columns[step->after].quoted);
	definition = ddl_column(to->schema, (size_t)step->after, db->env.arena);
	if (!definition)
		return db_no_memory(db);
	return db_exec(db, "ALTER TABLE %s ADD COLUMN %s", to->relation, definition);
}

static int columns_change(struct db *db, struct table_work *work)
{
	const struct migration *migration = work->migration;
	bool is_foreign = work->to->is_adopted;
	int r;

	for (size_t i = 0; i < migration->n_steps; i++) {
		if (!needs_copy(work, &migration->steps[i]))
			continue;
		if (!work->to->is_adopted)
			return copy(db, work);
		work->member = migration->steps[i].member;
		return cell_fail(
			db->env.err, CELL_FAILED_PRECONDITION,
			"'%s' needs a new value in each row, and a build does not rewrite the adopted table %s",
			work->member, work->to->name);
	}
	r = dependents_check(db, work, false);
	for (size_t i = 0; !r && i < migration->n_steps; i++)
		r = alter(db, work, &migration->steps[i], &is_foreign);
	if (r || !is_foreign)
		return r;
	return adopt_check(db, work);
}

int table_migrate(struct db *db, void *userdata)
{
	struct table_work *work = userdata;
	const struct schema *schema = work->to->schema;

	return indexes_drop_unused(db, schema) ?: columns_change(db, work) ?: indexes_create_missing(db, schema);
}

/* Encrypted values are bound to the table's name. The names of indexes have it, too. */
int table_rename(struct db *db, void *userdata)
{
	struct table_work *work = userdata;
	const struct driver_view *from = work->from, *to = work->to;
	int r = from->has_encrypted ? convert_into(db, work, from->relation) : 0;

	if (!r && strcmp(from->store, to->store) != 0)
		r = catalog_move(db, LAYOUT_NAME(from), from->store, to->store);
	if (r || strcmp(from->name, to->name) == 0)
		return r;
	r = db_exec(db, "ALTER TABLE %s RENAME TO %s", from->relation, to->relation);
	if (r)
		return r;
	return catalog_rename(db, LAYOUT_NAME(from), LAYOUT_NAME(to)) ?: indexes_drop_unused(db, to->schema)
		?: indexes_create_missing(db, to->schema);
}

static int empty_check(struct db *db, const char *name)
{
	const char *sql =
		cell_arena_printf(db->env.arena, "SELECT 1 FROM \"%s\" LIMIT 1", name);
	struct db_result found;
	int r = sql ? db_run(db, sql, DB_NO_ARGS, &found) : db_no_memory(db);

	if (r || !found.n)
		return r;
	return cell_fail(db->env.err, CELL_FAILED_PRECONDITION, "table '%s' has rows", name);
}

int table_drop(struct db *db, void *userdata)
{
	const struct table_dropping *dropping = userdata;
	int r = dropping->only_empty ? empty_check(db, dropping->name) : 0;

	if (r)
		return r;
	return db_exec(db, "DROP TABLE \"%s\"", dropping->name)
		       ?: catalog_forget(db, dropping->name);
}
