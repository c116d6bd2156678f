/* All that is declared at once is one transaction, under a lock. */
#include "provision.h"

#include "../macros.h"
#include "../sql/type_name.h"
#include "labels.h"

#include <cell/cell.h>
#include <sodium.h>

static int prepare(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct table_table *declared = p->after->told;

	for (size_t i = 0; i < declared->n_columns; i++)
		if (*declared->columns[i].native &&
		    !type_name_is_valid(declared->columns[i].native))
			return cell_refuse(p->call, CELL_INVALID_ARGUMENT,
					   "'%s' is not a type of PostgreSQL",
					   declared->columns[i].native);
	for (size_t i = 0; i < declared->n_columns && table_has_outside_writes(declared); i++)
		if (declared->columns[i].encrypted)
			return cell_refuse(p->call, CELL_INVALID_ARGUMENT,
					   "other programs cannot write the encrypted column "
					   "'%s': remove postgres::outside_writes",
					   declared->columns[i].name);
	if (*declared->schema && !schema_name_is_valid(declared->schema))
		return cell_refuse(p->call, CELL_INVALID_ARGUMENT,
				   "'%s' is not a valid schema name", declared->schema);
	if ((strcmp(declared->schema, "cell") == 0 && !sql_is_fence_table(declared)) ||
	    strncmp(declared->schema, "pg_", 3) == 0)
		return cell_refuse(p->call, CELL_INVALID_ARGUMENT,
				   "schema '%s' is not for tables", declared->schema);
	return catalog_require(p->session) ?: labels_prepare(p, &place);
}

int provision_lock(struct driver_session *s)
{
	pg_add(s->connection, "BEGIN", NULL, 0);
	pg_add(s->connection, ALL_ROWS_SQL, NULL, 0);
	return session_do(s, "SELECT pg_advisory_xact_lock(1667591276)");
}

int provision_do(struct driver_provision *p, const char *text)
{
	const struct ddl_place place = ddl_place_of(p->after->told);

	if (p->is_rehearsal)
		return labels_rehearse(p->session, &place, p->after, text);
	return session_do(p->session, text);
}

static int begin(struct driver_provision *p, size_t)
{
	return provision_lock(p->session);
}

/* Closing the session rolls back. */
int provision_end(struct driver_session *s, bool commits)
{
	int r;

	if (!commits)
		return 0;
	r = session_do(s, "COMMIT");
	pg_forget_statements(postgres_of(s)->pg);
	pg_forget_statements(postgres_of(s)->held);
	return r;
}

static int check(struct driver_provision *p)
{
	const struct table_table *was = p->before->told, *is = p->after->told;

	if (strcmp(was->store, is->store) != 0 ||
	    strcmp(sql_schema_of(was), sql_schema_of(is)) == 0)
		return 0;
	return cell_refuse(p->call, CELL_FAILED_PRECONDITION,
			   "the table is in schema %s: a build does not move it to %s",
			   sql_schema_of(was), sql_schema_of(is));
}

/* Under the lock, so that no two make one type of two enums. */
int provision_check_labels(struct driver_provision *p)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	int r = 0;

	for (size_t i = 0; !r && i < p->after->n_columns; i++) {
		const struct table_column *declared = p->after->columns[i].told;
		struct labels labels;

		if (!ddl_is_enum(declared))
			continue;
		r = labels_look(p->call, p->session->connection, &place, p->after, i,
				&labels);
		if (r || !labels.are_others)
			continue;
		(void)driver_provision_refuse(
			p, declared->name, "enum",
			"type %s belongs to another enum, with the labels %s",
			declared->native, labels.there);
		cell_macro_note(p->work, "give the type of '%s' another name, or use its labels; a const char * "
				"member of an external table reads any label",
				declared->name);
	}
	if (r)
		return r;
	return p->is_refused ? CELL_FAILED_PRECONDITION : 0;
}

static int version_store(struct driver_provision *p, const struct driver_record *record)
{
	const uint64_t version = __builtin_bswap64(record->version);
	const uint8_t expiry_waits = record->expiry_waits;
	uint8_t digest[sizeof p->after->digest];
	const struct pg_value of_version[] = {
		pg_text_value(record->store),
		pg_text_value(record->name),
		{ .bytes = &version, .len = 8, .oid = INT8_OID },
		{ .bytes = digest, .len = sizeof digest, .oid = BYTEA_OID },
		{ .bytes = record->body.at, .len = record->body.len, .oid = BYTEA_OID },
		{ .bytes = &expiry_waits, .len = 1, .oid = BOOL_OID },
	};

	(void)crypto_generichash(digest, sizeof digest, record->body.at, record->body.len,
				 NULL, 0);
	pg_add(p->session->connection,
	       "INSERT INTO cell.versions (store, name, version, digest, body, made) "
	       "VALUES ($1, $2, $3, $4, $5, CASE WHEN $6 THEN 'infinity' ELSE now() END) "
	       "ON CONFLICT (store, name, version) DO UPDATE SET made = EXCLUDED.made",
	       of_version, 6);
	return pg_run(p->call, p->session->connection, NULL);
}

/* With has_references, a current record is always that of AFTER. */
static int remember(struct driver_provision *p, const struct driver_record *record)
{
	const struct ddl_place place = ddl_place_of(p->after->told);
	const struct table_table *declared = p->after->told;
	const uint8_t is_adopted = p->is_adopted, is_shared = declared->shared;
	const struct pg_value of_table[] = {
		pg_text_value(declared->store),
		pg_text_value(declared->name),
		pg_text_value(place.schema),
		{ .bytes = &is_adopted, .len = 1, .oid = BOOL_OID },
		{ .bytes = &is_shared, .len = 1, .oid = BOOL_OID },
		{ .bytes = p->after->digest, .len = 32, .oid = BYTEA_OID },
	};
	int r = version_store(p, record);

	if (r || !record->is_current)
		return r;
	r = provision_name_clear(p->session, declared, true) ?: provision_triggers(p);
	if (!r && !p->is_rehearsal)
		r = labels_add_rest(p, &place);
	if (r)
		return r;
	pg_add(p->session->connection,
	       "INSERT INTO cell.tables (store, name, schema, is_adopted, is_shared, digest) "
	       "VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (store, name) DO UPDATE "
	       "SET is_shared = EXCLUDED.is_shared, digest = EXCLUDED.digest",
	       of_table, 6);
	return pg_run(p->call, p->session->connection, NULL);
}

const struct driver_provision_ops postgres_provision = {
	.has_rollback = true,
	.has_row_checks = true,
	.prepare = prepare,
	.begin = begin,
	.end = provision_end,
	.check = check,
	.create = provision_begin,
	.rename = provision_rename,
	.count = provision_count,
	.migrate = provision_change,
	.remember = remember,
	.drop = provision_drop,
};
