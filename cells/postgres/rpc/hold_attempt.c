/* The statements of a hold: its writes, its reads and its commit. */
#include "hold.h"

#include "../partition.h"
#include "adopted.h"
#include "exec.h"
#include "recheck.h"
#include "trip.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/driver/net.h>
#include <cell/internal/driver/trial.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/table/transient.h>

/* ---- savepoints ---- */

static int point_save(struct committing *c, struct hold *hold)
{
	int r;

	if (!array_reserve(hold->saved, hold->saved_room, hold->n_saved + 1))
		return no_memory(slot(c), "a transaction");
	r = session_do(c->s, "SAVEPOINT cell_hold");
	if (!r)
		hold->saved[hold->n_saved++] = hold->now;
	return r;
}

static int point_drop(struct committing *c, struct hold *hold)
{
	hold->n_saved--;
	return session_do(c->s, "RELEASE cell_hold");
}

/* Go back to the last savepoint. A failure may have left statements that are not sent yet. */
static int point_restore(struct committing *c, struct hold *hold)
{
	(void)pg_run(c->call, c->session, NULL);
	hold->now = hold->saved[hold->n_saved - 1];
	return session_do(c->s, "ROLLBACK TO cell_hold");
}

/* Take back the writes behind POSITION. */
static int rewind_to(struct committing *c, struct hold *hold, uint64_t position)
{
	int r = 0;

	if (hold->now.position == position)
		return 0;
	while (!r && hold->n_saved > 1 && hold->saved[hold->n_saved - 1].position > position)
		r = point_drop(c, hold);
	if (!r && hold->saved[hold->n_saved - 1].position != position)
		return cell_refuse(c->call, CELL_ABORTED,
				   "the open transaction in PostgreSQL has other writes");
	return r ?: point_restore(c, hold);
}

static bool is_level(const struct query_origin *origin, uint64_t position)
{
	for (size_t i = 0; i < origin->n_levels; i++)
		if (origin->levels[i] == position)
			return true;
	return false;
}

/* Each savepoint takes a place in the server's table of locks. */
static int points_trim(struct committing *c, struct hold *hold,
		       const struct query_origin *origin)
{
	int r = 0;

	while (!r && hold->n_saved > 1) {
		const uint64_t position = hold->saved[hold->n_saved - 1].position;

		if (position != origin->from && is_level(origin, position))
			break;
		r = point_drop(c, hold);
	}
	return r;
}

/* ---- the begin ---- */

static size_t queries_count(const struct committing *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->in->n_ranges; i++) {
		const struct query_request *query = c->commit->ranges[i].query;

		n += query && *query->text && driver_query_writes(query).n_writes;
	}
	return n;
}

static int doubts_keep(struct committing *c, struct hold *hold)
{
	struct doubt *all =
		arena_copy(&hold->arena, c->doubts.all, c->doubts.n * sizeof *all);
	bool has_all = all != NULL;

	for (size_t i = 0; has_all && i < c->doubts.n; i++) {
		all[i].relation = cell_arena_strdup(&hold->arena, all[i].relation);
		all[i].txn = cell_arena_strdup(&hold->arena, all[i].txn);
		has_all = all[i].relation && all[i].txn;
	}
	if (!has_all)
		return no_memory(slot(c), "a transaction");
	hold->doubts = (struct doubts){ .n = c->doubts.n, .all = all };
	return 0;
}

/* The reads so far must be true in the snapshot. Later, the hold's own writes hide it. */
static int hold_begin(struct committing *c, struct hold *hold)
{
	struct trip trip = { .n = 0 };
	int r = doubts_keep(c, hold);

	if (r)
		return r;
	hold->n_queries = queries_count(c);
	pg_begin_slow(c->session, "BEGIN ISOLATION LEVEL SERIALIZABLE");
	pg_add(c->session, ATTEMPT_SETTINGS, NULL, 0);
	r = session_do(c->s, "SELECT pg_advisory_xact_lock_shared(" PARTITIONS_LOCK ")");
	if (!r)
		r = attempt_check_reads(c, &trip) ?: trip_run(c, &trip, NULL);
	return r ?: point_save(c, hold);
}

/* ---- writes ---- */

/* Make N WRITES in place of those of C. With IS_LAST, they are the rest of its commit. */
static int part_write(struct committing *c, struct hold *hold,
		      const struct table_write *writes, size_t n, bool is_last)
{
	const struct table_commit_request joined = { .n_writes = n, .writes = writes };
	struct committing inner = *c;
	struct driver_commit part;
	int r = driver_commit_of_query(c->commit,
				       &(struct query_request){ .joined = &joined }, &part);

	if (r)
		return r;
	part.is_trial = false;
	inner.commit = &part;
	inner.in = part.in;
	inner.n_logged = inner.n_forgotten = hold->now.n_logged;
	inner.is_strict &= is_last;
	inner.needs_version = is_last;
	r = attempt_lock_writes(&inner);
	c->met_locker = r == CELL_ABORTED;
	if (!r)
		r = attempt_write(&inner) ?: pg_run(c->call, c->session, NULL);
	if (!r && !is_last)
		r = attempt_check_returned(&inner);
	hold->now.n_logged = inner.n_logged;
	c->wants_strict = inner.wants_strict && is_last;
	c->commit->version = part.version;
	c->commit->is_stale |= part.is_stale;
	c->commit->violation = part.violation;
	return r;
}

/* An entry of an outbox needs the time of its commit, and a month may need a new partition.
 */
static bool is_postponed(struct hold *hold, const struct driver_write *write)
{
	const struct driver_view *view = write->view->now;

	if (view->is_adopted)
		return false;
	hold->now.postpones |= driver_write_deletes(write);
	return hold->now.postpones || table_month_column(view->schema->told) ||
	       strcmp(view->name, OUTBOX_TABLE) == 0;
}

static int write_postpone(struct committing *c, struct hold *hold,
			  const struct table_write *write)
{
	struct table_write copy = *write;

	copy.row = arena_copy(&hold->arena, write->row, write->n_row);
	if (!copy.row ||
	    !array_reserve(hold->postponed, hold->postponed_room, hold->now.n_postponed + 1))
		return no_memory(slot(c), "the writes of a transaction");
	hold->postponed[hold->now.n_postponed++] = copy;
	return 0;
}

static bool postpones_deletion(const struct hold *hold, size_t table)
{
	for (size_t i = 0; i < hold->now.n_postponed; i++)
		if (hold->postponed[i].table == table &&
		    driver_write_deletes(
			    &(struct driver_write){ .told = &hold->postponed[i] }))
			return true;
	return false;
}

/* A write to the adopted VIEW passes the postponed ones. No trigger or cascade may notice. */
static int passing_check(struct committing *c, const struct hold *hold,
			 const struct driver_view *view)
{
	int r = driver_links_add(c->s, c->commit);

	for (size_t t = 0; !r && t < c->commit->n_views; t++) {
		const struct driver_view *own = c->commit->views[t]->now;
		bool is_read = false;

		if (own->is_adopted || strcmp(own->name, OUTBOX_TABLE) == 0)
			continue;
		r = adopted_reaches_name(c->s, view, NAME_READ, own, &is_read);
		if (!r && !is_read)
			r = adopted_reaches_name(c->s, own, NAME_READ, view, &is_read);
		if (!r && !is_read && postpones_deletion(hold, t))
			r = adopted_reaches_table(c->s, own, view, &is_read);
		if (!r && is_read)
			return cell_refuse(c->call, CELL_UNIMPLEMENTED, NET_ORDER_FORMAT,
					   own->name, view->name);
	}
	return r;
}

static int writes_take(struct committing *c, struct hold *hold)
{
	struct table_write *made =
		cell_arena_calloc(cell_arena(c->call), c->in->n_writes + 1, sizeof *made);
	const struct driver_view *checked = NULL;
	size_t n = 0;
	int r = 0;

	if (!made)
		return no_memory(slot(c), "the writes of a transaction");
	for (size_t i = 0; !r && i < c->in->n_writes; i++) {
		const struct driver_view *view = c->commit->writes[i].view;

		if (is_postponed(hold, &c->commit->writes[i])) {
			r = write_postpone(c, hold, &c->in->writes[i]);
			continue;
		}
		made[n++] = c->in->writes[i];
		if (hold->now.postpones && hold->now.n_postponed && view != checked) {
			r = passing_check(c, hold, view);
			checked = view;
		}
	}
	return r ?: part_write(c, hold, made, n, false);
}

/* Whether a later write to one of Cell's tables may mend the failure R. */
static bool may_be_mended(const struct committing *c, const struct hold *hold, int r)
{
	if (r != CELL_ALREADY_EXISTS && !pg_fault_is(c->session, "23503"))
		return false;
	for (size_t i = 0; i < c->in->n_writes; i++)
		if (!c->commit->writes[i].view->now->is_adopted)
			return !hold->saved[hold->n_saved - 1].postpones;
	return false;
}

static int hold_write(struct committing *c, struct hold *hold,
		      const struct query_origin *origin)
{
	int r = hold->n_saved ? 0 : hold_begin(c, hold);

	if (!r)
		r = rewind_to(c, hold, origin->from) ?: points_trim(c, hold, origin);
	if (!r)
		r = point_save(c, hold);
	if (r)
		return r;
	c->has_savepoint = true;
	hold->now.postpones |= origin->leaves_out_own;
	r = writes_take(c, hold);
	if (r && may_be_mended(c, hold, r)) {
		r = point_restore(c, hold);
		hold->now.postpones = true;
		if (!r)
			r = writes_take(c, hold);
	}
	hold->now.position = origin->position;
	hold->now.n_writes += c->in->n_writes;
	return r;
}

/* ---- reads ---- */

static uint64_t read_digest(const struct query_held *held)
{
	const struct driver_found *found = held->found;

	if (!found)
		return fnv64(FNV64_BASIS, held->mark, sizeof held->mark);
	return fnv64(FNV64_BASIS + found->count, found->digests, sizeof found->digests);
}

static int refuse_varying(struct committing *c, const struct driver_view *view)
{
	return cell_refuse(
		c->call, CELL_UNIMPLEMENTED,
		"the triggers of %s can give other values on each run, and behind a "
		"deletion or a broken rule they run again at the commit: write and "
		"read such rows first",
		view->name);
}

/* Two runs can agree by chance, or within one second. So the triggers' text counts too. */
static int table_check(struct committing *c, const struct driver_view *view,
		       const struct driver_view **triggered)
{
	const char *name;
	bool varies;
	int r = adopted_reaches(c->s, view, REACH_VARIES, &varies);

	if (r)
		return r;
	if (varies)
		return refuse_varying(c, view);
	r = exec_trigger_find(c, view, "true", TRIGGER_ON_WRITE, &name);
	if (*name)
		*triggered = view;
	return r;
}

/* The commit makes the postponed writes again. So a second run must give the same read. */
static int read_repeat(struct committing *c, const struct commit_plan *plan)
{
	const struct table_commit_request in = driver_query_writes(plan->query);
	const uint64_t first = read_digest(plan->held);
	const struct driver_view *triggered = NULL;
	int r = 0;

	for (size_t t = 0; !r && t < in.n_tables; t++) {
		size_t i = 0;

		while (i < in.n_writes && in.writes[i].table != t)
			i++;
		if (i < in.n_writes)
			r = table_check(c, c->commit->views[t], &triggered);
	}
	if (r || !triggered)
		return r;
	r = attempt_ask(c, plan->query, plan->held);
	if (r || read_digest(plan->held) == first)
		return r;
	return refuse_varying(c, triggered);
}

static int hold_read(struct committing *c, struct hold *hold, const struct commit_plan *plan)
{
	int r = point_save(c, hold);

	if (r)
		return r;
	c->has_savepoint = true;
	r = attempt_ask(c, plan->query, plan->held) ?: read_repeat(c, plan);
	if (!r && !plan->held->found)
		r = recheck_mark(c, plan->query, plan->held->mark);
	if (r)
		return r;
	c->has_savepoint = false;
	return point_drop(c, hold);
}

/* ---- the commit ---- */

/* Only a read within the hold counts for SERIALIZABLE. recheck.c compares the rows. */
static int ranges_touch(struct committing *c)
{
	for (size_t i = 0; i < c->in->n_ranges; i++) {
		const struct driver_range *range = &c->commit->ranges[i];
		const struct query_request *query = range->query;
		int r = 0;

		if (!query)
			r = driver_check_range(c->s, range);
		else if (*query->text && !query_is_held(query) &&
			 !driver_query_writes(query).n_writes)
			r = recheck_bare_mark(c, query, (uint8_t[DRIVER_MARK_SIZE]){ 0 });
		if (r && (r != CELL_ABORTED || *pg_fault(c->session)->sqlstate))
			return r;
		if (!query)
			r = doubts_check(c->call, &c->doubts, range->scan.view->relation);
		if (r)
			return r;
	}
	return 0;
}

static int rest_write(struct committing *c, struct hold *hold)
{
	const size_t n_new = c->in->n_writes - hold->now.n_writes;
	struct table_write *rest = array_copy(cell_arena(c->call), hold->postponed,
					      hold->now.n_postponed, n_new + 1, sizeof *rest);
	int r;

	if (!rest)
		return no_memory(slot(c), "the writes of a transaction");
	memcpy(rest + hold->now.n_postponed, c->in->writes + hold->now.n_writes,
	       n_new * sizeof *rest);
	r = point_save(c, hold);
	if (r)
		return r;
	r = part_write(c, hold, rest, hold->now.n_postponed + n_new, true);
	/* The driver or the caller may send these writes again. */
	c->has_savepoint = r != 0;
	return r;
}

static int hold_commit(struct committing *c, struct hold *hold)
{
	const uint64_t position = cell_load_u64(driver_origin_find(c->commit)->mark);
	struct trip trip = { .n = 0 };
	int r;

	/* The program has refused, or has taken all writes back. Its reads still count. */
	if (!c->in->n_writes) {
		((struct atomic_session *)c->s->own)->doubts = c->doubts;
		return rewind_to(c, hold, 0) ?: attempt_finish(c, &trip);
	}
	r = rewind_to(c, hold, position);
	if (r)
		return r;
	if (hold->now.n_writes > c->in->n_writes || queries_count(c) != hold->n_queries)
		return cell_refuse(
			c->call, CELL_ABORTED,
			"a query was opened before a read behind triggers, but its "
			"first row was taken after it");
	r = trip_add_reads(c, &trip, recheck_is_fence) ?: trip_run(c, &trip, NULL);
	if (!r)
		r = ranges_touch(c) ?: rest_write(c, hold);
	if (!r)
		r = attempt_lock_reads(c) ?: recheck_held(c);
	return r ?: attempt_end(c);
}

/* ---- the whole ---- */

static void hold_reset(struct hold *hold)
{
	hold_disconnect(hold);
	hold->n_saved = 0;
	hold->now = (struct hold_point){ 0 };
}

/* Undo the attempt of C, which has failed with R. False if that has ended the hold. */
static bool attempt_undo(struct committing *c, struct hold *hold, int r)
{
	const struct cell_error error = *slot(c);
	const struct commit_plan *plan = c->commit->own;
	bool is_undone;

	if (!c->has_savepoint || table_status_is_transient(r) || plan->fault.lacks_partition)
		return false;
	is_undone = point_restore(c, hold) == 0 && point_drop(c, hold) == 0;
	*slot(c) = error;
	return is_undone;
}

static int attempt_fail(struct committing *c, struct hold *hold, bool is_first, int r)
{
	struct commit_plan *plan = c->commit->own;

	/* The server's table of conflicts is full until other holds end. */
	if (pg_fault_is(c->session, "53200") && !c->end) {
		r = cell_wrap(slot(c), CELL_ABORTED, "too many open transactions");
		holds_abort_youngest(hold->postgres);
	}
	attempt_note_failure(c, r);
	if (attempt_undo(c, hold, r))
		return r;
	hold_reset(hold);
	/* Nothing has been read yet, so another attempt may begin anew. */
	if (is_first)
		return r;
	/* The driver looks for the reply, in case the server has committed. */
	if (r == CELL_UNAVAILABLE || c->commit->may_retry || plan->fault.lacks_partition ||
	    strcmp(plan->fault.sqlstate, "25P03") == 0)
		r = cell_wrap(slot(c), CELL_ABORTED, "the open transaction is lost");
	c->commit->may_retry = false;
	hold->end = *slot(c);
	hold->end.code = r;
	return r;
}

int hold_attempt(struct committing *c, struct hold *hold)
{
	const struct commit_plan *plan = c->commit->own;
	struct postgres *postgres = postgres_of(c->s);
	struct atomic_session atomic = { .is_committing = true };
	const bool is_first = !hold->session;
	struct driver_session s;
	int r = 0;

	if (hold->end.code) {
		*slot(c) = hold->end;
		return hold->end.code;
	}
	if (is_first)
		r = hold_connect(c->s, hold);
	else
		c->doubts = hold->doubts;
	/* Those who wait for the hold's rows must not take the connections that it needs. */
	driver_close(c->s);
	if (r)
		return r;
	s = session_around(c->call, postgres, hold->session);
	s.own = &atomic;
	c->s = &s;
	c->session = hold->session;
	/* At the commit, ranges_touch() must tell doubts from changed rows. */
	if (plan->query)
		atomic.doubts = c->doubts;
	if (plan->held)
		r = hold_read(c, hold, plan);
	else if (plan->query)
		r = hold_write(c, hold, plan->query->origin);
	else
		r = hold_commit(c, hold);
	if (r)
		return attempt_fail(c, hold, is_first, r);
	if (plan->query)
		return 0;
	hold_reset(hold);
	(void)cell_fail(&hold->end, CELL_ABORTED, "the open transaction has ended");
	return 0;
}
