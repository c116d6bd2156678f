#include "attempt.h"

#include "../partition.h"
#include "adopted.h"
#include "effects.h"
#include "exec.h"
#include "limits.h"
#include "log.h"
#include "lone.h"
#include "recheck.h"
#include "reorder.h"
#include "trip.h"

#include <cell/cell.h>
#include <cell/internal/driver/trial.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/write_flags.h>
#include <inttypes.h>
#include <string.h>

/* ---- the writes ---- */

/* TRIP has run. Begin the next one with the writes whose rows it has read. */
static int take_trip(struct committing *c, struct trip *trip,
		     const struct pg_result *const *results)
{
	const struct trip done = *trip;
	int r = 0;

	trip->n = trip->n_stale = 0;
	/* The answers live until the next trip, and adding to it does not touch them. */
	for (size_t i = 0; !r && i < done.n; i++) {
		const struct step *step = &done.steps[i];

		if (step->kind == STEP_WRITE)
			r = trip_take_write(c, step->index,
					    &(struct trip_answer){
						    .result = results[i],
						    .n_rows = pg_rows(results[i]) });
		if (step->kind == STEP_EFFECTS)
			r = effects_take(c, step->index, results[i]);
		if (step->kind == STEP_CASCADES)
			r = effects_take_cascades(c, results[i]);
		if (step->kind == STEP_ROW_AHEAD && c->changes_others)
			trip->n_stale++;
		else if (step->kind == STEP_ROW || step->kind == STEP_ROW_AHEAD)
			r = trip_add_write(c, trip, step->index, results[i]);
		if (step->kind == STEP_LIMITS) {
			r = limits_check(c->call, c->commit->views[step->index], results[i]);
			c->commit->is_stale |= r != 0;
		}
		if (step->kind == STEP_ID) {
			c->commit->version = (uint64_t)pg_integer(results[i], 0, 0);
			pg_saw_transaction(postgres_of(c->s)->pg, c->commit->version);
			c->commit->version += __builtin_bswap64(c->big_base);
		}
	}
	return r;
}

/* Add the changes that are not yet logged. A trial is taken back, so it logs none. */
static int add_changes(struct committing *c, struct trip *trip)
{
	const struct driver_commit *commit = c->commit;
	const size_t first = c->n_logged - c->n_forgotten;
	int r = 0;

	if (!commit->is_trial && first < commit->n_changes)
		r = log_add(c->call, c->session, commit->version, c->n_logged,
			    commit->changes + first, commit->n_changes - first);
	if (r > 0)
		trip->steps[trip->n++] = (struct step){ .kind = STEP_OTHER };
	c->n_logged = c->n_forgotten + commit->n_changes;
	return r < 0 ? r : 0;
}

/*
 * The writes from FIRST up to END, and all changes so far, are added. Free the rows that they
 * have read since MARK: those of a short request may be many and long. A whole row keeps its
 * values there.
 */
static void rows_forget(struct committing *c, size_t first, size_t end,
			struct cell_arena_mark mark)
{
	for (size_t i = first; i < end; i++)
		if (c->in->writes[i].kind != TABLE_WRITE_KIND_INCREMENT &&
		    !driver_write_deletes(&c->commit->writes[i]))
			return;
	c->n_forgotten += c->commit->n_changes;
	c->commit->changes = NULL;
	c->commit->n_changes = 0;
	cell_rewind(c->call, mark);
}

/*
 * The writes, with what is in TRIP already. The last changes are added to the trip that ends
 * the transaction. A large commit sends the others earlier, and frees them.
 */
static int send_writes(struct committing *c, struct trip *trip)
{
	size_t at = 0;

	c->n_single = 0;
	for (;;) {
		const struct cell_arena_mark mark = cell_mark(c->call);
		const struct pg_result *const *results;
		const size_t first = at;
		int r = trip_add_writes(c, trip, &at);

		if (!r)
			r = trip_run(c, trip, &results);
		if (!r)
			r = take_trip(c, trip, results);
		if (r)
			return r;
		at -= trip->n_stale;
		if (at == c->in->n_writes && !trip->n)
			return add_changes(c, trip);
		if (c->in->n_writes <= TRIP_MAX / 2)
			continue;
		r = add_changes(c, trip);
		if (r)
			return r;
		if (!c->in->want_rows)
			rows_forget(c, first, at, mark);
	}
}

int attempt_send(struct committing *c)
{
	struct trip trip = { .n = 0 };

	return send_writes(c, &trip) ?: pg_run(c->call, c->session, NULL);
}

static bool gets_values(const struct committing *c, size_t table)
{
	for (size_t i = 0; i < c->in->n_writes; i++)
		if (c->in->writes[i].table == table &&
		    !driver_write_deletes(&c->commit->writes[i]))
			return true;
	return false;
}

/* Add a question about the table TABLE, and run TRIP first if it is full. */
static int add_check(struct committing *c, struct trip *trip, enum step_kind kind,
		     size_t table, const char *text)
{
	const struct pg_value relation = pg_text_value(c->commit->views[table]->relation);
	const size_t n_values = kind == STEP_LIMITS ? 0 : 1;
	const struct pg_result *const *results;
	int r = 0;

	if (!text)
		return no_memory(slot(c), "a statement");
	if (trip->n >= TRIP_MAX)
		r = trip_run(c, trip, &results) ?: take_trip(c, trip, results);
	if (!r)
		trip_add(c, trip, kind, table, text, &relation, n_values);
	return r;
}

/* Ask for the limits of the tables that get values, and for the triggers that matter. */
static int add_checks(struct committing *c, struct trip *trip)
{
	const bool reorders = reorder_is_needed(c);
	int r = 0;

	for (size_t t = 0; !r && t < c->commit->n_views; t++) {
		const struct driver_view *view = c->commit->views[t];

		if (reorders || effects_matter(c, t))
			r = add_check(c, trip, STEP_EFFECTS, t, adopted_effects_sql);
		if (!r && effects_of_cascades_matter(c, t))
			r = add_check(c, trip, STEP_CASCADES, t, adopted_cascades_sql);
		if (!r && limits_matter(view) && gets_values(c, t))
			r = add_check(c, trip, STEP_LIMITS, t,
				      limits_text(view, cell_arena(c->call)));
	}
	return r;
}

static int run_writes(struct committing *c, struct trip *trip)
{
	const struct pg_value lock = lock_value(c);
	const struct pg_result *const *results;
	int r = add_checks(c, trip);

	if (r)
		return r;
	if ((c->in->n_writes && !c->commit->is_trial) || c->end || c->needs_version)
		trip_add(c, trip, STEP_ID, 0,
			 "SELECT pg_current_xact_id()::text::bigint, "
			 "pg_advisory_xact_lock_shared($1)",
			 &lock, 1);
	if (reorder_is_needed(c))
		r = trip_run(c, trip, &results) ?: take_trip(c, trip, results) ?: reorder_run(c);
	else
		r = send_writes(c, trip);
	c->wants_strict |= r && reorder_may_help(c, r);
	return r;
}

int attempt_write(struct committing *c)
{
	return run_writes(c, &(struct trip){ .n = 0 });
}

/* ---- queries that join ---- */

struct trial_reading {
	struct driver_txn txn;
	struct driver_session s;
	struct driver_repeater repeater;
	struct committing *c;
};

static int trial_get(struct driver_txn *txn, const struct driver_view *view,
		     const struct schema_key *key, const struct value *values,
		     struct driver_row *ret)
{
	return postgres_get(&cell_container_of(txn, struct trial_reading, txn)->s, view, key,
			    values, ret);
}

static int trial_scan(struct driver_txn *txn, const struct driver_scan *scan,
		      struct driver_sink *sink)
{
	return postgres_scan(&cell_container_of(txn, struct trial_reading, txn)->s, scan,
			     sink);
}

static int trial_read(const struct committing *c, const struct query_request *query,
		      struct driver_found *found)
{
	struct trial_reading it = {
		.txn = { .commit = c->commit, .get = trial_get, .scan = trial_scan },
		.s = *c->s,
	};

	it.s.own = &(struct atomic_session){ .is_committing = true };
	return driver_trial_read(&it.txn, query, found);
}

int attempt_check_returned(struct committing *c)
{
	struct trial_reading it = { .txn = { .commit = c->commit, .get = trial_get },
				    .s = *c->s };
	const struct driver_write *last;
	bool may_differ = false;
	int r;

	if (!c->in->want_rows)
		return 0;
	last = &c->commit->writes[c->in->n_writes - 1];
	it.s.own = &(struct atomic_session){ .is_committing = true };
	r = driver_returned_check(&it.txn);
	if (!r && last->view->now->is_partial &&
	    write_has_flag(last->told, WRITE_FLAG_RETURNS_OTHER, 0))
		r = adopted_reaches_name(c->s, last->view, NAME_UPDATED, last->view,
					 &may_differ);
	if (r || !may_differ)
		return r;
	return cell_refuse(c->call, CELL_UNIMPLEMENTED,
			   "RETURNING may name a column that the struct of %s lacks, and a "
			   "trigger may change it: add it to the struct",
			   last->view->name);
}

static int repeat_save(struct driver_repeater *repeater)
{
	struct committing *c = cell_container_of(repeater, struct trial_reading, repeater)->c;

	return pg_do(c->call, c->session, "SAVEPOINT cell_query", NULL, 0, NULL);
}

static int repeat_undo(struct driver_repeater *repeater)
{
	struct committing *c = cell_container_of(repeater, struct trial_reading, repeater)->c;

	return pg_do(c->call, c->session, "ROLLBACK TO cell_query", NULL, 0, NULL)
		       ?: pg_do(c->call, c->session, "RELEASE cell_query", NULL, 0, NULL);
}

static int repeat_write(struct driver_repeater *repeater, struct driver_commit *trial)
{
	struct committing *c = cell_container_of(repeater, struct trial_reading, repeater)->c;
	struct committing inner = *c;
	int r;

	inner.commit = trial;
	inner.in = trial->in;
	inner.end = NULL;
	r = attempt_write(&inner);
	c->wants_strict = inner.wants_strict;
	return r;
}

static int trials_repeat(struct committing *c)
{
	struct trial_reading it = {
		.txn = { .commit = c->commit, .get = trial_get, .scan = trial_scan },
		.s = *c->s,
		.repeater = { .txn = &it.txn,
			      .save = repeat_save,
			      .undo = repeat_undo,
			      .write = repeat_write },
		.c = c,
	};

	it.s.own = &(struct atomic_session){ .is_committing = true };
	return driver_trials_repeat(&it.repeater);
}

/* Write, ask, and take the writes back. What the server has read still counts for
 * SERIALIZABLE. */
int attempt_ask(struct committing *c, const struct query_request *query,
		struct query_held *held)
{
	struct committing inner = *c;
	struct driver_commit trial;
	struct trip trip = { .n = 0 };
	int r = driver_commit_of_query(c->commit, query, &trial);

	if (r)
		return r;
	inner.commit = &trial;
	inner.in = trial.in;
	inner.end = NULL;
	trip_add(c, &trip, STEP_OTHER, 0, "SAVEPOINT cell_query", NULL, 0);
	r = run_writes(&inner, &trip) ?: attempt_check_returned(&inner);
	c->commit->is_stale = trial.is_stale;
	c->commit->violation = trial.violation;
	c->wants_strict = inner.wants_strict;
	if (!r && held->found)
		r = trial_read(&inner, query, held->found);
	else if (!r)
		r = query_hold(c->call, postgres_of(c->s), c->session, &trial, query, held);
	if (!r)
		r = doubts_check_session(c->call, &c->doubts, c->session);
	if (r)
		return r;
	pg_add(c->session, "ROLLBACK TO cell_query", NULL, 0);
	return pg_do(c->call, c->session, "RELEASE cell_query", NULL, 0, NULL);
}

static int query_mark(void *c, const struct query_request *query,
		      uint8_t ret_mark[static DRIVER_MARK_SIZE])
{
	struct query_held held = { 0 };
	int r = attempt_ask(c, query, &held);

	memcpy(ret_mark, held.mark, sizeof held.mark);
	return r;
}

/* With the plan that the commit will have: rows without ORDER BY come in its order. */
int attempt_query(struct committing *c, const struct query_request *query,
		  struct query_held *held)
{
	/* Without writes, no commit may follow that checks it. */
	const bool is_lone = !c->in->n_writes && pg_can_serialize(c->session);
	int r;

	pg_add(c->session, is_lone ? LONE_BEGIN : "BEGIN ISOLATION LEVEL READ COMMITTED",
	       NULL, 0);
	r = pg_do(c->call, c->session, ATTEMPT_SETTINGS, NULL, 0, NULL);
	if (!r)
		r = attempt_ask(c, query, held);
	if (r)
		return r;
	return pg_do(c->call, c->session, is_lone ? "COMMIT" : "ROLLBACK", NULL, 0, NULL);
}

/* ---- the whole ---- */

static struct pg_value base_value(const struct committing *c)
{
	return (struct pg_value){ .bytes = &c->big_base, .len = 8, .oid = INT8_OID };
}

static int reply_keep(struct committing *c)
{
	struct cell_bytes reply = { 0 };
	int r = driver_commit_reply(c->commit, &reply);
	const struct pg_value values[] = {
		{ .bytes = c->in->id, .len = DRIVER_ID_SIZE, .oid = BYTEA_OID },
		pg_bytes_value(reply.at, reply.len),
		base_value(c)
	};

	if (r)
		return r;
	pg_add(c->session,
	       "INSERT INTO cell.commits (id, version, reply) "
	       "VALUES ($1, pg_current_xact_id()::text::bigint + $3, $2)",
	       values, 3);
	return 0;
}

/*
 * A write may have waited for a migration. If that has changed only nested members, no
 * statement fails. These do, and the lock makes them look past the snapshot.
 */
static void add_nested_checks(struct committing *c)
{
	for (size_t i = 0; i < c->commit->n_views; i++) {
		const struct driver_view *now = c->commit->views[i]->now;
		const struct pg_value values[] = {
			pg_text_value(now->store),
			pg_text_value(now->name),
			{ .bytes = now->schema->digest,
			  .len = sizeof now->schema->digest,
			  .oid = BYTEA_OID },
		};

		if (now->schema->has_nested && !now->is_external)
			pg_add(c->session,
			       "SELECT 1 / count(*) FROM (SELECT FROM cell.tables WHERE store = $1 "
			       "AND name = $2 AND digest = $3 FOR SHARE) AS same",
			       values, 3);
	}
}

/*
 * SERIALIZABLE does not note what was read of a partition that is not there yet. So none may
 * appear while the transaction runs.
 */
static bool may_read_partitions(const struct committing *c)
{
	for (size_t i = 0; i < c->in->n_tables; i++)
		if (table_month_column(c->commit->views[i]->now->schema->told))
			return true;
	for (size_t i = 0; i < c->in->n_ranges; i++)
		if (c->commit->ranges[i].query &&
		    !driver_range_is_plain_note(&c->commit->ranges[i]))
			return true;
	return false;
}

int attempt_make_months(struct committing *c, size_t t)
{
	const struct driver_view *view = c->commit->views[t];
	const struct table_table *now = c->commit->views[t]->now->schema->told;
	int r = 0, month = schema_column_by_number(view->schema, table_month_column(now));
	struct strbuf sql = strbuf_new(cell_arena(c->call));

	if (month < 0)
		return 0;
	strbuf_put(&sql, "SELECT unnest('{");
	for (size_t i = 0, n = 0; !r && i < c->in->n_writes; i++) {
		const struct driver_write *write = &c->commit->writes[i];

		if (write->told->table != t || write->told->kind > TABLE_WRITE_KIND_INSERT)
			continue;
		r = driver_write_finish(c->commit, write, write->values);
		if (!r)
			strbuf_put(&sql, "%s%" PRId64, n++ ? "," : "",
				   write->values[month].integer);
	}
	strbuf_put(&sql, "}'::bigint[])");
	if (r)
		return r;
	return partitions_make(c->call, c->session, now, false, strbuf_text(&sql));
}

int attempt_check_reads(struct committing *c, struct trip *trip)
{
	int r = trip_add_reads(c, trip, NULL);

	if (r || !driver_commit_has_ranges(c->commit))
		return r;
	r = trip_run(c, trip, NULL);
	trip->n = 0;
	if (!r && recheck_lacks_writes(c)) {
		r = attempt_lock_writes(c);
		c->met_locker = r == CELL_ABORTED;
	}
	for (size_t i = c->in->n_ranges; !r && i-- > 0;) {
		const struct driver_range *range = &c->commit->ranges[i];

		if (!range->query)
			r = driver_check_range(c->s, range);
		else if (!driver_range_is_note(range) && !query_is_held(range->query))
			r = driver_query_check(range, query_mark, c, slot(c));
	}
	return r ?: trials_repeat(c);
}

int attempt_end(struct committing *c)
{
	int r = 0;

	if (c->in->n_writes)
		add_nested_checks(c);
	/* A commit that has only read needs no stored reply. */
	if (c->in->n_writes || c->end)
		r = reply_keep(c);
	if (c->end)
		pg_add_once(c->session, c->end);
	else
		pg_add(c->session, "COMMIT", NULL, 0);
	if (r)
		return r;
	r = pg_run(c->call, c->session, NULL);
	return r ? trip_explain_end(c, r) : 0;
}

int attempt_finish(struct committing *c, struct trip *trip)
{
	struct recheck recheck = { 0 };
	int r = attempt_check_reads(c, trip);

	if (!r)
		r = recheck_begin(c, &recheck) ?: run_writes(c, trip);
	if (!r && (c->in->n_writes || c->end))
		r = attempt_lock_reads(c) ?: recheck_run(c, &recheck);
	return r ?: attempt_end(c);
}

int attempt_commit(struct committing *c)
{
	struct trip trip = { .n = 0 };
	const int r = exec_begin(c);

	if (r)
		return r;
	trip.steps[trip.n++] = (struct step){ .kind = STEP_OTHER };
	trip_add(c, &trip, STEP_OTHER, 0, ATTEMPT_SETTINGS, NULL, 0);
	if (may_read_partitions(c))
		trip_add(c, &trip, STEP_OTHER, 0,
			 "SELECT pg_advisory_xact_lock_shared(" PARTITIONS_LOCK ")", NULL, 0);
	return attempt_finish(c, &trip);
}
