/* The statements that change or rename a table. */
#include "ddl_part.h"

#include "retype.h"

#include <cell/internal/table/expression.h>
#include <cell/internal/table/former.h>
#include <cell/internal/text.h>
#include <string.h>

static void ddl_add(struct ddl *ddl, const char *text)
{
	if (ddl->n < DDL_MAX)
		ddl->texts[ddl->n++] = text;
	else
		ddl->texts[0] = NULL; /* ddl_step() fails */
}

/* "ALTER TABLE t ALTER COLUMN c " and what follows. */
static void add_alter_column(struct ddl *ddl, const struct ddl_place *place,
			     const struct schema_column *column, const char *what,
			     struct cell_arena *arena)
{
	const char *name = sql_name(column->told->name, arena),
		   *on = ddl_relation(place, arena);

	ddl_add(ddl, name && on && what
			     ? cell_arena_printf(arena, "ALTER TABLE %s ALTER COLUMN %s %s",
						 on, name, what)
			     : NULL);
}

static void add_alter(struct ddl *ddl, const struct ddl_place *place, const char *what,
		      struct cell_arena *arena)
{
	const char *on = ddl_relation(place, arena);

	ddl_add(ddl,
		on && what ? cell_arena_printf(arena, "ALTER TABLE %s %s", on, what) : NULL);
}

static void add_column(struct ddl *ddl, const struct ddl_place *place,
		       const struct schema_column *column, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	if (ddl_is_enum(column->told))
		ddl_add(ddl, ddl_enum_create(column->told, arena));
	strbuf_put(&sql, "ADD COLUMN ");
	ddl_put_column(&sql, column);
	add_alter(ddl, place, strbuf_text(&sql), arena);
	if (ddl_has_sequence(column->told))
		ddl_add(ddl, ddl_sequence_create(column->told, place, arena));
}

static void drop_column(struct ddl *ddl, const struct ddl_place *place, const char *name,
			struct cell_arena *arena)
{
	const char *quoted = sql_name(name, arena);

	add_alter(ddl, place,
		  quoted ? cell_arena_printf(arena, "DROP COLUMN IF EXISTS %s", quoted)
			 : NULL,
		  arena);
}

static void set_fallback(struct ddl *ddl, const struct ddl_place *place,
			 const struct schema_column *after, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	if (!ddl_has_default(after)) {
		add_alter_column(ddl, place, after, "DROP DEFAULT", arena);
		return;
	}
	strbuf_put(&sql, "SET DEFAULT ");
	ddl_put_default(&sql, after);
	add_alter_column(ddl, place, after, strbuf_text(&sql), arena);
}

/* Text keeps its collation. The sequence of a default grows with the column. */
static const char *retype_text(const struct ddl_place *place,
			       const struct table_column *before,
			       const struct table_column *after, struct cell_arena *arena)
{
	const char *name = sql_name(after->name, arena), *on = ddl_relation(place, arena);
	struct strbuf sql = strbuf_new(arena);

	if (!name || !on)
		return NULL;
	strbuf_put(&sql, "DO $cell$ DECLARE a pg_attribute; s regclass; change text := $q$");
	ddl_put_type(&sql, after);
	strbuf_put(
		&sql,
		"$q$; BEGIN SELECT * INTO a FROM pg_attribute "
		"WHERE attrelid = '%s'::regclass AND attname = '%s'; "
		"IF a.attcollation <> 0 THEN "
		"change := replace(change, '\"C\"', a.attcollation::regcollation::text); END IF; "
		"EXECUTE 'ALTER TABLE %s ALTER COLUMN %s TYPE ' || change || $q$ USING ",
		on, after->name, on, name);
	retype_put_value(&sql, before, after, name);
	strbuf_put(
		&sql,
		"$q$; FOR s, change IN SELECT seqrelid, "
		"CASE c.attlen WHEN 4 THEN 'integer' ELSE 'bigint' END FROM pg_attrdef f "
		"JOIN pg_attribute c ON (c.attrelid, c.attnum) = (adrelid, adnum) "
		"JOIN pg_depend ON classid = f.tableoid AND objid = f.oid "
		"JOIN pg_sequence ON seqrelid = refobjid JOIN pg_type t ON t.oid = seqtypid "
		"WHERE (adrelid, adnum) = (a.attrelid, a.attnum) AND typlen < 8 "
		"AND c.attlen NOT BETWEEN 0 AND typlen "
		"LOOP EXECUTE format('ALTER SEQUENCE %%s AS %%s', s, change); END LOOP; END $cell$");
	return strbuf_text(&sql);
}

/* The server converts a default, or refuses. One that is declared can be written anew. */
bool ddl_retype_resets_default(const struct schema_column *before,
			       const struct schema_column *after, bool is_adopted)
{
	const enum retype how = retype_of(before->told, after->told);

	return ddl_has_default(before) && (!is_adopted || how == RETYPE_TIME ||
					   how == RETYPE_BYTES || how == RETYPE_NEVER);
}

static void retype(struct ddl *ddl, const struct ddl_place *place,
		   const struct schema_column *before, const struct schema_column *after,
		   struct cell_arena *arena)
{
	const bool resets_default =
		ddl_retype_resets_default(before, after, place->is_adopted);

	if (ddl_is_enum(after->told))
		ddl_add(ddl, ddl_enum_create(after->told, arena));
	if (resets_default)
		add_alter_column(ddl, place, after, "DROP DEFAULT", arena);
	if (!retype_keeps_type(before->told, after->told, arena))
		ddl_add(ddl, retype_text(place, before->told, after->told, arena));
	if (resets_default)
		set_fallback(ddl, place, after, arena);
}

static void drop_constraint(struct ddl *ddl, const struct ddl_place *place, const char *name,
			    struct cell_arena *arena)
{
	add_alter(ddl, place,
		  name ? cell_arena_printf(arena, "DROP CONSTRAINT IF EXISTS %s", name)
		       : NULL,
		  arena);
}

static void drop_index(struct ddl *ddl, const struct migration *m,
		       const struct migration_step *step, const struct ddl_place *place,
		       struct cell_arena *arena)
{
	const struct schema_key *key = &m->before->keys[step->before];
	const char *names[] = { ddl_index_name(m->before, key, place->name, arena),
				ddl_object_name(place->name, key->name, "hash", arena) };
	const char *schema = sql_name(place->schema, arena);

	for (int i = 0; i <= key->is_long; i++)
		ddl_add(ddl, names[i] && schema
				     ? cell_arena_printf(arena, "DROP INDEX IF EXISTS %s.%s",
							 schema, names[i])
				     : NULL);
}

static void change_key(struct ddl *ddl, const struct migration *m,
		       const struct ddl_place *place, struct cell_arena *arena)
{
	const struct schema_key *before = &m->before->keys[0], *after = &m->after->keys[0];
	const char *old = ddl_index_name(m->before, before, place->name, arena);
	const char *on = ddl_relation(place, arena), *schema = sql_name(place->schema, arena);
	struct strbuf sql = strbuf_new(arena);

	if (!old || !on || !schema) {
		ddl_add(ddl, NULL);
		return;
	}
	if (before->n)
		drop_constraint(ddl, place, old, arena);
	else
		ddl_add(ddl,
			cell_arena_printf(arena, "DROP INDEX IF EXISTS %s.%s", schema, old));
	if (!after->n) {
		ddl_add(ddl, cell_arena_printf(arena, "CREATE UNIQUE INDEX %s ON %s ((true))",
					       old, on));
		return;
	}
	strbuf_put(&sql, "ADD CONSTRAINT %s PRIMARY KEY (", old);
	ddl_put_key_columns(&sql, m->after, after, false);
	strbuf_put(&sql, ")");
	add_alter(ddl, place, strbuf_text(&sql), arena);
}

static void add_check(struct ddl *ddl, const struct migration *m, size_t i,
		      const struct ddl_place *place, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "ADD ");
	ddl_put_check(&sql, m->after, i, place->name);
	add_alter(ddl, place, strbuf_text(&sql), arena);
}

static void add_index(struct ddl *ddl, const struct migration *m, size_t i,
		      const struct ddl_place *place, struct cell_arena *arena)
{
	const struct schema_key *key = &m->after->keys[i];
	const char *name = ddl_index_name(m->after, key, place->name, arena);
	const char *hash = ddl_object_name(place->name, key->name, "hash", arena);

	ddl_add(ddl, ddl_index_create(m->after, key, place, arena));
	if (place->is_adopted && name && hash)
		ddl_add(ddl,
			cell_arena_printf(
				arena,
				"DO $cell$ BEGIN COMMENT ON INDEX \"%s\".%s IS " DDL_MARK
				"; IF '%d' AND "
				"to_regclass('\"%s\".%s') IS NOT NULL THEN COMMENT ON INDEX \"%s\".%s IS " DDL_MARK
				"; END IF; END $cell$",
				place->schema, name, key->is_long, place->schema, hash,
				place->schema, hash));
}

static void add_reference(struct ddl *ddl, const struct migration *m, size_t i,
			  const struct ddl_place *place, struct cell_arena *arena)
{
	const char *name = ddl_reference_name(m->after, i, place->name, arena);
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "ADD ");
	ddl_put_reference(&sql, m->after, i, place);
	add_alter(ddl, place, strbuf_text(&sql), arena);
	if (place->is_adopted && name)
		ddl_add(ddl, cell_arena_printf(
				     arena,
				     "COMMENT ON CONSTRAINT %s ON \"%s\".\"%s\" IS " DDL_MARK,
				     name, place->schema, place->name));
}

/* ---- names ---- */

/*
 * Later steps find constraints, indexes and sequences by their names, which are made of the
 * table's and the column's. What others have made keeps its name. These are statements of a
 * DO block.
 */
static void put_rename(struct strbuf *sql, const char *what, const struct ddl_place *place,
		       const char *from, const char *to)
{
	const char *schema = sql_name(place->schema, sql->arena);

	sql->failed |= !schema || !from || !to;
	if (sql->failed)
		return;
	strbuf_put(sql,
		   "IF '%d' OR obj_description(to_regclass('%s.%s'), 'pg_class') = " DDL_MARK
		   " THEN ALTER %s IF EXISTS %s.%s RENAME TO %s; END IF; ",
		   !place->is_adopted, schema, from, what, schema, from, to);
}

static void put_rename_constraint(struct strbuf *sql, const struct ddl_place *place,
				  const char *from, const char *to)
{
	const char *on = ddl_relation(place, sql->arena);

	sql->failed |= !on || !from || !to;
	if (!sql->failed)
		strbuf_put(
			sql,
			"IF EXISTS (SELECT FROM pg_constraint WHERE conrelid = '%s'::regclass "
			"AND '\"' || conname || '\"' = '%s' AND ('%d' OR contype = 'c' OR "
			"obj_description(oid, 'pg_constraint') = " DDL_MARK ")) "
			"THEN ALTER TABLE %s RENAME CONSTRAINT %s TO %s; END IF; ",
			on, from, !place->is_adopted, on, from, to);
}

/* Rename the objects that are named after COLUMN. It is now NAME, in the table at PLACE. */
static void put_column_names(struct strbuf *sql, const struct schema *schema,
			     const struct table_column *column, const struct ddl_place *place,
			     const char *name)
{
	const char *table = schema->told->name;
	struct cell_arena *arena = sql->arena;

	if (ddl_has_sequence(column))
		put_rename(sql, "SEQUENCE", place,
			   ddl_object_name(table, column->name, "seq", arena),
			   ddl_object_name(place->name, name, "seq", arena));
	for (size_t i = 0; i < schema->told->n_references; i++)
		if (schema->told->references[i].column == column->number)
			put_rename_constraint(sql, place,
					      ddl_object_name(table, column->name, "fkey",
							      arena),
					      ddl_object_name(place->name, name, "fkey",
							      arena));
}

const char *ddl_rename(const struct schema *schema, const struct ddl_place *place,
		       struct cell_arena *arena)
{
	const struct table_table *declared = schema->told;
	const char *from = sql_relation(place->schema, declared->name, arena);
	struct strbuf sql = strbuf_new(arena);

	if (!from)
		return NULL;
	strbuf_put(&sql, "DO $cell$ BEGIN ALTER TABLE %s RENAME TO ", from);
	ddl_put_name(&sql, place->name);
	strbuf_put(&sql, "; ");
	for (size_t i = 0; i < schema->n_keys; i++)
		put_rename(&sql, "INDEX", place,
			   ddl_index_name(schema, &schema->keys[i], declared->name, arena),
			   ddl_index_name(schema, &schema->keys[i], place->name, arena));
	for (const struct schema_key *key = schema->keys; key < schema->keys + schema->n_keys;
	     key++)
		if (key->is_long)
			put_rename(&sql, "INDEX", place,
				   ddl_object_name(declared->name, key->name, "hash", arena),
				   ddl_object_name(place->name, key->name, "hash", arena));
	for (size_t i = 0; i < declared->n_checks; i++)
		put_rename_constraint(&sql, place,
				      ddl_check_name(declared->name, declared->checks[i].text,
						     arena),
				      ddl_check_name(place->name, declared->checks[i].text,
						     arena));
	for (size_t i = 0; i < declared->n_columns; i++)
		put_column_names(&sql, schema, &declared->columns[i], place,
				 declared->columns[i].name);
	strbuf_put(&sql, "END $cell$");
	return strbuf_text(&sql);
}

static void rename_column(struct ddl *ddl, const struct migration *m,
			  const struct migration_step *step, const struct ddl_place *place,
			  struct cell_arena *arena)
{
	const struct table_column *before = ddl_before(m, step)->told;
	const char *name = ddl_after(m, step)->told->name;
	const char *from = sql_name(before->name, arena), *to = sql_name(name, arena);
	struct strbuf sql = strbuf_new(arena);

	add_alter(ddl, place,
		  from && to ? cell_arena_printf(arena, "RENAME COLUMN %s TO %s", from, to)
			     : NULL,
		  arena);
	strbuf_put(&sql, "DO $cell$ BEGIN ");
	put_column_names(&sql, m->before, before, place, name);
	strbuf_put(&sql, "END $cell$");
	ddl_add(ddl, strbuf_text(&sql));
}

/* ---- columns that are made anew ---- */

static bool has_step(const struct migration *m, enum migration_kind kind, size_t after)
{
	for (size_t i = 0; i < m->n_steps; i++)
		if (m->steps[i].kind == kind && m->steps[i].after == (int)after)
			return true;
	return false;
}

/* Whether STEP makes the column BEFORE, of what there was, go: a generated one, of a retyped
 * one. */
static bool is_made_of(const struct migration *m, const struct migration_step *step,
		       size_t before)
{
	const struct expression *computed = m->before->columns[before].computed;

	return computed && expression_uses(computed, (size_t)step->before);
}

/* Whether STEP makes the column AFTER anew. */
static bool is_anew(const struct migration *m, const struct migration_step *step,
		    size_t after)
{
	int before =
		schema_column_by_number(m->before, m->after->told->columns[after].number);

	if (step->kind == MIGRATION_SET_COMPUTED)
		return (size_t)step->after == after;
	return before >= 0 && is_made_of(m, step, (size_t)before) &&
	       !has_step(m, MIGRATION_SET_COMPUTED, after);
}

/* The columns that STEP makes anew, and the indexes and checks that went with the old ones.
 */
static void add_anew(struct ddl *ddl, const struct migration *m,
		     const struct migration_step *step, const struct ddl_place *place,
		     struct cell_arena *arena)
{
	const struct schema *after = m->after;

	for (size_t i = 0; i < after->n_columns; i++)
		if (is_anew(m, step, i))
			add_column(ddl, place, &after->columns[i], arena);
	for (size_t i = 1; i < after->n_keys; i++) {
		bool went = false;

		for (size_t k = 0; k < after->keys[i].n && !went; k++)
			went = is_anew(m, step, after->keys[i].columns[k]);
		if (went && !has_step(m, MIGRATION_ADD_INDEX, i))
			add_index(ddl, m, i, place, arena);
	}
	for (size_t i = 0; i < after->n_checks; i++) {
		bool went = false;

		for (size_t k = 0; k < after->n_columns && !went; k++)
			went = expression_uses(after->checks[i], k) && is_anew(m, step, k);
		if (went && !has_step(m, MIGRATION_ADD_CHECK, i))
			add_check(ddl, m, i, place, arena);
	}
}

/* PostgreSQL changes no type that a generated column is made of: those go, and come back. */
static void retype_column(struct ddl *ddl, const struct migration *m,
			  const struct migration_step *step, const struct ddl_place *place,
			  struct cell_arena *arena)
{
	const struct schema *before = m->before;

	for (size_t i = 0; i < before->n_columns; i++) {
		const struct table_column *declared = before->told->columns + i;
		int at = schema_column_by_number(m->after, declared->number);

		if (is_made_of(m, step, i))
			drop_column(ddl, place,
				    at < 0 ? declared->name
					   : m->after->told->columns[at].name,
				    arena);
	}
	retype(ddl, place, ddl_before(m, step), ddl_after(m, step), arena);
	add_anew(ddl, m, step, place, arena);
}

bool ddl_step(const struct migration *m, const struct migration_step *step,
	      const struct ddl_place *place, struct cell_arena *arena, struct ddl *ret)
{
	ret->n = 0;
	switch (step->kind) {
	case MIGRATION_CREATE: break;          /* ddl_create() */
	case MIGRATION_RENUMBER_COLUMN: break; /* numbers are the catalog's */
	case MIGRATION_CHANGE_MERGE:
	case MIGRATION_CHANGE_HOME:
	case MIGRATION_CHANGE_SHARD_KEY: break; /* only celldb has modes */
	case MIGRATION_ADD_COLUMN: add_column(ret, place, ddl_after(m, step), arena); break;
	case MIGRATION_RENAME_COLUMN: rename_column(ret, m, step, place, arena); break;
	case MIGRATION_DROP_COLUMN:
		drop_column(ret, place, ddl_before(m, step)->told->name, arena);
		break;
	case MIGRATION_RETYPE_COLUMN: retype_column(ret, m, step, place, arena); break;
	case MIGRATION_SET_NULLABLE:
		add_alter_column(ret, place, ddl_after(m, step), "DROP NOT NULL", arena);
		break;
	case MIGRATION_SET_REQUIRED:
		add_alter_column(ret, place, ddl_after(m, step), "SET NOT NULL", arena);
		break;
	case MIGRATION_SET_FALLBACK:
		if (ddl_has_default(ddl_before(m, step)) ||
		    ddl_has_default(ddl_after(m, step)))
			set_fallback(ret, place, ddl_after(m, step), arena);
		break;
	case MIGRATION_SET_ENCRYPTED: break; /* rpc/reseal.c, which has the key */
	case MIGRATION_SET_COMPUTED:
		drop_column(ret, place, ddl_after(m, step)->told->name, arena);
		add_anew(ret, m, step, place, arena);
		break;
	case MIGRATION_SET_VALUES:
		break; /* macros/labels.c, before it begins; of numbers the cell knows */
	case MIGRATION_ADD_INDEX: add_index(ret, m, (size_t)step->after, place, arena); break;
	case MIGRATION_DROP_INDEX: drop_index(ret, m, step, place, arena); break;
	case MIGRATION_ADD_CHECK: add_check(ret, m, (size_t)step->after, place, arena); break;
	case MIGRATION_DROP_CHECK:
		drop_constraint(ret, place,
				ddl_check_name(place->name,
					       m->before->told->checks[step->before].text,
					       arena),
				arena);
		break;
	case MIGRATION_ADD_REFERENCE:
		add_reference(ret, m, (size_t)step->after, place, arena);
		break;
	case MIGRATION_DROP_REFERENCE:
		drop_constraint(ret, place,
				ddl_reference_name(m->before, (size_t)step->before,
						   place->name, arena),
				arena);
		break;
	case MIGRATION_CHANGE_KEY: change_key(ret, m, place, arena); break;
	}
	for (size_t i = 0; i < ret->n; i++)
		if (!ret->texts[i])
			return false;
	return true;
}
