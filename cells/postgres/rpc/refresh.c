/*
 * A connection misses some changes of the owner. Before PostgreSQL 15.19, a prepared
 * statement keeps its policies when the user gets BYPASSRLS, or loses it. And each connection
 * keeps the settings that ALTER DATABASE and ALTER ROLE gave it, such as the time zone.
 */
#include "../postgres.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>

/* The job runs each second, but seldom in an idle cell. */
#define LATE_MS 1500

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

/* Fails only if there is no connection. */
static int refresh(struct cell_call *call, struct postgres *postgres)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const struct pg_result *result;
	struct pg_session *session;
	const int r = pg_take(call, postgres->pg, false, &session);

	if (r)
		return r;
	if (pg_do(call, session, BYPASSES_HEAD ", " SETTINGS_HASH BYPASSES_TAIL, NULL, 0,
		  &result) == 0 &&
	    pg_rows(result)) {
		(void)bypass_note(postgres, pg_integer(result, 0, 0));
		settings_note(postgres, pg_integer(result, 0, 1));
	}
	postgres->refreshed_ms = now_ms;
	pg_give(session);
	return 0;
}

void postgres_connections_refresh(struct cell_call *call, struct driver *driver)
{
	(void)refresh(call, cell_container_of(driver, struct postgres, driver));
}

int postgres_refresh_if_late(struct cell_call *call, struct postgres *postgres)
{
	const bool is_own_job = cell_call_peer(call) == cell_call_peer(postgres->driver.call);

	if (is_own_job || clock_ms(CLOCK_MONOTONIC) < postgres->refreshed_ms + LATE_MS)
		return 0;
	return refresh(call, postgres);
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
