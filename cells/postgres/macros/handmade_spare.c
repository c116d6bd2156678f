/* Leaves out the steps of a migration that would change what Cell did not make. */
#include "handmade.h"

#include "../sql/ddl_part.h"

#include <cell/cell.h>
#include <cell/internal/table/rules.h>

/* The columns of the queries below. They find what is in the place of a step's object. */
enum { OBJECT, REMOVAL, IS_OWN, SERVES };

/* $2 is the quoted name, and $3 says whether the table is adopted. */
static const char index_sql[] =
	"SELECT 'index ' || relname, coalesce((SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', "
	"conrelid::regclass, conname) FROM pg_constraint WHERE conindid = c.oid AND contype <> 'f'), "
	"'DROP INDEX ' || c.oid::regclass), CASE WHEN $3::text::bool THEN "
	"obj_description(c.oid, 'pg_class') = " DDL_MARK " ELSE indpred IS NULL END, "
	"NOT indisunique AND $4 = '' FROM pg_index JOIN pg_class c ON c.oid = indexrelid "
	"WHERE indrelid = $1::text::regclass AND '\"' || relname || '\"' = $2";

/* $2 is the column, $3 Cell's name or "" if adopted, and $4 the actions that serve. */
static const char reference_sql[] =
	"SELECT 'foreign key ' || conname, format('ALTER TABLE %s DROP CONSTRAINT %I', "
	"conrelid::regclass, conname), CASE $3 WHEN '' THEN obj_description(oid, 'pg_constraint') = " DDL_MARK
	" ELSE confupdtype = 'a' AND convalidated AND NOT condeferrable END own, "
	"$4 = '' OR (strpos(split_part($4, ' ', 1), confdeltype::text) > 0 AND "
	"confrelid = to_regclass(split_part($4, ' ', 2))) serves "
	"FROM pg_constraint WHERE conrelid = $1::text::regclass AND contype = 'f' AND conparentid = 0 "
	"AND conkey = (SELECT ARRAY[attnum] " COLUMN_SQL
	") AND $3 IN ('', '\"' || conname || '\"') "
	"ORDER BY own DESC NULLS LAST, serves";

/* A default cannot have a comment, so its mark is a COALESCE with one argument. */
static const char default_sql[] =
	"SELECT 'default of ' || attname, format('ALTER TABLE %s ALTER %I %s', attrelid::regclass, "
	"attname, $3::text), (SELECT pg_get_expr(adbin, adrelid) ~ '^COALESCE[(]([^,'']|''[^'']*'')*[)]$' "
	"FROM pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum)), true " COLUMN_SQL
	" AND atthasdef";

static const char default_mark_sql[] =
	"SELECT format('ALTER TABLE %s ALTER %I SET DEFAULT COALESCE(%s)', adrelid::regclass, $2, "
	"pg_get_expr(adbin, adrelid)) FROM pg_attrdef "
	"WHERE (adrelid, adnum) = (SELECT attrelid, attnum " COLUMN_SQL ")";

static const char not_null_sql[] =
	"SELECT 'NOT NULL of ' || attname, format('ALTER TABLE %s ALTER %I DROP NOT NULL', "
	"attrelid::regclass, attname), false, true " COLUMN_SQL;

/* NOT NULL cannot have a comment, so its mark is a check that says the same. */
#define NOT_NULL_MARK_SQL                                                                    \
	"SELECT conname FROM pg_constraint WHERE conrelid = attrelid "                       \
	"AND conkey = ARRAY[attnum] AND starts_with(conname, 'cell_not_null_')"

static const char not_null_mark_sql[] =
	"SELECT format('ALTER TABLE %s ADD CONSTRAINT cell_not_null_%s CHECK (%I IS NOT NULL) "
	"NOT VALID', attrelid::regclass, attnum, attname) " COLUMN_SQL
	" AND attnotnull AND NOT EXISTS (" NOT_NULL_MARK_SQL ")";

static const char not_null_unmark_sql[] =
	"SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', attrelid::regclass, (" NOT_NULL_MARK_SQL
	")) " COLUMN_SQL " AND EXISTS (" NOT_NULL_MARK_SQL ")";

static int index_find(struct driver_provision *p, const struct schema *schema, int i,
		      const struct pg_result **ret)
{
	const struct schema_key *key = &schema->keys[i];
	const char *name =
		ddl_index_name(schema, key, p->after->told->name, cell_arena(p->call));

	return handmade_ask(p, index_sql,
			    (const char *[]){ name, p->is_adopted ? "t" : "f",
					      key->is_unique ? "u" : "" },
			    ret);
}

static int reference_find(struct driver_provision *p, const struct schema *schema, int i,
			  const struct pg_result **ret)
{
	static const char *const actions[] = { [TABLE_ON_DELETE_RESTRICT] = "ar",
					       [TABLE_ON_DELETE_CASCADE] = "c",
					       [TABLE_ON_DELETE_SET_NULL] = "n" };
	const struct table_reference *reference = &schema->told->references[i];
	const struct table_table *before = p->before->told;
	const struct ddl_place place = provision_place(p);
	struct cell_arena *arena = cell_arena(p->call);
	const char *args[] = {
		schema->columns[schema_column_by_number(schema, reference->column)]
			.told->name,
		p->is_adopted ? "" : ddl_reference_name(schema, (size_t)i, place.name, arena),
		cell_arena_printf(arena, "%s \"%s\".\"%s\"", actions[reference->on_delete],
				  place.schema, reference->table),
	};

	/* A table that a program declares again goes on with the foreign keys that it had. */
	if (strings_have(before->dropped, before->n_dropped, RULES_ENTRY_UNUSED))
		args[2] = "";
	return handmade_ask(p, reference_sql, args, ret);
}

/* Run the statement that TEXT gives for the column NAME, if it gives one. */
static int statement_run(struct driver_provision *p, const char *text, const char *name,
			 bool *ret_has_run)
{
	const struct pg_result *found;
	int r = handmade_ask(p, text, (const char *[]){ name, "", "" }, &found);

	if (ret_has_run)
		*ret_has_run = !r && pg_rows(found);
	if (r || !pg_rows(found))
		return r;
	return session_do(p->session,
			  cell_arena_strdup(cell_arena(p->call), pg_text(found, 0, 0)));
}

/* Whether Cell may replace a default that is there, and has no mark. */
static int default_is_declared(struct driver_provision *p, const struct schema_column *before,
			       const struct schema_column *after, bool *ret)
{
	const char *name = after->told->name;
	int r = 0;

	*ret = false;
	/* It may have been there first, so it only gives way to another. */
	if (p->is_adopted && ddl_has_default(before) != ddl_has_default(after))
		return 0;
	/* A new type may have set it already. */
	if (ddl_has_default(after))
		r = handmade_default_is(p, name, after, ret);
	if (r || *ret || !ddl_has_default(before))
		return r;
	return handmade_default_is(p, name, before, ret);
}

static int default_find(struct driver_provision *p, const struct schema_column *before,
			const struct schema_column *after, const struct pg_result **ret,
			bool *ret_needs_mark)
{
	struct strbuf change = strbuf_new(cell_arena(p->call));
	const char *args[] = { after->told->name, "DROP DEFAULT", "" };
	const struct pg_result *found;
	bool is_declared;
	int r;

	if (!ddl_has_default(before) && !ddl_has_default(after))
		return 0;
	if (ddl_has_default(after)) {
		strbuf_put(&change, "SET DEFAULT ");
		ddl_put_default(&change, after);
		args[1] = strbuf_text(&change);
	}
	r = handmade_ask(p, default_sql, args, &found);
	if (r)
		return r;
	if (!pg_rows(found) || pg_integer(found, 0, IS_OWN)) {
		*ret_needs_mark = p->is_adopted;
		return 0;
	}
	r = default_is_declared(p, before, after, &is_declared);
	if (r || is_declared)
		return r;
	return handmade_ask(p, default_sql, args, ret);
}

int handmade_mark_default(struct driver_provision *p, const char *name)
{
	return statement_run(p, default_mark_sql, name, NULL);
}

/* The struct stops requiring a column. A NOT NULL with the mark stays, and the mark goes. */
static int not_null_find(struct driver_provision *p, const char *name,
			 const struct pg_result **ret)
{
	bool had_mark;
	int r = statement_run(p, not_null_unmark_sql, name, &had_mark);

	if (r || !had_mark)
		return r;
	return handmade_ask(p, not_null_sql, (const char *[]){ name, "", "" }, ret);
}

/* An adopted table keeps its keys. The struct's new key needs a unique index there. */
static int key_spare(struct driver_provision *p, const char **ret_why)
{
	int r = provision_check_key(p, 0);

	if (r)
		return r;
	if (p->is_refused)
		return CELL_FAILED_PRECONDITION;
	*ret_why = cell_macro_printf(
		p->work,
		"changed the struct's key; the adopted table %s keeps its old key too",
		p->after->told->name);
	return *ret_why ? 0 : cell_refuse(p->call, -ENOMEM, "a message");
}

int handmade_spare(struct driver_provision *p, const struct migration *m,
		   const struct migration_step *step, struct handmade_verdict *ret)
{
	const struct pg_result *found = NULL;
	bool has_unique = false;
	int r = 0;

	switch (step->kind) {
	case MIGRATION_DROP_INDEX: r = index_find(p, m->before, step->before, &found); break;
	case MIGRATION_ADD_INDEX:
		if (m->after->keys[step->after].is_unique)
			r = provision_has_unique_index(p, &m->after->keys[step->after],
						       &has_unique);
		r = r ?: index_find(p, m->after, step->after, &found);
		break;
	case MIGRATION_DROP_REFERENCE:
		r = reference_find(p, m->before, step->before, &found);
		break;
	case MIGRATION_ADD_REFERENCE:
		r = reference_find(p, m->after, step->after, &found);
		break;
	case MIGRATION_SET_FALLBACK:
		r = default_find(p, ddl_before(m, step), ddl_after(m, step), &found,
				 &ret->marks_default);
		break;
	case MIGRATION_SET_REQUIRED:
		/* Cell may have made a computed column anew, with its NOT NULL. */
		if (!ddl_before(m, step)->computed)
			r = statement_run(p, not_null_mark_sql,
					  ddl_after(m, step)->told->name, NULL);
		break;
	case MIGRATION_SET_NULLABLE:
		r = not_null_find(p, ddl_after(m, step)->told->name, &found);
		break;
	case MIGRATION_CHANGE_KEY:
		if (p->is_adopted)
			r = key_spare(p, &ret->why_not);
		break;
	default: break;
	}
	if (r || !found || !pg_rows(found) || pg_integer(found, 0, IS_OWN))
		return r;
	if (step->after >= 0 && !has_unique && !pg_integer(found, 0, SERVES))
		return driver_provision_refuse(
			p, step->member, step->macro,
			"the %s differs, and Cell did not make it; to replace it, run `%s`",
			pg_text(found, 0, OBJECT), pg_text(found, 0, REMOVAL));
	ret->why_not = cell_macro_printf(p->work,
					 "kept the %s of table %s; to change that, run `%s`",
					 pg_text(found, 0, OBJECT), p->after->told->name,
					 pg_text(found, 0, REMOVAL));
	return ret->why_not ? 0 : cell_refuse(p->call, -ENOMEM, "a message");
}
