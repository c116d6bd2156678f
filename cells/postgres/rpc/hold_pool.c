/*
 * The connections of holds. A hold may wait for a transaction that needs another hold, so a
 * fixed pool could deadlock. After a short wait, a hold gets a connection beyond the pool.
 * If the server has none to spare and no hold ends, the youngest one is rolled back.
 *
 * The deadline stands for the age. An inner call inherits it, and a new run keeps it. So the
 * inner calls of old holds go before new callers. A transaction in cell_call_apart() has no
 * deadline. So for a while after the queue has stalled, such holds go first.
 */
#include "hold.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>

#define GROW_AFTER_MS  50
#define STALL_MS       250
#define ABORT_AFTER_MS 1000
#define ROOM_KNOWN_MS  1000
/* The oldest hold is never rolled back, so its inner calls need a second place. */
#define ROOM_MIN 2
/*
 * The server's table of conflicts has 50 entries for each connection. A hold that writes may
 * take one for each read of the other holds. With more such pairs, the pool grows slowly.
 */
#define PAIRS_PER_CONNECTION 10

/* How many more connections the server, the role and the database allow; and the maximum. */
static const char spare_sql[] =
	"SELECT least(current_setting('max_connections')::int - count(datid) - "
	"current_setting('superuser_reserved_connections')::int, "
	"(SELECT nullif(rolconnlimit, -1) FROM pg_roles WHERE rolname = session_user) - "
	"count(*) FILTER (WHERE usename = session_user), "
	"(SELECT nullif(datconnlimit, -1) FROM pg_database WHERE datname = current_database()) "
	"- count(*) FILTER (WHERE datname = current_database())), "
	"current_setting('max_connections')::int FROM pg_stat_activity";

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
	pool->pairs_max = PAIRS_PER_CONNECTION * (uint64_t)pg_integer(result, 0, 1);
	pool->room = room > 0 ? (unsigned)room : 0;
	return 0;
}

/* With INNER_FIRST, the newest hold without a deadline goes before all others. */
static bool goes_before(const struct hold *a, const struct hold *b, bool inner_first)
{
	if (inner_first && !a->has_deadline)
		return b->has_deadline || a->began_ms >= b->began_ms;
	if (inner_first && !b->has_deadline)
		return false;
	return a->deadline_ms < b->deadline_ms;
}

/* One waiter gets a place, if there is room. */
static void waiter_admit(struct postgres *postgres)
{
	struct hold_pool *pool = &postgres->hold_pool;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const bool inner_first = now_ms - pool->stalled_ms < ABORT_AFTER_MS;
	struct hold *hold, *next = NULL;
	uint64_t n_pairs = 0, pause_ms = STALL_MS;

	if (pool->n_places >= pool->room && pool->n_places >= ROOM_MIN)
		return;
	list_walk(hold, &postgres->holds, struct hold, node) {
		n_pairs += pool->n_places;
		if (hold->wants_place && (!next || goes_before(hold, next, inner_first)))
			next = hold;
	}
	if (!next)
		return;
	if (inner_first && !next->has_deadline)
		pause_ms = GROW_AFTER_MS;
	if (pool->n_places >= pool->size && n_pairs > pool->pairs_max &&
	    now_ms - pool->admitted_ms < pause_ms)
		return;
	next->wants_place = false;
	next->has_place = true;
	pool->n_places++;
	pool->admitted_ms = now_ms;
	condition_wake(&next->admitted);
}

void hold_disconnect(struct hold *hold)
{
	pg_give(cell_steal(&hold->session));
	hold->wants_place = false;
	if (!hold->has_place)
		return;
	hold->has_place = false;
	hold->postgres->hold_pool.n_places--;
	waiter_admit(hold->postgres);
}

/* Only a hold that is between two requests can wait for another hold's connection. */
void holds_abort_youngest(struct postgres *postgres)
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
	struct hold_pool *pool = &postgres->hold_pool;
	uint64_t now_ms;
	int r = room_measure(s);

	driver_close(s);
	hold->wants_place = true;
	if (!r && pool->n_places < pool->size)
		waiter_admit(postgres);
	while (!r && !hold->has_place) {
		r = condition_wait_ms(&hold->admitted, s->call, GROW_AFTER_MS);
		if (r || hold->has_place)
			break;
		now_ms = clock_ms(CLOCK_MONOTONIC);
		if (now_ms - pool->admitted_ms >= STALL_MS)
			pool->stalled_ms = now_ms;
		waiter_admit(postgres);
		if (pool->admitted_ms + ABORT_AFTER_MS <= now_ms)
			holds_abort_youngest(postgres);
	}
	if (!r)
		r = pg_take(s->call, postgres->held, false, &hold->session);
	if (r)
		hold_disconnect(hold);
	return r;
}
