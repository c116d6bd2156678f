/*
 * A connection misses some changes of the owner. Before PostgreSQL 15.19, a prepared
 * statement keeps its policies when the user gets BYPASSRLS, or loses it. And each connection
 * keeps the settings that ALTER DATABASE and ALTER ROLE gave it, such as the time zone.
 */
#include "../postgres.h"

#include <cell/cell.h>

/* Returns whether that is a change. */
static bool bypass_note(struct postgres *postgres, bool bypasses)
{
	if (bypasses == postgres->bypasses_policies)
		return false;
	postgres->bypasses_policies = bypasses;
	pg_forget_statements(postgres->pg);
	pg_forget_statements(postgres->second);
	pg_forget_statements(postgres->held);
	return true;
}

static void settings_note(struct postgres *postgres, int64_t hash)
{
	if (hash == postgres->settings_hash)
		return;
	postgres->settings_hash = hash;
	pg_reconnect(postgres->pg);
	pg_reconnect(postgres->second);
	pg_reconnect(postgres->held);
}

void postgres_connections_refresh(struct cell_call *call, struct driver *driver)
{
	struct postgres *postgres = cell_container_of(driver, struct postgres, driver);
	const struct pg_result *result;
	struct pg_session *session;

	if (pg_take(call, postgres->pg, false, &session))
		return;
	if (pg_do(call, session, BYPASSES_HEAD ", " SETTINGS_HASH BYPASSES_TAIL, NULL, 0,
		  &result) == 0 &&
	    pg_rows(result)) {
		(void)bypass_note(postgres, pg_integer(result, 0, 0));
		settings_note(postgres, pg_integer(result, 0, 1));
	}
	pg_give(session);
}

int postgres_check_visible(struct driver_session *s, const struct driver_view *view)
{
	const char *text =
		cell_arena_printf(cell_arena(s->call),
				  BYPASSES_HEAD ", (SELECT 1 FROM %s LIMIT 0)" BYPASSES_TAIL,
				  view->relation);
	const struct pg_result *const *results;
	int r;

	if (!text)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	pg_add_hidden(s->connection, ALL_ROWS_SQL, NULL, 0);
	pg_add_once(s->connection, text);
	r = pg_run(s->call, s->connection, &results);
	if (!bypass_note(postgres_of(s), !r && pg_integer(results[0], 0, 0)) || r)
		return r;
	/* The caller may go on with this connection. */
	return session_do(s, "DISCARD PLANS");
}
