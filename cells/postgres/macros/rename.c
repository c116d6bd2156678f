/*
 * Tables that get another name. PostgreSQL keeps rows, indexes, sequences and the foreign
 * keys of other tables with it; the catalog and encrypted values are ours to move.
 */
#include "provision.h"

#include <cell/cell.h>

/* An adopted table may be declared by several programs. The others would lose it. */
int provision_check_alone(struct driver_session *s, const struct table_table *declared,
			  const char *change)
{
	const char *schema = sql_schema_of(declared);
	const struct pg_value values[] = { pg_text_value(schema),
					   pg_text_value(declared->name),
					   pg_text_value(declared->store) };
	const struct pg_result *result;
	int r = pg_do(
		s->call, s->connection,
		"SELECT store FROM cell.tables WHERE schema = $1 AND name = $2 AND store <> $3",
		values, 3, &result);

	if (r || !pg_rows(result))
		return r;
	return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
			   "table %s.%s cannot be %s: program '%s' declares it too; if that is gone, "
			   "run `DELETE FROM cell.tables WHERE store = '%s' AND name = '%s'`",
			   schema, declared->name, change, pg_text(result, 0, 0),
			   pg_text(result, 0, 0), declared->name);
}

/* What the catalog has under the new name is of a table that was dropped. */
static int catalog_move(struct cell_call *call, struct pg_session *session,
			const struct table_table *from, const struct table_table *to)
{
	static const char *const texts[][2] = {
		{ "DELETE FROM cell.tables WHERE store = $1 AND name = $2",
		  "UPDATE cell.tables SET store = $1, name = $2, schema = $5 WHERE store = $3 AND name = $4" },
		{ "DELETE FROM cell.versions WHERE store = $1 AND name = $2",
		  "UPDATE cell.versions SET store = $1, name = $2 WHERE store = $3 AND name = $4" },
		{ "DELETE FROM cell.changes WHERE store = $1 AND name = $2",
		  "UPDATE cell.changes SET store = $1, name = $2 WHERE store = $3 AND name = $4" },
	};
	const struct pg_value values[] = { pg_text_value(to->store), pg_text_value(to->name),
					   pg_text_value(from->store),
					   pg_text_value(from->name),
					   pg_text_value(sql_schema_of(to)) };

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		pg_add(session, texts[i][0], values, 2);
		pg_add(session, texts[i][1], values, i ? 4 : 5);
	}
	return pg_run(call, session, NULL);
}

static int run(struct cell_call *call, struct pg_session *session, const char *text)
{
	return text ? pg_do(call, session, text, NULL, 0, NULL)
		    : cell_refuse(call, -ENOMEM, "a statement");
}

int rename_fence(struct cell_call *call, struct pg_session *session,
		 const struct table_table *declared, bool is_gone)
{
	return run(
		call, session,
		cell_arena_printf(
			cell_arena(call),
			"DO $cell$ DECLARE s text := '%s'; t text := '%s'; "
			"c text := 'moved_' || md5(s || '/' || t); BEGIN "
			"IF EXISTS (SELECT FROM pg_constraint WHERE conname = c) THEN "
			"EXECUTE 'ALTER TABLE cell.changes DROP CONSTRAINT ' || c; END IF; IF '%d' THEN "
			"EXECUTE format('ALTER TABLE cell.changes ADD CONSTRAINT %%s "
			"CHECK (store <> %%L OR name <> %%L) NOT VALID', c, s, t); END IF; END $cell$",
			declared->store, declared->name, is_gone));
}

static int check_free(struct driver_provision *p, const struct table_table *from)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const char *path = former_path(p->after->told), *source = *path ? path : from->name;
	struct fact *facts;
	size_t n = 0;
	int r = catalog_facts(p->call, p->session->connection, place.schema, place.name,
			      &facts, &n);

	if (r || !n ||
	    (strcmp(from->name, place.name) == 0 &&
	     strcmp(sql_schema_of(from), place.schema) == 0))
		return r;
	r = driver_provision_refuse(p, "", "renamed",
				    "table '%s' cannot become '%s%s%s', which exists already",
				    source, *path ? p->after->told->store : "",
				    *path ? "/" : "", place.name);
	cell_macro_note(p->work, "to keep the rows of '%s', drop the other: DROP TABLE %s",
			source, sql_relation(place.schema, place.name, cell_arena(p->call)));
	return r;
}

int provision_rename(struct driver_provision *p, struct driver_view *from,
		     struct driver_view *renamed)
{
	const struct table_table *declared = from->schema->told, *to = p->after->told;
	const struct ddl_place place = ddl_place_of(to);
	struct pg_session *session = p->session->connection;
	struct cell_call *call = p->call;
	struct cell_arena *arena = cell_arena(call);
	int r = check_free(p, declared)
			?: provision_check_alone(p->session, declared, "renamed");

	if (!r && strcmp(sql_schema_of(declared), place.schema) != 0)
		r = run(call, session,
			cell_arena_printf(
				arena,
				"DO $cell$ BEGIN CREATE SCHEMA IF NOT EXISTS \"%s\"; "
				"ALTER TABLE \"%s\".\"%s\" SET SCHEMA \"%s\"; END $cell$",
				place.schema, sql_schema_of(declared), declared->name,
				place.schema));
	if (!r && strcmp(declared->name, to->name) != 0)
		r = run(call, session, ddl_rename(from->schema, &place, arena));
	/* Wait for its writers, also if PostgreSQL's name for it stays. */
	r = r ? r
	      : run(call, session,
		    cell_arena_printf(arena, "LOCK TABLE \"%s\".\"%s\"", place.schema,
				      place.name));
	r = r ? r : rename_fence(call, session, to, false);
	r = r ? r : catalog_move(call, session, declared, to);
	r = r ? r : reseal_renamed(p->session, from, renamed);
	return r || strcmp(declared->store, to->store) == 0
		       ? r
		       : rename_fence(call, session, declared, true);
}
