#include "upgrade.h"

#include <cell/cell.h>

#define MAY_WRITE "NOT current_setting('transaction_read_only')::boolean"

static const struct upgrade {
	const char *event; /* in the log, if a statement fails */
	const char *query; /* each of its rows is a statement */
} upgrades[] = {
	/* now() of a column of type timestamp is in UTC, as all that the cell writes there.
	 */
	{ .event = "default_in_local_time",
	  .query =
		  "SELECT format('ALTER TABLE %I.%I ALTER COLUMN %I SET DEFAULT "
		  "(clock_timestamp() AT TIME ZONE ''UTC'')', t.schema, t.name, a.attname) "
		  "FROM " UPGRADE_OUR_TABLES
		  "JOIN pg_attribute a ON a.attrelid = c.oid AND a.atttypid = 'timestamp'::regtype "
		  "JOIN pg_attrdef d ON d.adrelid = c.oid AND d.adnum = a.attnum "
		  "WHERE pg_get_expr(d.adbin, d.adrelid) = 'clock_timestamp()' AND " MAY_WRITE },
	/* The server refuses to update a published table that has no key. */
	{ .event = "no_replica_identity",
	  .query =
		  "SELECT 'ALTER TABLE cell.pruned REPLICA IDENTITY FULL' FROM pg_class "
		  "WHERE oid = to_regclass('cell.pruned') AND relreplident = 'd' AND " MAY_WRITE },
	/* A commit may defer them; see rpc/reorder.h. */
	{ .event = "reference_not_deferrable",
	  .query =
		  "SELECT format('ALTER TABLE %s ALTER CONSTRAINT %I DEFERRABLE', c.oid::regclass, "
		  "k.conname) FROM " UPGRADE_OUR_TABLES
		  "JOIN pg_constraint k ON k.conrelid = c.oid "
		  "WHERE " UPGRADE_OUR_REFERENCE " AND NOT k.condeferrable AND " MAY_WRITE },
	/* A partition has its table's row-level security; see partition.c. */
	{ .event = "partition_without_security",
	  .query =
		  "SELECT format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY%s', p.oid::regclass, "
		  "CASE WHEN c.relforcerowsecurity THEN ', FORCE ROW LEVEL SECURITY' END) "
		  "FROM " UPGRADE_OUR_TABLES
		  "CROSS JOIN pg_partition_tree(c.oid) i JOIN pg_class p ON p.oid = i.relid "
		  "WHERE p.relispartition AND c.relrowsecurity AND (NOT p.relrowsecurity OR "
		  "c.relforcerowsecurity AND NOT p.relforcerowsecurity) AND " MAY_WRITE },
};

static void upgrade_run(struct cell_call *call, struct pg_session *session,
			const struct upgrade *upgrade)
{
	const struct pg_result *result;
	const char **texts;
	size_t n;

	if (pg_do(call, session, upgrade->query, NULL, 0, &result))
		return;
	n = pg_rows(result);
	texts = cell_arena_calloc(cell_arena(call), n + 1, sizeof *texts);
	if (!texts)
		return;
	for (size_t i = 0; i < n; i++)
		texts[i] = cell_arena_strdup(cell_arena(call), pg_text(result, i, 0));
	for (size_t i = 0; i < n; i++)
		if (texts[i] && pg_do(call, session, texts[i], NULL, 0, NULL))
			cell_log(CELL_LOG_WARN, "catalog", upgrade->event, "statement=\"%s\"",
				 texts[i]);
}

void upgrade_tables(struct cell_call *call, struct pg_session *session)
{
	for (size_t i = 0; i < sizeof upgrades / sizeof *upgrades; i++)
		upgrade_run(call, session, &upgrades[i]);
}
