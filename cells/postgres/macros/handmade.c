/* Refuses a migration that would take along what Cell did not make. */
#include "handmade.h"

#include "../sql/ddl_part.h"
#include "../sql/retype.h"
#include "labels.h"

#include <cell/cell.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/rules.h>

int handmade_ask(struct driver_provision *p, const char *text, const char *const args[3],
		 const struct pg_result **ret)
{
	const struct ddl_place place = provision_place(p);
	const char *on = ddl_relation(&place, cell_arena(p->call));
	struct pg_value values[4];

	if (!on || !args[0] || !args[1] || !args[2]) {
		(void)cell_refuse(p->call, -ENOMEM, "a statement");
		return -ENOMEM;
	}
	values[0] = pg_text_value(on);
	for (size_t i = 0; i < 3; i++)
		values[i + 1] = pg_text_value(args[i]);
	return pg_do(p->call, p->session->connection, text, values, 4, ret);
}

/* The planner folds constants, so equal values have one text. It runs nothing. */
static int expression_fold(struct driver_provision *p, const char *expression,
			   const char *type, const char **ret)
{
	struct cell_arena *arena = cell_arena(p->call);
	const char *text =
		cell_arena_printf(arena, "EXPLAIN (VERBOSE, COSTS OFF) SELECT (%s)::%s",
				  expression, type);
	const struct pg_result *plan;
	int r;

	if (!text)
		return cell_refuse(p->call, -ENOMEM, "a statement");
	r = p->is_rehearsal ? session_do(p->session, "SAVEPOINT cell_label") : 0;
	if (r)
		return r;
	r = pg_do(p->call, p->session->connection, text, NULL, 0, &plan);
	/* No stored default has a label that the type lacks. */
	if (r && p->is_rehearsal && pg_fault_is(p->session->connection, LABEL_UNKNOWN)) {
		*ret = "";
		return session_do(p->session, "ROLLBACK TO cell_label");
	}
	if (r)
		return r;
	/* The row after the plan's only node has its output. */
	*ret = cell_arena_strdup(arena, pg_text(plan, 1, 0));
	return *ret ? 0 : cell_refuse(p->call, -ENOMEM, "a statement");
}

int handmade_default_is(struct driver_provision *p, const char *name,
			const struct schema_column *declared, bool *ret)
{
	struct cell_arena *arena = cell_arena(p->call);
	struct strbuf wanted = strbuf_new(arena);
	const char *type, *actual, *folded_actual = "", *folded_wanted = "";
	const struct pg_result *found;
	int r = handmade_ask(
		p,
		"SELECT format_type(atttypid, -1), (SELECT pg_get_expr(adbin, adrelid) FROM "
		"pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum)) " COLUMN_SQL
		" AND atthasdef",
		(const char *[]){ name, "", "" }, &found);

	*ret = false;
	if (r || !pg_rows(found))
		return r;
	ddl_put_default(&wanted, declared);
	type = cell_arena_strdup(arena, pg_text(found, 0, 0));
	actual = cell_arena_strdup(arena, pg_text(found, 0, 1));
	if (!type || !actual || !strbuf_text(&wanted))
		return cell_refuse(p->call, -ENOMEM, "a statement");
	r = expression_fold(p, actual, type, &folded_actual)
		    ?: expression_fold(p, wanted.text, type, &folded_wanted);
	*ret = !r && strcmp(folded_actual, folded_wanted) == 0;
	return r;
}

/* ---- what would go with a column ---- */

/* Each query gives an object, and the statement that removes it. $2 is the column. */

/*
 * $3 has the columns that go for good; what is about them alone may go too. If it is empty,
 * the column is made anew. $4 has the names of Cell's objects, and of its defaults behind a
 * '='. An index counts as its constraint, and a rule as its view.
 */
static const char dependents_sql[] =
	"WITH o AS (SELECT coalesce(i.refclassid, d.classid) class, "
	"coalesce(i.refobjid, d.objid) id, d.objsubid sub FROM pg_attribute a "
	"JOIN pg_depend d ON (d.refclassid, d.refobjid, d.refobjsubid) = "
	"('pg_class'::regclass, attrelid, attnum) LEFT JOIN pg_depend i "
	"ON (i.classid, i.objid, i.deptype, i.refobjsubid) = (d.classid, d.objid, 'i', 0) "
	"WHERE attrelid IN (WITH RECURSIVE t(id) AS (SELECT $1::text::regclass::oid UNION "
	"SELECT inhrelid FROM pg_inherits JOIN t ON inhparent = t.id) TABLE t) AND NOT EXISTS "
	"(SELECT FROM pg_depend WHERE (classid, objid, deptype) = (d.classid, d.objid, 'P')) "
	"GROUP BY 1, 2, 3 HAVING bool_or(attname = $2) AND ($3 = '' OR d.objsubid > 0 "
	"OR NOT bool_or(attname = $2 AND d.deptype <> 'n') "
	"OR bool_or(d.deptype = 'a' AND strpos($3, '\"' || attname || '\"') = 0))) "
	"SELECT pg_describe_object(class, id, sub), CASE WHEN c.oid IS NOT NULL THEN "
	"format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) "
	"WHEN attname IS NOT NULL THEN format('ALTER TABLE %s ALTER %I DROP %s', "
	"attrelid::regclass, attname, CASE attgenerated WHEN '' THEN 'DEFAULT' ELSE 'EXPRESSION' END) "
	"ELSE format('DROP %s %s', upper(replace(type, ' object', '')), identity) END "
	"FROM o CROSS JOIN pg_identify_object(class, id, sub) "
	"LEFT JOIN pg_constraint c ON (c.tableoid, c.oid) = (class, id) "
	"LEFT JOIN pg_class r ON (r.tableoid, r.oid) = (class, id) "
	"LEFT JOIN pg_attrdef f ON (f.tableoid, f.oid) = (class, id) LEFT JOIN pg_attribute "
	"ON (attrelid, attnum) = (coalesce(adrelid, id), coalesce(adnum, sub)) "
	"WHERE strpos($4, coalesce('=' || attname || '=', '\"' || coalesce(conname, relname) || '\"', "
	"'?')) = 0 AND NOT EXISTS (SELECT FROM pg_description WHERE (classoid, objoid, description) "
	"= (class, id, " DDL_MARK ")) AND NOT EXISTS (SELECT FROM cell.tables t "
	"WHERE NOT is_adopted AND conrelid <> confrelid AND confrelid = $1::text::regclass "
	"AND conrelid = to_regclass(format('%I.%I', t.schema, t.name))) "
	"UNION SELECT 'its comment', format('COMMENT ON COLUMN %s.%I IS NULL', $1, attname) " COLUMN_SQL
	" AND $3 = '' AND col_description(attrelid, attnum) <> '' ORDER BY 1";

/* What a new type takes from the column. */
static const char retype_sql[] =
	"SELECT 'its domain ' || oid::regtype, format('ALTER TABLE %s ALTER %I TYPE %s', "
	"$1::text::regclass, $2, format_type(typbasetype, typtypmod)) FROM pg_type "
	"WHERE typtype = 'd' AND oid = (SELECT atttypid " COLUMN_SQL ") "
	"UNION SELECT 'its storage settings', format('ALTER TABLE %s ALTER %I SET STORAGE %s, "
	"ALTER %2$I SET COMPRESSION default', $1::text::regclass, $2, CASE typstorage "
	"WHEN 'p' THEN 'PLAIN' WHEN 'm' THEN 'MAIN' WHEN 'e' THEN 'EXTERNAL' ELSE 'EXTENDED' END) "
	"FROM pg_type y WHERE EXISTS (SELECT " COLUMN_SQL " AND atttypid = y.oid "
	"AND (attstorage <> typstorage OR attcompression <> ''))";

static const char default_sql[] =
	"SELECT 'its default ' || pg_get_expr(adbin, adrelid), "
	"format('ALTER TABLE %s ALTER %I DROP DEFAULT', adrelid::regclass, $2) FROM pg_attrdef "
	"WHERE (adrelid, adnum) = (SELECT attrelid, attnum " COLUMN_SQL ")";

/* $4 of dependents_sql. The name of a check has a hash, so it needs no mark. */
static const char *own_names(struct driver_provision *p)
{
	const struct schema *schema = p->before;
	const char *table = p->after->told->name;
	struct cell_arena *arena = cell_arena(p->call);
	struct strbuf names = strbuf_new(arena);

	strbuf_put(&names, " ");
	for (size_t i = 0; i < schema->n_columns; i++)
		if (schema->columns[i].computed || ddl_has_default(&schema->columns[i]))
			strbuf_put(&names, "=%s=", schema->columns[i].told->name);
	for (size_t i = 0; i < schema->n_checks; i++)
		strbuf_put(&names, "%s",
			   ddl_check_name(table, schema->told->checks[i].text, arena) ?: "");
	if (p->is_adopted)
		return strbuf_text(&names);
	for (size_t i = 0; i < schema->n_keys; i++)
		strbuf_put(&names, "%s%s",
			   ddl_index_name(schema, &schema->keys[i], table, arena) ?: "",
			   ddl_object_name(table, schema->keys[i].name, "hash", arena) ?: "");
	for (size_t i = 0; i < schema->told->n_references; i++)
		strbuf_put(&names, "%s", ddl_reference_name(schema, i, table, arena) ?: "");
	return strbuf_text(&names);
}

/* Refuse each object that TEXT finds for column I of BEFORE. */
static int column_check(struct driver_provision *p, const char *text, size_t i,
			const char *going)
{
	const char *name = p->before->columns[i].told->name;
	const struct pg_result *found;
	struct strbuf objects = strbuf_new(cell_arena(p->call)),
		      remedy = strbuf_new(objects.arena);
	int r = handmade_ask(p, text, (const char *[]){ name, going, own_names(p) }, &found);

	if (r || !pg_rows(found))
		return r;
	/* A message has a limit, and must end no statement early. The next one names the
	 * rest. */
	for (size_t k = 0; k < pg_rows(found) && objects.len + remedy.len < 500; k++) {
		strbuf_put(&objects, "%s%s", k ? ", " : "", pg_text(found, k, 0));
		strbuf_put(&remedy, "%s%s", k ? "; " : "", pg_text(found, k, 1));
	}
	return driver_provision_refuse(
		p, "", "table",
		"%s '%s' would remove %s, which Cell did not make; to do without, run `%s`",
		*going ? "dropping" : "changing", name, strbuf_text(&objects) ?: "",
		strbuf_text(&remedy) ?: "");
}

/*
 * The server does not know which columns a function's body or a trigger's arguments name. So
 * this looks for the word $2 in the table's triggers, and in functions that name the table
 * $3.
 */
static const char mentions_sql[] =
	"WITH RECURSIVE t (id) AS (SELECT $1::text::regclass::oid UNION "
	"SELECT inhrelid FROM pg_inherits JOIN t ON inhparent = t.id), "
	"f AS (SELECT oid, prosrc, prosrc ~* ('\\m' || $2 || '\\M') AND prolang NOT IN "
	"(SELECT oid FROM pg_language WHERE lanname IN ('c', 'internal')) AS names FROM pg_proc "
	"WHERE pronamespace <> 'cell'::regnamespace) "
	"SELECT format('trigger %I', tgname) FROM pg_trigger JOIN t ON tgrelid = t.id "
	"JOIN f ON f.oid = tgfoid WHERE NOT tgisinternal AND (names OR "
	"$2 = ANY (string_to_array(encode(tgargs, 'escape'), '\\000'))) "
	"UNION SELECT 'function ' || oid::regprocedure FROM f WHERE oid >= 16384 AND names "
	"AND prosrc ~* ('\\m' || $3 || '\\M') AND NOT EXISTS (SELECT FROM pg_depend "
	"WHERE (classid, objid, deptype) = ('pg_proc'::regclass, f.oid, 'e')) ORDER BY 1";

/* Refuse the CHANGE of column I of BEFORE, if a trigger or a function names it as text. */
static int mentions_check(struct driver_provision *p, size_t i, const char *change)
{
	const char *name = p->before->columns[i].told->name;
	const struct pg_result *found;
	int r = handmade_ask(p, mentions_sql,
			     (const char *[]){ name, p->after->told->name, "" }, &found);

	if (r)
		return r;
	if (!pg_rows(found))
		return handmade_triggers_check(p, name, change);
	return driver_provision_refuse(
		p, "", "table",
		"%s '%s' could break the %s, which names it as text; drop that first, and "
		"make it again after this change",
		change, name, pg_text(found, 0, 0));
}

/* Whether column I of BEFORE goes now, or after the rollout of DECLARED. */
static bool column_goes(const struct migration *m, const struct schema *declared, size_t i)
{
	const char *name = m->before->columns[i].told->name;

	for (size_t k = 0; k < m->n_steps; k++)
		if (m->steps[k].kind == MIGRATION_DROP_COLUMN && m->steps[k].before == (int)i)
			return true;
	return strings_have(declared->told->dropped, declared->told->n_dropped, name) &&
	       schema_column_by_name(declared, name) < 0;
}

/* Whether STEP drops column I of BEFORE, and adds it again. */
static bool is_made_anew(const struct migration *m, const struct migration_step *step,
			 size_t i)
{
	const struct expression *computed = m->before->columns[i].computed;

	if (step->kind == MIGRATION_RETYPE_COLUMN)
		return computed && expression_uses(computed, (size_t)step->before);
	return step->before == (int)i && (step->kind == MIGRATION_SET_COMPUTED ||
					  step->kind == MIGRATION_SET_ENCRYPTED);
}

static int retype_check(struct driver_provision *p, const struct migration *m,
			const struct migration_step *step)
{
	const struct schema_column *before = ddl_before(m, step), *after = ddl_after(m, step);
	bool is_own = true;
	int r = 0;

	if (ddl_retype_resets_default(before, after, p->is_adopted))
		r = handmade_default_is(p, before->told->name, before, &is_own);
	if (!r && !is_own)
		r = column_check(p, default_sql, (size_t)step->before, "");
	if (r || retype_keeps_type(before->told, after->told, cell_arena(p->call)))
		return r;
	return column_check(p, retype_sql, (size_t)step->before, "");
}

/* The word for STEP, if SQL that names its column may fail or mean another thing; or NULL. */
static const char *breaking_change(const struct migration *m,
				   const struct migration_step *step,
				   struct cell_arena *arena)
{
	const struct table_column *before, *after;
	enum retype how;

	if (step->kind == MIGRATION_RENAME_COLUMN)
		return "renaming";
	if (step->kind != MIGRATION_SET_ENCRYPTED && step->kind != MIGRATION_RETYPE_COLUMN)
		return NULL;
	before = ddl_before(m, step)->told;
	after = ddl_after(m, step)->told;
	if (step->kind == MIGRATION_SET_ENCRYPTED)
		return after->encrypted ? "encrypting" : "decrypting";
	how = retype_of(before, after);
	if (retype_keeps_type(before, after, arena) || how == RETYPE_ALWAYS ||
	    how == RETYPE_LENGTH || how == RETYPE_RANGE)
		return NULL;
	return "changing the type of";
}

static int step_check(struct driver_provision *p, const struct migration *m,
		      const struct migration_step *step)
{
	const char *change = breaking_change(m, step, cell_arena(p->call));
	int r = change ? mentions_check(p, (size_t)step->before, change) : 0;

	if (!r && step->kind == MIGRATION_RETYPE_COLUMN)
		r = retype_check(p, m, step);
	for (size_t i = 0; !r && i < m->before->n_columns; i++)
		if (is_made_anew(m, step, i))
			r = column_check(p, dependents_sql, i, "");
	return r;
}

/* Personal data moves to other columns, and leaves column I of BEFORE empty. */
static int personal_check(struct driver_provision *p, const struct migration *m, size_t i)
{
	const char *name = m->before->columns[i].told->name;

	if (!p->is_adopted || !personal_is_member(m->after->told, name) ||
	    personal_is_member(m->before->told, name))
		return 0;
	return column_check(p, dependents_sql, i, "") ?: mentions_check(p, i, "sealing");
}

int handmade_check(struct driver_provision *p, const struct migration *m)
{
	cell_cleanup(schema_freep) struct schema *declared = NULL;
	struct strbuf going = strbuf_new(cell_arena(p->call));
	int r = schema_new(&declared, p->declared->body, p->declared->n_body,
			   cell_error_slot(p->call));

	for (size_t i = 0; !r && i < m->before->n_columns; i++)
		if (column_goes(m, declared, i))
			ddl_put_name(&going, m->before->columns[i].told->name);
	for (size_t i = 0; !r && i < m->before->n_columns; i++)
		if (column_goes(m, declared, i))
			r = column_check(p, dependents_sql, i, strbuf_text(&going))
				    ?: mentions_check(p, i, "dropping");
	for (size_t i = 0; !r && i < m->before->n_columns; i++)
		r = personal_check(p, m, i);
	for (size_t i = 0; !r && i < m->n_steps; i++)
		r = step_check(p, m, &m->steps[i]);
	return r;
}

/* ---- what would go with the table ---- */

/* $2 has the names of Cell's objects. The index of a constraint depends on that alone. */
static const char additions_sql[] =
	"SELECT array_to_string(ARRAY(SELECT DISTINCT pg_describe_object(classid, objid, 0) "
	"FROM pg_depend d LEFT JOIN pg_constraint c ON (c.tableoid, c.oid) = (classid, objid) "
	"LEFT JOIN pg_class r ON (r.tableoid, r.oid) = (classid, objid) "
	"WHERE (refclassid, refobjid, deptype) = ('pg_class'::regclass, $1::text::regclass, 'a') "
	"AND classid <> 'pg_attrdef'::regclass AND coalesce(contype, 'c') NOT IN ('p', 'n') "
	"AND strpos($2 || $3 || $4, coalesce('\"' || coalesce(conname, relname) || '\"', '?')) = 0 "
	"AND NOT EXISTS (SELECT FROM pg_trigger g JOIN pg_proc f ON f.oid = tgfoid "
	"WHERE (g.tableoid, g.oid) = (classid, objid) "
	"AND pronamespace = 'cell'::regnamespace) ORDER BY 1), ', ')";

int handmade_list(struct driver_provision *p, const char **ret_objects)
{
	const struct pg_result *found;
	int r = handmade_ask(p, additions_sql, (const char *[]){ own_names(p), "", "" },
			     &found);

	if (!r)
		*ret_objects = pg_text(found, 0, 0);
	return r;
}

/* ---- what would go with an index or a constraint of Cell ---- */

/* Each row has a setting, the statement that removes it, and the name of its object or ''. */
#define SETTINGS_SQL                                                                                       \
	"WITH t (id) AS (SELECT $1::text::regclass), "                                                     \
	"o (class, id, name, words, target) AS (SELECT c.tableoid, c.oid, relname, 'index', "              \
	"'INDEX ' || c.oid::regclass FROM t JOIN pg_index ON indrelid = t.id "                             \
	"JOIN pg_class c ON c.oid = indexrelid UNION ALL SELECT k.tableoid, oid, conname, "                \
	"'constraint', format('CONSTRAINT %I ON %s', conname, t.id) FROM t "                               \
	"JOIN pg_constraint k ON conrelid = t.id), "                                                       \
	"s (what, remedy, name) AS (SELECT format('the comment on %s %s', words, name), "                  \
	"format('COMMENT ON %s IS NULL', target), name::text FROM o JOIN pg_description "                  \
	"ON (classoid, objoid) = (class, id) WHERE description <> " DDL_MARK " UNION ALL "                 \
	"SELECT format('the %s of index %s', option_name, name), "                                         \
	"format('ALTER %s RESET (%I)', target, option_name), name FROM o JOIN pg_class c "                 \
	"ON (c.tableoid, c.oid) = (class, id), pg_options_to_table(reloptions) UNION ALL "                 \
	"SELECT format('the tablespace of index %s', name), format('ALTER %s SET TABLESPACE pg_default', " \
	"target), name FROM o JOIN pg_class c ON (c.tableoid, c.oid) = (class, id) "                       \
	"WHERE reltablespace <> 0 UNION ALL "                                                              \
	"SELECT what, format('ALTER TABLE %s %s', id, undo), '' FROM t JOIN pg_index "                     \
	"ON indrelid = id, LATERAL (VALUES "                                                               \
	"('its replica identity', 'REPLICA IDENTITY DEFAULT', indisreplident), "                           \
	"('its CLUSTER index', 'SET WITHOUT CLUSTER', indisclustered)) v (what, undo, is_set) "            \
	"WHERE is_set) "

int handmade_settings_read(struct driver_provision *p, const char **ret)
{
	const struct pg_result *found;
	int r = handmade_ask(p,
			     SETTINGS_SQL "SELECT coalesce(json_agg(s), '[]')::text FROM s",
			     (const char *[]){ "", "", "" }, &found);

	if (r)
		return r;
	*ret = cell_arena_strdup(cell_arena(p->call), pg_text(found, 0, 0));
	return *ret ? 0 : cell_refuse(p->call, -ENOMEM, "a statement");
}

/* A setting may go with its object. */
int handmade_settings_check(struct driver_provision *p, const char *before)
{
	const struct pg_result *found;
	int r = handmade_ask(
		p,
		SETTINGS_SQL
		"SELECT string_agg(what, ', '), string_agg(remedy, '; ') FROM "
		"json_to_recordset($2::text::json) was (what text, remedy text, name text) "
		"WHERE what NOT IN (SELECT what FROM s) "
		"AND (name = '' OR name IN (SELECT name::text FROM o))",
		(const char *[]){ before, "", "" }, &found);

	if (r || !*pg_text(found, 0, 0))
		return r;
	return driver_provision_refuse(
		p, "", "table",
		"table %s would lose %s, which Cell did not make; to do without, run `%s`",
		p->after->told->name, pg_text(found, 0, 0), pg_text(found, 0, 1));
}
