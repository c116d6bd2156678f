/*
 * ALTER TABLE renames a column in indexes, triggers and views, and a copy does not. Its check
 * of a dropped column misses UPDATE OF, and the columns that a trigger writes.
 */
#include "dependents.h"

#include "../layout.h"
#include "../sql/ddl.h"

#include <cell/internal/table/personal.h>

#define HAS_WORD(word)                                                                       \
	"(lower(sql) || ' ') GLOB '*[^a-z0-9_]' || lower(" word ") || '[^a-z0-9_]*'"

/* A NATURAL JOIN uses a column without naming it. ?2 is the column, or "" for only those. */
static const char find_sql[] =
	"SELECT type, name FROM sqlite_schema WHERE name NOT GLOB '" DDL_OWN "*' "
	"AND (type IN ('trigger', 'view') OR (type = 'index' AND ?3)) AND " HAS_WORD(
		"?1") " AND ((?2 <> '' AND " HAS_WORD("?2") ") OR " HAS_WORD("'natural'") ")";

/* Refuse the change of the column NAME if an object has WORD, as in find_sql. */
static int column_check(struct db *db, const struct table_work *work, const char *name,
			const char *word, bool with_indexes)
{
	struct db_result found;
	int r = db_run(db, find_sql,
		       DB_ARGS(db_text(LAYOUT_NAME(work->to)), db_text(word),
			       db_int(with_indexes)),
		       &found);

	if (r || !found.n)
		return r;
	return cell_fail(
		db->env.err, CELL_FAILED_PRECONDITION,
		"this change of column '%s' could break the %s '%s'; drop that first, "
		"and make it again after this change",
		name, db_text_of(found.rows[0][0]), db_text_of(found.rows[0][1]));
}

static int step_check(struct db *db, const struct table_work *work,
		      const struct migration_step *step, bool copies)
{
	const bool renames = step->kind == MIGRATION_RENAME_COLUMN;
	const char *name;

	if (!renames && step->kind != MIGRATION_DROP_COLUMN &&
	    step->kind != MIGRATION_SET_ENCRYPTED)
		return 0;
	name = work->from->columns[step->before].name;
	return column_check(db, work, name, renames && !copies ? "" : name, copies);
}

int dependents_check(struct db *db, const struct table_work *work, bool copies)
{
	const struct table_table *was = work->from->schema->told,
				 *is = work->to->schema->told;
	int r = 0;

	for (size_t i = 0; !r && i < work->migration->n_steps; i++)
		r = step_check(db, work, &work->migration->steps[i], copies);
	/* Personal data moves to other columns, and leaves its own empty. */
	for (size_t i = 0; !r && work->to->is_adopted && i < was->n_columns; i++) {
		const char *name = was->columns[i].name;

		if (personal_is_member(is, name) && !personal_is_member(was, name))
			r = column_check(db, work, name, name, true);
	}
	return r;
}

static const char definition_sql[] =
	"SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?1 COLLATE NOCASE";

/* The columns of table ?1 that the part ?2 of its former definition names behind a CHECK. */
static const char checked_sql[] =
	"SELECT name FROM pragma_table_xinfo(?1), "
	"(SELECT substr(?2, instr(lower(?2), 'check')) AS sql) "
	"WHERE lower(?2) GLOB '*[^a-z0-9_]check[^a-z0-9_]*' AND " HAS_WORD("name");

/* SQLite cuts the column out of the table's definition. This returns that part, or NULL. */
static const char *part_cut(const char *before, const char *after, struct cell_arena *arena)
{
	const size_t len = strlen(before) - strlen(after);

	for (; *after && *before == *after; after++)
		before++;
	return cell_arena_strndup(arena, before, len);
}

int dependents_drop_column(struct db *db, const struct driver_view *view, const char *name)
{
	const struct query_value table = db_text(LAYOUT_NAME(view));
	struct db_result before = { 0 }, after = { 0 }, others = { 0 };
	const char *part;
	int r = db_run(db, definition_sql, DB_ARGS(table), &before);

	if (!r)
		r = db_exec(db, "ALTER TABLE %s DROP COLUMN \"%s\"", view->relation, name);
	if (!r)
		r = db_run(db, definition_sql, DB_ARGS(table), &after);
	if (r || !before.n || !after.n)
		return r;
	part = part_cut(db_text_of(before.rows[0][0]), db_text_of(after.rows[0][0]),
			db->env.arena);
	if (!part)
		return db_no_memory(db);
	r = db_run(db, checked_sql, DB_ARGS(table, db_text(part)), &others);
	if (r || !others.n)
		return r;
	return cell_fail(db->env.err, CELL_FAILED_PRECONDITION,
			 "column '%s' would take along a CHECK that also names '%s'; to do "
			 "without, drop the column with sqlite3 first",
			 name, db_text_of(others.rows[0][0]));
}
