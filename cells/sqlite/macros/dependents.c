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
