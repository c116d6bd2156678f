/*
 * SERIALIZABLE orders a transaction only among others of that level. The owner of an external
 * table mostly writes at READ COMMITTED. So a commit also locks the rows that it has read
 * there. It does that last, and never waits: a deadlock could end the owner's transaction.
 */
#include "attempt.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

static int lock_add(struct committing *c, const struct driver_read *read)
{
	const struct schema_key *key = &read->view->schema->keys[0];
	struct strbuf sql = strbuf_new(cell_arena(c->call));
	struct pg_value *values;
	int r = rows_key(c->call, read->view, key, read->key, &values);

	if (r)
		return r;
	strbuf_put(&sql, "SELECT FROM %s WHERE ", read->view->relation);
	sql_put_key_is(&sql, read->view, key);
	strbuf_put(&sql, " FOR SHARE NOWAIT");
	if (!strbuf_text(&sql))
		return no_memory(slot(c), "a statement");
	pg_add(c->session, sql.text, values, key->n);
	return 0;
}

static int locks_take(struct committing *c)
{
	int r = pg_run(c->call, c->session, NULL);

	if (!r || !pg_fault_is(c->session, "55P03"))
		return r;
	/* This forgets the server's error, which would stand for a long wait. */
	(void)pg_do(c->call, c->session, "ROLLBACK", NULL, 0, NULL);
	return cell_refuse(c->call, CELL_ABORTED,
			   "another writer has locked a row that this transaction has read");
}

int attempt_lock_reads(struct committing *c)
{
	size_t n = 0;
	int r = 0;

	for (size_t i = 0; !r && i < c->in->n_reads; i++) {
		const struct driver_read *read = &c->commit->reads[i];

		if (!read->view->locks_reads || !read->version)
			continue;
		r = lock_add(c, read);
		/* The changes of the last writes may wait in the first trip. */
		if (!r && ++n % (PG_BATCH_MAX / 2) == 0)
			r = locks_take(c);
	}
	if (r || n % (PG_BATCH_MAX / 2) == 0)
		return r;
	return locks_take(c);
}
