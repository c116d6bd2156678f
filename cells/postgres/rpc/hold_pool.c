/*
 * The connections of holds. A hold may wait for a transaction that needs another hold, so a
 * fixed pool could deadlock. After a short wait, a hold gets a connection beyond the pool.
 * If the server has none to spare and no hold ends, the youngest one is rolled back.
 *
 * The deadline stands for the age. An inner call inherits it, and a new run keeps it. So the
 * inner calls of old holds go before new callers.
 */
#include "hold.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>

#define GROW_AFTER_MS  50
#define ABORT_AFTER_MS 1000
#define ROOM_KNOWN_MS  1000
/* The oldest hold is never rolled back, so its inner calls need a second place. */
#define ROOM_MIN 2

/* How many more connections the server, the role and the database allow. */
static const char spare_sql[] =
	"SELECT least(current_setting('max_connections')::int - count(datid) - "
	"current_setting('superuser_reserved_connections')::int, "
	"(SELECT nullif(rolconnlimit, -1) FROM pg_roles WHERE rolname = session_user) - "
	"count(*) FILTER (WHERE usename = session_user), "
	"(SELECT nullif(datconnlimit, -1) FROM pg_database WHERE datname = current_database()) "
	"- count(*) FILTER (WHERE datname = current_database())) FROM pg_stat_activity";

/* The cell's other connections come first, and a quarter of the rest stays for the owner. */
static int room_measure(struct driver_session *s)
{
	struct postgres *postgres = postgres_of(s);
	struct hold_pool *pool = &postgres->hold_pool;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const struct pg_result *result;
	struct pg_status held, plain;
	int64_t room;
	int r;

	if (now_ms < pool->room_until_ms)
		return 0;
	pool->room_until_ms = now_ms + ROOM_KNOWN_MS;
	r = pg_do(s->call, s->connection, spare_sql, NULL, 0, &result);
	if (r)
		return r;
	pg_status(postgres->held, &held);
	pg_status(postgres->pg, &plain);
	room = pg_integer(result, 0, 0) + held.open + plain.open - plain.limit - 1;
	room -= room / 4;
	/* A pooler does not say how many sessions it has. */
	if (!pg_can_listen(s->connection))
		room = plain.limit;
	pool->size = plain.limit;
	pool->room = room > 0 ? (unsigned)room : 0;
	return 0;
}

/* The oldest waiter gets a place, if there is room. */
static void oldest_admit(struct postgres *postgres)
{
	struct hold_pool *pool = &postgres->hold_pool;
	struct hold *hold, *oldest = NULL;

	if (pool->n_places >= pool->room && pool->n_places >= ROOM_MIN)
		return;
	list_walk(hold, &postgres->holds, struct hold, node)
		if (hold->wants_place && (!oldest || hold->deadline_ms < oldest->deadline_ms))
			oldest = hold;
	if (!oldest)
		return;
	oldest->wants_place = false;
	oldest->has_place = true;
	pool->n_places++;
	pool->admitted_ms = clock_ms(CLOCK_MONOTONIC);
	condition_wake(&oldest->admitted);
}

void hold_disconnect(struct hold *hold)
{
	pg_give(cell_steal(&hold->session));
	hold->wants_place = false;
	if (!hold->has_place)
		return;
	hold->has_place = false;
	hold->postgres->hold_pool.n_places--;
	oldest_admit(hold->postgres);
}

/* Only a hold that is between two requests can wait for another hold's connection. */
static void youngest_abort(struct postgres *postgres)
{
	struct hold *hold, *youngest = NULL;
	unsigned n_idle = 0;

	list_walk(hold, &postgres->holds, struct hold, node) {
		if (!hold->has_place || hold->lock.is_held)
			continue;
		n_idle++;
		if (!youngest || hold->deadline_ms >= youngest->deadline_ms)
			youngest = hold;
	}
	if (n_idle < ROOM_MIN)
		return;
	(void)cell_fail(&youngest->end, CELL_ABORTED,
			"PostgreSQL has too few connections for all open transactions");
	hold_disconnect(youngest);
}

int hold_connect(struct driver_session *s, struct hold *hold)
{
	struct postgres *postgres = hold->postgres;
	const struct hold_pool *pool = &postgres->hold_pool;
	int r = room_measure(s);

	driver_close(s);
	hold->wants_place = true;
	if (!r && pool->n_places < pool->size)
		oldest_admit(postgres);
	while (!r && !hold->has_place) {
		r = condition_wait_ms(&hold->admitted, s->call, GROW_AFTER_MS);
		if (r || hold->has_place)
			break;
		oldest_admit(postgres);
		if (clock_ms(CLOCK_MONOTONIC) - pool->admitted_ms >= ABORT_AFTER_MS)
			youngest_abort(postgres);
	}
	if (!r)
		r = pg_take(s->call, postgres->held, false, &hold->session);
	if (r)
		hold_disconnect(hold);
	return r;
}
