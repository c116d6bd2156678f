#include "catalog.h"

#include "external.h"
#include "postgres.h"
#include "sql/sql.h"
#include "upgrade.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>

/* After a refusal, reads ask for the schema `cell` only so often. */
#define RETRY_MS 60000

/* ---- the schema `cell` ---------------------------------------------------------------------- */

/* The number is "cell" in ASCII: whoever makes or changes tables holds this lock. */
static const char *const making[] = {
	"SELECT pg_advisory_xact_lock(1667591276)",
	/* Even IF NOT EXISTS needs the right to create schemas. */
	"DO $$ BEGIN IF to_regnamespace('cell') IS NULL THEN CREATE SCHEMA IF NOT EXISTS cell; "
	"END IF; END $$",
	"CREATE TABLE IF NOT EXISTS cell.tables (store text COLLATE \"C\", name text COLLATE \"C\", "
	"schema text NOT NULL, is_adopted boolean NOT NULL, is_shared boolean NOT NULL, "
	"digest bytea NOT NULL, PRIMARY KEY (store, name))",
	"CREATE TABLE IF NOT EXISTS cell.versions (store text COLLATE \"C\", name text COLLATE \"C\", "
	"version bigint, digest bytea NOT NULL, body bytea NOT NULL, "
	"made timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (store, name, version))",
	"CREATE TABLE IF NOT EXISTS cell.commits (id bytea PRIMARY KEY, version bigint NOT NULL, "
	"reply bytea NOT NULL, made timestamptz NOT NULL DEFAULT now())",
	"CREATE INDEX IF NOT EXISTS commits_made ON cell.commits (made)",
	"CREATE TABLE IF NOT EXISTS cell.changes (at bigint, n integer, store text COLLATE \"C\" NOT NULL, "
	"name text COLLATE \"C\" NOT NULL, before bytea, after bytea, "
	"made timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (at, n))",
	"CREATE TABLE IF NOT EXISTS cell.pruned (last bigint NOT NULL)",
	"ALTER TABLE cell.pruned REPLICA IDENTITY FULL",
	"CREATE UNIQUE INDEX IF NOT EXISTS pruned_one ON cell.pruned ((true))",
	"CREATE INDEX IF NOT EXISTS changes_table ON cell.changes (store, name, at, n)",
	"CREATE INDEX IF NOT EXISTS changes_made ON cell.changes (made)",
};

static int make(struct cell_call *call, struct pg_session *session)
{
	const struct pg_result *result;
	int r = pg_do(call, session, "SELECT to_regclass('cell.changes') IS NOT NULL", NULL,
		      0, &result);

	if (r || pg_integer(result, 0, 0))
		return r;
	pg_add(session, "BEGIN", NULL, 0);
	for (size_t i = 0; i < sizeof making / sizeof *making; i++)
		pg_add(session, making[i], NULL, 0);
	pg_add(session, "COMMIT", NULL, 0);
	r = pg_run(call, session, NULL);
	return r ? cell_wrap(cell_error_slot(call), r, "making the schema 'cell'") : 0;
}

/* Keep the error R, if it only says that this user may not have the schema. */
static int refusal_keep(struct cell_call *call, struct catalog *catalog,
			struct pg_session *session, int r)
{
	if (r != CELL_PERMISSION_DENIED && !pg_fault_is(session, "25006"))
		return r;
	(void)cell_fail(&catalog->refusal, r,
			"%.100s: the cell's user must own the schema 'cell' and the tables, "
			"or have all privileges on them",
			cell_error(call)->text);
	catalog->retry_ms = clock_ms(CLOCK_MONOTONIC) + RETRY_MS;
	return pg_do(call, session, "ROLLBACK", NULL, 0, NULL);
}

int catalog_make(struct cell_call *call, struct postgres *postgres,
		 struct pg_session *session)
{
	struct catalog *catalog = &postgres->catalog;
	uint64_t place = pg_place(postgres->pg);
	int r;

	if (catalog->place != place) {
		driver_forget(&postgres->driver, NULL, NULL);
		catalog->is_made = false;
		catalog->retry_ms = 0;
	}
	if (catalog->is_made || (catalog->retry_ms && clock_ms(CLOCK_MONOTONIC) < catalog->retry_ms))
		return 0;
	r = make(call, session);
	r = r ? r : restored_find(call, session, &catalog->restored);
	if (r) {
		r = refusal_keep(call, catalog, session, r);
		if (!r)
			catalog->place = place;
		return r;
	}
	if (catalog->place != place || catalog->refusal.code)
		upgrade_tables(call, session);
	catalog->place = place;
	catalog->looks++;
	catalog->refusal.code = 0;
	catalog->retry_ms = 0;
	catalog->is_made = catalog->restored.is_known;
	return 0;
}

int catalog_require(struct driver_session *s)
{
	struct catalog *catalog = &postgres_of(s)->catalog;
	int r;

	if (!catalog->refusal.code)
		return 0;
	catalog->retry_ms = 0;
	r = catalog_make(s->call, postgres_of(s), s->connection);
	if (r || !catalog->refusal.code)
		return r;
	return cell_refuse(s->call, catalog->refusal.code, "%s", catalog->refusal.text);
}

/* A database that only gets queries has no catalog, and need not be allowed to make one. */
static int catalog_exists(struct driver_session *s, bool *ret)
{
	const struct pg_result *result;
	int r = pg_do(s->call, s->connection,
		      "SELECT 1 FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace "
		      "WHERE nspname = 'cell' AND relname IN ('tables', 'versions') AND "
		      "has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')",
		      NULL, 0, &result);

	*ret = !r && pg_rows(result) == 2;
	return r;
}

/* Only a transaction that writes waits. Its row is pruned like every other answer. */
int catalog_confirm(struct cell_call *call, struct pg_session *session)
{
	return pg_do(call, session,
		     "INSERT INTO cell.commits (id, version, reply) "
		     "SELECT uuid_send(gen_random_uuid()), 0, '' "
		     "WHERE current_setting('synchronous_standby_names') <> ''",
		     NULL, 0, NULL);
}

/* ---- what PostgreSQL knows of a table --------------------------------------------------------- */

/*
 * The type behind domains; for an array also what it is of. An enum is known by what kind of
 * type it is, and citext by its name.
 */
static const char facts_text[] =
	"SELECT a.attname::text, "
	"t.oid, "
	"format_type(a.atttypid, a.atttypmod), NOT a.attnotnull, "
	"a.atthasdef OR a.attidentity <> '' OR a.attgenerated <> '', "
	"a.attgenerated <> '', "
	"a.attcollation = 0 OR " SORTS_BY_BYTES ", "
	"t.typtype = 'e' OR t.typname = 'citext', e.oid, t.typarray, a.attidentity = 'a', "
	"format_type(b.oid, b.typmod), coalesce(e.typtype, t.typtype) = 'b', b.typmod, "
	"scale(0::money::numeric), substring(1111111111::money::text FROM '1([.,])1'), "
	"length(substring(1111111111::money::text FROM '(1+)[^1]*$')) "
	"FROM pg_catalog.pg_attribute a "
	"CROSS JOIN LATERAL (WITH RECURSIVE d (oid, typmod, depth) AS ("
	"SELECT a.atttypid, a.atttypmod, 0 UNION ALL "
	"SELECT p.typbasetype, p.typtypmod, depth + 1 FROM d "
	"JOIN pg_catalog.pg_type p ON p.oid = d.oid AND p.typtype = 'd') "
	"SELECT * FROM d ORDER BY depth DESC LIMIT 1) b "
	"JOIN pg_catalog.pg_type t ON t.oid = b.oid "
	"LEFT JOIN pg_catalog.pg_type e ON e.oid = t.typelem AND e.typarray = t.oid "
	"AND (e.typtype = 'e' OR e.typname = 'citext') "
	"LEFT JOIN pg_catalog.pg_collation c ON c.oid = a.attcollation "
	"JOIN pg_catalog.pg_class r ON r.oid = a.attrelid AND r.relkind IN ('r', 'p', 'v', 'm', 'f') "
	"JOIN pg_catalog.pg_namespace n ON n.oid = r.relnamespace "
	"WHERE n.nspname = $1 AND r.relname = $2 AND a.attnum > 0 AND NOT a.attisdropped "
	"ORDER BY a.attnum";

static void fact_type(struct type *type, const struct pg_result *result, size_t row)
{
	uint32_t oid = (uint32_t)pg_integer(result, row, 1);
	size_t len;

	if (pg_integer(result, row, 7))
		*type = (struct type){ .oid = oid, .array = (uint32_t)pg_integer(result, row, 9),
				       .codec = TYPE_LABEL };
	else if (pg_cell(result, row, 8, &len))
		*type = (struct type){ .oid = (uint32_t)pg_integer(result, row, 8), .array = oid,
				       .is_array = true, .codec = TYPE_LABEL };
	else if (!type_by_oid(oid, type))
		*type = (struct type){ .oid = oid };
	if (type->codec == TYPE_LABEL && pg_integer(result, row, 12))
		type->codec = TYPE_TEXT;
}

int catalog_facts(struct cell_call *call, struct pg_session *session, const char *schema,
		  const char *name, struct fact **ret_facts, size_t *ret_n)
{
	const struct pg_value values[] = { pg_text_value(schema), pg_text_value(name) };
	const struct pg_result *result;
	struct fact *facts;
	int r = pg_do(call, session, facts_text, values, 2, &result);

	if (r)
		return r;
	facts = cell_arena_calloc(cell_arena(call), pg_rows(result) + 1, sizeof *facts);
	if (!facts)
		return cell_refuse(call, -ENOMEM, "table %s", name);
	for (size_t i = 0; i < pg_rows(result); i++) {
		struct fact *fact = &facts[i];

		fact_type(&fact->type, result, i);
		fact->name = cell_arena_strdup(cell_arena(call), pg_text(result, i, 0));
		fact->type.name = cell_arena_strdup(cell_arena(call), pg_text(result, i, 2));
		fact->type.base = cell_arena_strdup(cell_arena(call), pg_text(result, i, 11));
		fact->type.modifier = (int32_t)pg_integer(result, i, 13);
		fact->type.money = (struct money_format){
			.digits = (uint8_t)pg_integer(result, i, 14),
			.separator = *pg_text(result, i, 15),
			.group = (uint8_t)pg_integer(result, i, 16),
		};
		fact->is_nullable = pg_integer(result, i, 3);
		fact->has_default = pg_integer(result, i, 4);
		fact->is_generated = pg_integer(result, i, 5);
		fact->sorts_by_bytes = pg_integer(result, i, 6);
		fact->is_identity = pg_integer(result, i, 10);
		if (!fact->name || !fact->type.name || !fact->type.base)
			return cell_refuse(call, -ENOMEM, "table %s", name);
	}
	*ret_facts = facts;
	*ret_n = pg_rows(result);
	return 0;
}

/* A commit notices a later one, but must then begin again. */
static int column_triggers_find(struct driver_session *s, struct driver_view *view)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const int r = pg_do(s->call, s->connection,
			    "SELECT FROM pg_trigger WHERE tgrelid = to_regclass($1) "
			    "AND cardinality(tgattr::int2[]) > 0",
			    &relation, 1, &result);

	view->has_column_triggers = !r && pg_rows(result);
	return r;
}

int postgres_bind(struct driver_session *s, struct driver_view *view)
{
	const char *schema = sql_schema_of(view->now->schema->told);
	const char *name = external_table_name(view->now->schema->told);
	struct fact *facts;
	size_t n;
	int r = catalog_facts(s->call, s->connection, schema, name, &facts, &n);

	if (r)
		return r;
	if (!n)
		return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
				   "table %s.%s is gone from PostgreSQL", schema, name);
	r = view_bind(view, facts, n, cell_error_slot(s->call));
	if (r)
		return r;
	if (!view->is_adopted)
		return view == view->now ? column_triggers_find(s, view) : 0;
	view->is_partial = n > view->schema->n_columns;
	return external_bind(s, view);
}

/* ---- declarations ---- */

static int records_select(struct driver_session *s, const struct driver_filter *filter,
			  const struct pg_result **ret)
{
	const uint64_t version = __builtin_bswap64(filter->version);
	struct strbuf sql = strbuf_new(cell_arena(s->call));
	struct pg_value values[4];
	size_t n = 0;

	strbuf_put(&sql,
		   "SELECT store, name, version, body, v.digest = t.digest, is_adopted, "
		   "v.made = 'infinity' "
		   "FROM cell.tables t JOIN cell.versions v USING (store, name) WHERE %s",
		   filter->only_current ? "v.digest = t.digest" : "true");
	if (filter->store) {
		values[n++] = pg_text_value(filter->store);
		strbuf_put(&sql, " AND store = $%zu", n);
	}
	if (filter->name) {
		values[n++] = pg_text_value(filter->name);
		strbuf_put(&sql, " AND name = $%zu", n);
	}
	if (filter->version) {
		values[n++] =
			(struct pg_value){ .bytes = &version, .len = 8, .oid = INT8_OID };
		strbuf_put(&sql, " AND version = $%zu", n);
	}
	if (filter->word) {
		values[n++] = pg_text_value(filter->word);
		strbuf_put(&sql, " AND position(convert_to($%zu, 'UTF8') IN body) > 0", n);
	}
	if (!strbuf_text(&sql))
		return cell_refuse(s->call, -ENOMEM, "a statement");
	return pg_do(s->call, s->connection, sql.text, values, n, ret);
}

int postgres_list(struct driver_session *s, const struct driver_filter *filter,
		  struct driver_record **ret, size_t *ret_n)
{
	const struct catalog *catalog = &postgres_of(s)->catalog;
	struct cell_arena *arena = cell_arena(s->call);
	const struct pg_result *result;
	int r;

	*ret_n = 0;
	/* A program uses a table of the catalog, or an external one that is not provisioned. */
	r = filter->version && !s->is_passive ? catalog_require(s) : 0;
	if (r)
		return r;
	if ((s->is_passive && !catalog->is_made) || catalog->refusal.code) {
		bool exists;

		r = catalog_exists(s, &exists);
		if (!exists)
			return r;
	}
	r = records_select(s, filter, &result);
	for (size_t i = 0; !r && i < pg_rows(result); i++) {
		struct driver_record *it = array_push(arena, *ret, *ret_n);
		size_t len = 0;
		const uint8_t *body = pg_cell(result, i, 3, &len);

		if (it)
			*it = (struct driver_record){
				.store = cell_arena_strdup(arena, pg_text(result, i, 0)),
				.name = cell_arena_strdup(arena, pg_text(result, i, 1)),
				.version = (uint64_t)pg_integer(result, i, 2),
				.body = { .at = arena_copy(arena, body, len), .len = len },
				.is_current = pg_integer(result, i, 4),
				.is_adopted = pg_integer(result, i, 5),
				.expiry_waits = pg_integer(result, i, 6),
			};
		if (!it || !it->store || !it->name || !it->body.at)
			return cell_refuse(s->call, -ENOMEM, "the tables");
	}
	return r;
}

int postgres_expiry_start(struct driver_session *s, const struct driver_view *view)
{
	const uint64_t version = __builtin_bswap64(view->schema->version);
	const struct pg_value values[] = { pg_text_value(view->store),
					   pg_text_value(view->name),
					   { .bytes = &version, .len = 8, .oid = INT8_OID } };

	return pg_do(s->call, s->connection,
		     "UPDATE cell.versions SET made = now() "
		     "WHERE store = $1 AND name = $2 AND version = $3",
		     values, 3, NULL);
}

int catalog_declarations(struct cell_call *call, struct pg_session *session, const char *text,
			 const struct pg_value *values, size_t n_values,
			 const struct table_table **ret_tables, size_t *ret_n)
{
	const struct pg_result *result;
	struct table_table *tables;
	int r = pg_do(call, session, text, values, n_values, &result);

	if (r)
		return r;
	tables = cell_arena_calloc(cell_arena(call), pg_rows(result) + 1, sizeof *tables);
	if (!tables)
		return cell_refuse(call, -ENOMEM, "the tables");
	for (size_t i = 0; !r && i < pg_rows(result); i++) {
		size_t len = 0;
		const uint8_t *body = pg_cell(result, i, 0, &len);

		r = table_table_type.decode(&tables[i], body, len, 0, cell_arena(call),
					    cell_error_slot(call));
	}
	if (r)
		return r;
	*ret_tables = tables;
	*ret_n = pg_rows(result);
	return 0;
}

int catalog_mentions(struct cell_call *call, struct pg_session *session, const char *word,
		     const struct table_table **ret_tables, size_t *ret_n)
{
	const struct pg_value value = { .bytes = word,
					.len = strlen(word),
					.oid = BYTEA_OID };

	return catalog_declarations(
		call, session,
		"SELECT v.body FROM cell.tables t JOIN cell.versions v "
		"USING (store, name, digest) WHERE position($1 IN v.body) > 0",
		&value, 1, ret_tables, ret_n);
}
