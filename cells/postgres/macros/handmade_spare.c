/* Leaves out the steps of a migration that would change what Cell did not make. */
#include "handmade.h"

#include "../sql/ddl_part.h"

#include <cell/cell.h>
#include <cell/internal/table/personal.h>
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
	" ELSE confupdtype = 'a' AND convalidated AND NOT condeferred END own, "
	"$4 = '' OR (strpos(split_part($4, ' ', 1), confdeltype::text) > 0 AND "
	"confrelid = to_regclass(split_part($4, ' ', 2))) serves "
	"FROM pg_constraint WHERE conrelid = $1::text::regclass AND contype = 'f' AND conparentid = 0 "
	"AND conkey = (SELECT ARRAY[attnum] " COLUMN_SQL
	") AND $3 IN ('', '\"' || conname || '\"') "
	"ORDER BY own DESC NULLS LAST, serves";

/* A default cannot have a comment, so its mark is a condition that always holds. */
static const char default_sql[] =
	"SELECT 'default of ' || attname, format('ALTER TABLE %s ALTER %I %s', attrelid::regclass, "
	"attname, $3::text), (SELECT strpos(pg_get_expr(adbin, adrelid), quote_literal(" DDL_MARK
	") || '::text IS NOT NULL') > 0 FROM pg_attrdef "
	"WHERE (adrelid, adnum) = (attrelid, attnum)), true " COLUMN_SQL " AND atthasdef";

static const char default_mark_sql[] =
	"SELECT format('ALTER TABLE %s ALTER %I SET DEFAULT CASE WHEN %L::text IS NOT NULL "
	"THEN %s END', adrelid::regclass, $2, " DDL_MARK ", pg_get_expr(adbin, adrelid)) "
	"FROM pg_attrdef WHERE (adrelid, adnum) = (SELECT attrelid, attnum " COLUMN_SQL ")";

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

static int leave_out(struct driver_provision *p, struct handmade_verdict *verdict,
		     const char *why)
{
	verdict->why_not = why;
	return why ? 0 : cell_refuse(p->call, -ENOMEM, "a message");
}

/* The column has the default that the struct is about to declare. */
static int default_share(struct driver_provision *p, const struct schema_column *before,
			 const char *name, struct handmade_verdict *verdict)
{
	const char *fate = "it stays yours";

	/* A new type has set it already. */
	if (!p->is_adopted && ddl_has_default(before))
		return 0;
	if (!p->is_adopted)
		fate = "from now on it goes when the struct loses it";
	return leave_out(
		p, verdict,
		cell_macro_printf(p->work,
				  "column %s of table %s has that default already; %s", name,
				  p->after->told->name, fate));
}

/* Cell's default is the one with the mark, or in a table of Cell the declared one. */
static int default_find(struct driver_provision *p, const struct schema_column *before,
			const struct schema_column *after, const struct pg_result **ret,
			struct handmade_verdict *verdict)
{
	struct strbuf change = strbuf_new(cell_arena(p->call));
	const char *name = after->told->name, *args[] = { name, "DROP DEFAULT", "" };
	const struct pg_result *found;
	bool is_same = false;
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
		verdict->marks_default = p->is_adopted;
		return 0;
	}
	if (ddl_has_default(after))
		r = handmade_default_is(p, name, after, &is_same);
	if (r || is_same)
		return r ?: default_share(p, before, name, verdict);
	if (ddl_has_default(before) && !p->is_adopted)
		r = handmade_default_is(p, name, before, &is_same);
	if (r || is_same)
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
static int key_spare(struct driver_provision *p, struct handmade_verdict *verdict)
{
	int r = provision_check_key(p, 0);

	if (r)
		return r;
	if (p->is_refused)
		return CELL_FAILED_PRECONDITION;
	return leave_out(
		p, verdict,
		cell_macro_printf(
			p->work,
			"changed the struct's key; the adopted table %s keeps its old key too",
			p->after->told->name));
}

/* A new member adopts the column of its name, unless Cell would have to fill that. */
static int column_spare(struct driver_provision *p, const struct table_column *column,
			struct handmade_verdict *verdict)
{
	const struct ddl_place place = provision_place(p);
	const struct fact *fact;
	struct fact *facts;
	size_t n;
	int r = catalog_facts(p->call, p->session->connection, place.schema, place.name,
			      &facts, &n);

	if (r)
		return r;
	fact = fact_find(facts, n, column->name);
	if (!fact)
		return 0;
	if (!p->is_adopted || *column->computed || column->encrypted ||
	    personal_is_member(p->after->told, column->name))
		return driver_provision_refuse(
			p, column->name, "",
			"table %s has a column '%s' that Cell did not make; give the member "
			"another name, or rename that column",
			place.name, column->name);
	provision_check_column(p, column, fact);
	if (p->is_refused)
		return CELL_FAILED_PRECONDITION;
	return leave_out(p, verdict,
			 cell_macro_printf(p->work, "adopted column %s of table %s",
					   column->name, place.name));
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
		r = default_find(p, ddl_before(m, step), ddl_after(m, step), &found, ret);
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
	case MIGRATION_ADD_COLUMN: r = column_spare(p, ddl_after(m, step)->told, ret); break;
	case MIGRATION_CHANGE_KEY:
		if (p->is_adopted)
			r = key_spare(p, ret);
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
	return leave_out(p, ret,
			 cell_macro_printf(
				 p->work, "kept the %s of table %s; to change that, run `%s`",
				 pg_text(found, 0, OBJECT), p->after->told->name,
				 pg_text(found, 0, REMOVAL)));
}
