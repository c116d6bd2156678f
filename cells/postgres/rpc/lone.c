#include "lone.h"

#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/thread.h>

/* As long as a commit waits for a row. */
#define WAIT_MAX_MS  2000
#define PAUSE_MAX_MS 50

struct pauses {
	uint64_t last_ms, total_ms;
};

/*
 * A read has failed with R. Returns 0 if it should run again. The slow commit may be
 * prepared, and its decision needs a connection. So S has none during the pause.
 */
static int recover(struct driver_session *s, int r, struct pauses *pauses)
{
	pg_roll_back(s->call, s->connection);
	if (!pg_fault_is_race(s->connection) || !s->is_open ||
	    pauses->total_ms >= WAIT_MAX_MS)
		return r;
	pauses->last_ms = backoff_next(pauses->last_ms, 1, PAUSE_MAX_MS);
	pauses->total_ms += pauses->last_ms;
	driver_close(s);
	return cell_sleep_ms(s->call, pauses->last_ms) ?: driver_open(s);
}

int lone_read(struct driver_session *s, const struct lone_statement *select,
	      const struct pg_result **ret)
{
	const struct pg_result *const *results;
	struct pauses pauses = { 0 };

	while (pg_can_serialize(s->connection)) {
		int r;

		pg_add(s->connection, LONE_BEGIN, NULL, 0);
		if (select->settings)
			pg_add_hidden(s->connection, select->settings, NULL, 0);
		pg_add(s->connection, select->text, select->values, select->n_values);
		pg_add(s->connection, "COMMIT", NULL, 0);
		r = pg_run(s->call, s->connection, &results);
		if (!r) {
			*ret = results[1];
			return 0;
		}
		r = recover(s, r, &pauses);
		if (r)
			return r;
	}
	return pg_do(s->call, s->connection, select->text, select->values, select->n_values,
		     ret);
}

/* A cursor cannot run again once its rows are sent. With a deferrable snapshot it never must.
 */
static void cursor_begin(struct pg_session *session, bool defers)
{
	if (!pg_can_serialize(session))
		pg_begin_slow(session, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
	else if (defers)
		pg_begin_deferrable(session);
	else
		pg_begin_slow(session, LONE_BEGIN);
}

int lone_declare(struct driver_session *s, const struct lone_statement *declare,
		 const char *fetch, const struct pg_result **ret)
{
	const struct pg_result *const *results;
	struct pauses pauses = { 0 };

	for (bool defers = true;; defers = false) {
		int r;

		cursor_begin(s->connection, defers);
		pg_add(s->connection, declare->text, declare->values, declare->n_values);
		pg_add(s->connection, fetch, NULL, 0);
		r = pg_run(s->call, s->connection, &results);
		if (!r)
			break;
		if (defers && pg_fault_is(s->connection, "57014")) {
			pg_roll_back(s->call, s->connection);
			continue;
		}
		r = recover(s, r, &pauses);
		if (r)
			return r;
	}
	pg_commit_later(s->connection);
	*ret = results[2];
	return 0;
}

struct fetching {
	struct pg_session *session;
	const char *text;
	const struct pg_result **rows;
	struct cell_event done;
	struct cell_error error;
	int result;
};

static void fetch_run(struct cell_call *call, void *userdata)
{
	struct fetching *f = userdata;

	f->result = pg_do(call, f->session, f->text, NULL, 0, f->rows);
	f->error = *cell_error(call);
	cell_event_set(&f->done);
}

int lone_fetch(struct driver_session *s, const char *fetch, const struct pg_result **ret)
{
	struct fetching f = { .session = s->connection, .text = fetch, .rows = ret };
	const int r = cell_spawn_task(s->call, fetch_run, &f);

	if (r)
		return r;
	if (cell_event_wait(s->call, &f.done))
		thread_wait_event(s->call, &f.done);
	if (f.result)
		*cell_error_slot(s->call) = f.error;
	return f.result;
}
