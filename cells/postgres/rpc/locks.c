/*
 * SERIALIZABLE orders a transaction only among others of that level. The owner of an external
 * table mostly writes at READ COMMITTED. So a commit also locks the rows that it has read
 * there. It does that last, and never waits: a deadlock could end the owner's transaction.
 */
#include "blind.h"
#include "hold.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

/*
 * A row's xmax names who has locked it last. This fails if that one has committed since our
 * snapshot. It runs once the row is locked.
 *
 * Nothing says whether xmax is a transaction or a group of them, so it counts as both. age()
 * gives a number its epoch. A snapshot does not list subtransactions. So one of those may be
 * late if an older transaction is.
 */
#define SNAPSHOT     "pg_current_snapshot()"
#define SNAPSHOT_END "pg_snapshot_xmax(" SNAPSHOT ")"
#define LOCKER_CHECK                                                                         \
	"1 / (NOT EXISTS (SELECT FROM (SELECT locker UNION ALL SELECT xid FROM "             \
	"pg_get_multixact_members((SELECT locker FROM pg_database WHERE "                    \
	"datname = current_database() AND "                                                  \
	"locker <> '0' AND mxid_age(locker) BETWEEN 1 AND mxid_age(datminmxid)))) "          \
	"AS lockers (one), LATERAL (SELECT greatest(1, " SNAPSHOT_END "::text::bigint + "    \
	"age(" SNAPSHOT_END "::xid) - age(one))::text::xid8) AS whole (id) WHERE CASE "      \
	"WHEN id < pg_snapshot_xmin(" SNAPSHOT ") THEN false "                               \
	"WHEN NOT pg_visible_in_snapshot(id, " SNAPSHOT ") OR EXISTS (SELECT FROM "          \
	"pg_snapshot_xip(" SNAPSHOT ") AS older WHERE older < id AND "                       \
	"pg_xact_status(older) = 'committed') THEN pg_xact_status(id) = 'committed' END))::int"

static int lock_add(struct committing *c, const struct driver_view *view,
		    const struct value *row, bool is_written, bool deletes)
{
	const struct schema_key *key = &view->schema->keys[0];
	struct strbuf sql = strbuf_new(cell_arena(c->call));
	const bool is_checked = is_written && view->shows_lockers;
	const bool may_be_hidden = is_checked && deletes && !view->locks_reads;
	struct pg_value *values;
	int r = rows_key(c->call, view, key, row, &values);

	if (r)
		return r;
	/* A policy may let the user delete a row, but not lock it. */
	if (may_be_hidden)
		strbuf_put(&sql,
			   "SELECT set_config('" BLIND_SETTING "', 'yes', true) FROM (");
	strbuf_put(&sql, "SELECT %s FROM (SELECT %s FROM %s WHERE ",
		   is_checked ? LOCKER_CHECK : "", is_checked ? "xmax AS locker" : "",
		   view->relation);
	sql_put_key_is(&sql, hold_locate(c->s, view, row), key);
	strbuf_put(&sql, " FOR %s NOWAIT) AS locked", is_written ? "NO KEY UPDATE" : "SHARE");
	if (may_be_hidden)
		strbuf_put(&sql, ") AS checked (one) HAVING sum(one) IS NULL");
	if (!strbuf_text(&sql))
		return no_memory(slot(c), "a statement");
	pg_add(c->session, sql.text, values, key->n);
	return 0;
}

static int locks_take(struct committing *c)
{
	const int r = pg_run(c->call, c->session, NULL);

	if (!r || !(pg_fault_is(c->session, "55P03") || pg_fault_is(c->session, "22012")))
		return r;
	/* This forgets the server's error, which would stand for a long wait. */
	(void)pg_do(c->call, c->session, "ROLLBACK", NULL, 0, NULL);
	return cell_refuse(c->call, CELL_ABORTED,
			   "another writer has locked a row that this transaction needs");
}

int attempt_lock_reads(struct committing *c)
{
	size_t n = 0;
	int r = 0;

	for (size_t i = 0; !r && i < c->in->n_reads; i++) {
		const struct driver_read *read = &c->commit->reads[i];

		if (!read->view->locks_reads || !read->version)
			continue;
		r = lock_add(c, read->view, read->key, false, false);
		/* The changes of the last writes may wait in the first trip. */
		if (!r && ++n % (PG_BATCH_MAX / 2) == 0)
			r = locks_take(c);
	}
	if (r || n % (PG_BATCH_MAX / 2) == 0)
		return r;
	return locks_take(c);
}

int attempt_lock_writes(struct committing *c)
{
	size_t n = 0;
	int r = 0;

	for (size_t i = 0; !r && i < c->in->n_writes; i++) {
		const struct driver_write *write = &c->commit->writes[i];

		if (!write->view->locks_writes ||
		    write->told->kind == TABLE_WRITE_KIND_INSERT ||
		    row_key_has_null(write->view->schema->keys, write->values))
			continue;
		r = lock_add(c, write->view, write->values, true,
			     driver_write_deletes(write));
		if (!r && ++n % (PG_BATCH_MAX / 2) == 0)
			r = locks_take(c);
	}
	if (r || n % (PG_BATCH_MAX / 2) == 0)
		return r;
	return locks_take(c);
}
