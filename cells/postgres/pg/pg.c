/*
 * The pool. A session is idle in the pool, or somebody's. Who finds none free and may open none
 * waits in a queue, and is woken, in order, by whoever gives one back or gives up a place.
 */
#include "pg.h"

#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define BACKOFF_FIRST_MS 50
#define BACKOFF_MAX_MS	 1000

int pg_open(struct pg **ret, const char *path, struct cell_error *err)
{
	struct conf *conf = malloc(sizeof *conf);
	struct pg *pg = calloc(1, sizeof *pg);
	int r = conf && pg ? pg_settings(path, conf, err) : cell_fail(err, -ENOMEM, "%s", path);

	if (!r) {
		(void)snprintf(pg->path, sizeof pg->path, "%s", path);
		pg_apply(pg, conf);
		*ret = cell_steal(&pg);
	}
	if (conf)
		conf_wipe(conf);
	free(conf);
	free(pg);
	return r;
}

struct pg *pg_open_replica(const struct pg *primary, const char *name)
{
	struct pg *pg = malloc(sizeof *pg);

	if (!pg)
		return NULL;
	*pg = (struct pg){ .replica = name,
			   .warning = primary->warning,
			   .limit = primary->limit,
			   .wait_ms = primary->wait_ms };
	memcpy(pg->path, primary->path, sizeof pg->path);
	return pg;
}

struct cell_call *pg_bounded(struct cell_call *call, const struct pg *pg)
{
	uint64_t half_ms;

	if (!pg->replica)
		return call;
	half_ms = cell_call_left_ns(call) / 2000000 + 1;
	return cell_within_ms(call, half_ms < pg->wait_ms ? half_ms : pg->wait_ms);
}

static void session_close(struct pg_session *session)
{
	pg_results_clear(session);
	pg_statements_clear(session);
	PQfinish(session->conn);
	free(session);
}

void pg_close(struct pg *pg)
{
	if (!pg)
		return;
	for (struct pg_session *session; (session = pg->idle);) {
		pg->idle = session->next;
		session_close(session);
	}
	free(pg);
}

void pg_status(const struct pg *pg, struct pg_status *ret)
{
	*ret = pg->status;
	ret->limit = pg->limit;
	ret->open = pg->open;
	ret->idle = ret->waiting = 0;
	for (const struct pg_session *session = pg->idle; session; session = session->next)
		ret->idle++;
	for (const struct pg_waiter *waiter = pg->waiters; waiter; waiter = waiter->next)
		ret->waiting++;
}

bool pg_has_server(const struct pg *pg)
{
	return pg->status.connected || getenv("PGHOST") || access(pg->path, F_OK) == 0;
}

uint64_t pg_place(const struct pg *pg)
{
	return pg->n_places;
}

uint64_t pg_transaction_seen(const struct pg *pg)
{
	return pg->transaction_seen;
}

void pg_saw_transaction(struct pg *pg, uint64_t number)
{
	if (number > pg->transaction_seen)
		pg->transaction_seen = number;
}

void pg_forget_statements(struct pg *pg)
{
	pg->generation++;
}

void pg_reconnect(struct pg *pg)
{
	pg->epoch++;
}

/* ---- the queue ----------------------------------------------------------------------------------- */

/* All but one connection may be held for long. */
static bool may_be_long(const struct pg *pg)
{
	return pg->n_long + 1 < pg->limit || (pg->limit == 1 && !pg->n_long);
}

static bool has_place(const struct pg *pg, bool is_long)
{
	if (pg->is_for_holds)
		return true;
	return (pg->idle || pg->open < pg->limit) && (!is_long || may_be_long(pg));
}

/* A long waiter may be unable to use a free place, so it holds up only other long ones. */
static bool has_waiter_ahead(const struct pg *pg, bool is_long)
{
	for (const struct pg_waiter *waiter = pg->waiters; waiter; waiter = waiter->next)
		if (is_long || !waiter->is_long)
			return true;
	return false;
}

/* A place is free: the first in the queue who could use it gets to know. */
static void wake(struct pg *pg)
{
	for (struct pg_waiter **at = &pg->waiters; *at; at = &(*at)->next) {
		struct pg_waiter *waiter = *at;

		if (!has_place(pg, waiter->is_long))
			continue;
		*at = waiter->next;
		waiter->is_woken = true;
		(void)eventfd_write(waiter->event, 1);
		return;
	}
}

static void leave(struct pg *pg, struct pg_waiter *waiter)
{
	for (struct pg_waiter **at = &pg->waiters; *at; at = &(*at)->next)
		if (*at == waiter) {
			*at = waiter->next;
			return;
		}
}

static int queue(struct cell_call *call, struct pg *pg, bool is_long)
{
	struct pg_waiter waiter = { .is_long = is_long };
	struct pg_waiter **end = &pg->waiters;
	int r;

	waiter.event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (waiter.event < 0)
		return cell_refuse(call, -errno, "waiting for a connection: %s", strerror(errno));
	while (*end)
		end = &(*end)->next;
	*end = &waiter;
	r = cell_wait_readable(call, waiter.event);
	if (!waiter.is_woken)
		leave(pg, &waiter);
	else if (r)
		wake(pg); /* the place is for another */
	(void)close(waiter.event);
	if (r == CELL_DEADLINE_EXCEEDED)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "all %u connections to PostgreSQL are in use", pg->limit);
	return r;
}

/* ---- connecting ---------------------------------------------------------------------------------- */

/* Another server may be at the same address, or another database have the same name. */
static void place_seen(struct pg *pg, const struct pg_result *result)
{
	const struct pg_place place = { .database = pg_integer(result, 0, 0),
					.started = pg_integer(result, 0, 1) };

	if (place.database == pg->place.database && place.started == pg->place.started)
		return;
	pg->place = place;
	pg->n_places++;
	pg->transaction_seen = 0;
}

/*
 * A pooler has a process number of its own, other than that of the process that serves us.
 * What is set for good behind one would stay with somebody else's session.
 */
#define IS_POOLED "pg_catalog.pg_backend_pid() <> $1"

static const char greeting[] =
	"SELECT (SELECT oid::pg_catalog.int8 FROM pg_catalog.pg_database "
	"WHERE datname = pg_catalog.current_database()), "
	"(extract(epoch FROM pg_catalog.pg_postmaster_start_time()) * 1000000)::pg_catalog.int8, "
	"pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())"
	"::pg_catalog.text::pg_catalog.int8, " IS_POOLED ", " PG_SESSION_SETTINGS(IS_POOLED);

/* Set the session up, and learn which server it is, and how far. */
static int greet(struct cell_call *call, struct pg_session *session)
{
	const uint32_t pid = __builtin_bswap32((uint32_t)PQbackendPID(session->conn));
	const struct pg_value value = { .bytes = &pid, .len = 4, .oid = 23 };
	const struct pg_result *result;
	int r;

	session->is_pooled = true; /* until we know: nothing is prepared */
	r = pg_do(call, session, greeting, &value, 1, &result);
	if (r)
		return r;
	place_seen(session->pg, result);
	pg_saw_transaction(session->pg, (uint64_t)pg_integer(result, 0, 2));
	session->is_pooled = pg_integer(result, 0, 3);
	return 0;
}

static int session_open(struct cell_call *call, struct pg *pg, struct pg_session **ret)
{
	struct pg_session *session = calloc(1, sizeof *session);
	const uint64_t epoch = pg->epoch;
	int r = session ? pg_connect(call, pg, &session->conn)
			: cell_refuse(call, -ENOMEM, "a connection to PostgreSQL");

	if (!r) {
		(void)PQsetNoticeReceiver(session->conn, pg_on_notice, session);
		session->pg = pg;
		session->generation = pg->generation;
		session->epoch = epoch;
		r = greet(call, session);
	}
	if (r) {
		if (session)
			session_close(session);
		return r;
	}
	*ret = session;
	return 0;
}

static void connect_failed(struct pg *pg, const struct cell_error *error)
{
	char reason[200];

	if (!*pg->status.trouble)
		cell_log(CELL_LOG_WARN, "pg", "connect_failed", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, error->text));
	(void)snprintf(pg->status.trouble, sizeof pg->status.trouble, "%.150s", error->text);
	pg->status.failed++;
	pg->backoff_ms = backoff_next(pg->backoff_ms, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
	pg->retry_at_ns = clock_ns(CLOCK_MONOTONIC) + (uint64_t)pg->backoff_ms * 1000000;
}

static void connect_succeeded(struct pg *pg)
{
	char server[200];

	if (*pg->status.trouble || !pg->status.connected)
		cell_log(CELL_LOG_INFO, "pg", "connected", "server=\"%s\"",
			 cell_log_quote(server, sizeof server, pg->status.server));
	pg->status.trouble[0] = '\0';
	pg->status.connected++;
	pg->backoff_ms = 0;
}

static bool is_worth_another_try(int r)
{
	return r == CELL_UNAVAILABLE;
}

/* With a place in the pool: connect, until the setting `wait` is over. */
static int session_new(struct cell_call *call, struct pg *pg, struct pg_session **ret)
{
	uint64_t until_ns = clock_ns(CLOCK_MONOTONIC) + (uint64_t)pg->wait_ms * 1000000;
	int r;

	for (;;) {
		uint64_t now = clock_ns(CLOCK_MONOTONIC);

		if (!pg->replica && pg->backoff_ms && pg->retry_at_ns > now) {
			if (pg->retry_at_ns > until_ns)
				return cell_refuse(call, CELL_UNAVAILABLE, "PostgreSQL: %s",
						   pg->status.trouble);
			r = cell_sleep_ms(call, (pg->retry_at_ns - now) / 1000000 + 1);
			if (r)
				return r;
		}
		r = session_open(cell_within_ms(call, pg->wait_ms + 1), pg, ret);
		if (!r) {
			connect_succeeded(pg);
			return 0;
		}
		if (cell_call_is_cancelled(call))
			return r;
		if (r == CELL_DEADLINE_EXCEEDED)
			r = cell_refuse(call, CELL_UNAVAILABLE, "it does not answer within %u ms",
					pg->wait_ms);
		connect_failed(pg, cell_error(call));
		if (pg->replica)
			return r;
		if (!is_worth_another_try(r) || pg->retry_at_ns > until_ns)
			return cell_wrap(cell_error_slot(call), r, "PostgreSQL");
	}
}

/* ---- taking and giving ----------------------------------------------------------------------------- */

static void session_drop(struct pg_session *session)
{
	struct pg *pg = session->pg;

	session_close(session);
	pg->open--;
}

/* An idle connection that has something to say says that it ends. */
static bool is_alive(const struct pg_session *session)
{
	struct pollfd ready = { .fd = PQsocket(session->conn), .events = POLLIN };

	return poll(&ready, 1, 0) == 0 ||
	       (PQconsumeInput(session->conn) && PQstatus(session->conn) == CONNECTION_OK &&
		poll(&ready, 1, 0) == 0);
}

static int session_freshen(struct cell_call *call, struct pg_session *session)
{
	if (session->generation != session->pg->generation) {
		session->generation = session->pg->generation;
		session->is_stale = true;
	}
	return session->is_settling ? pg_settle_end(call, session) : 0;
}

/* One that was idle and is good; NULL if there is none. */
static struct pg_session *session_idle(struct cell_call *call, struct pg *pg)
{
	struct pg_session *session;

	while ((session = pg->idle)) {
		pg->idle = session->next;
		session->next = NULL;
		if (session->epoch != pg->epoch) {
			session_drop(session);
			continue;
		}
		if ((session->is_settling || is_alive(session)) &&
		    session_freshen(call, session) == 0)
			return session;
		pg->status.lost++;
		session_drop(session);
		if (cell_call_is_cancelled(call))
			break;
	}
	return NULL;
}

int pg_take(struct cell_call *call, struct pg *pg, bool is_long, struct pg_session **ret)
{
	struct pg_session *session = NULL;
	int r = 0;

	call = pg_bounded(call, pg);
	if (has_waiter_ahead(pg, is_long) || !has_place(pg, is_long))
		r = queue(call, pg, is_long);
	while (!r && !has_place(pg, is_long))
		r = queue(call, pg, is_long);
	if (r)
		return r;
	pg->n_long += is_long;
	session = session_idle(call, pg);
	if (!session) {
		pg->open++;
		r = session_new(call, pg, &session);
		if (r) {
			pg->open--;
			pg->n_long -= is_long;
			wake(pg);
			return r;
		}
	}
	session->is_long = is_long;
	*ret = session;
	return 0;
}

static bool has_enough_idle(const struct pg *pg)
{
	struct pg_status status;

	if (pg->open <= pg->limit)
		return false;
	pg_status(pg, &status);
	return status.idle >= pg->limit;
}

void pg_give(struct pg_session *session)
{
	struct pg *pg;

	if (!session)
		return;
	pg = session->pg;
	pg->n_long -= session->is_long;
	session->is_long = false;
	session->fault.sqlstate[0] = '\0';
	pg_results_clear(session);
	if (session->n_pending || PQstatus(session->conn) != CONNECTION_OK)
		session->is_broken = true;
	if (!session->is_broken)
		switch (PQtransactionStatus(session->conn)) {
		case PQTRANS_IDLE: break;
		case PQTRANS_INTRANS:
		case PQTRANS_INERROR:
			if (pg_settle_start(session))
				break;
			/* fall through */
		default: session->is_broken = true;
		}
	session->commits_later = false;
	pg->status.lost += session->is_broken;
	if (session->is_broken || (pg->is_for_holds && has_enough_idle(pg))) {
		session_drop(session);
	} else {
		session->next = pg->idle;
		pg->idle = session;
	}
	wake(pg);
}
