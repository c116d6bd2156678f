/* Runs one attempt of attempt.h for the driver, and says why it has failed. */
#include "attempt.h"

#include "adopted.h"
#include "batch.h"
#include "exec.h"
#include "hold.h"
#include "recheck.h"
#include "reorder.h"
#include "violation.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>

static struct committing committing_of(struct driver_session *s, struct driver_commit *commit)
{
	return (struct committing){
		.call = s->call,
		.s = s,
		.session = s->connection,
		.commit = commit,
		.in = commit->in,
		.big_base = __builtin_bswap64(postgres_of(s)->catalog.restored.base),
		.lock = attempt_lock_of(commit),
	};
}

/*
 * Whether another run may succeed where this one has not: it lost a race; or what we know of
 * the tables is old; or its number was given before, as a dump was restored while we looked
 * away.
 */
static bool may_run_again(struct committing *c, int r)
{
	const struct pg_fault *fault = pg_fault(c->session);

	/* XX000: a type is gone that the catalog remembers. */
	c->commit->is_stale |= fault->is_stale || pg_fault_is(c->session, "XX000");
	/* A table has moved to another store: see rename_fence(). */
	c->commit->is_stale |=
		pg_fault_is(c->session, "23514") && strcmp(fault->schema, "cell") == 0;
	if (!c->commit->is_stale &&
	    !(pg_fault_is(c->session, "23505") && strcmp(fault->schema, "cell") == 0 &&
	      strcmp(fault->table, "changes") == 0))
		return r == CELL_ABORTED && pg_fault_is_race(c->session);
	postgres_of(c->s)->catalog.is_made = false;
	return true;
}

void attempt_note_failure(struct committing *c, int r)
{
	struct commit_plan *plan = c->commit->own;

	plan->fault = *pg_fault(c->session);
	plan->is_strict |= c->wants_strict;
	c->commit->may_retry =
		may_run_again(c, r) || c->wants_strict || c->met_locker || c->needs_repeat;
}

static int attempt_plain(struct committing *c, const struct commit_plan *plan)
{
	int r;

	if (plan->query)
		r = attempt_query(c, plan->query, plan->held);
	else
		r = attempt_commit(c);
	if (r)
		attempt_note_failure(c, r);
	return r;
}

/* A hold that has made no write has shown nothing, so its commit is an ordinary one. */
static int attempt_run(struct committing *c, const struct commit_plan *plan)
{
	const struct driver_range *note = driver_origin_find(c->commit);
	struct hold *hold = NULL;
	int r;

	if (plan->hold)
		return hold_attempt(c, plan->hold);
	if (!note)
		return attempt_plain(c, plan);
	r = hold_take(c->call, postgres_of(c->s), note->query->origin, &hold);
	if (r)
		return r;
	r = hold->session ? hold_attempt(c, hold) : attempt_plain(c, plan);
	hold_give(hold);
	return r;
}

/*
 * The program has refused, so only its queries are checked, each behind its writes. A hold
 * gets no second attempt, so a child must be able to wait for its parent in the first.
 */
static bool is_held_refusal(const struct committing *c, const struct commit_plan *plan)
{
	return !plan->hold && !plan->query && !c->in->n_writes &&
	       driver_origin_find(c->commit) && recheck_lacks_writes(c);
}

static int attempt_alone(struct driver_session *s, struct driver_commit *commit)
{
	struct committing c = committing_of(s, commit);
	struct atomic_session *atomic = s->own;
	struct commit_plan *plan = commit->own;
	struct skew skew = { 0 };
	int r;

	c.end = plan->end;
	if (atomic) {
		atomic->is_committing = true;
		c.doubts = atomic->doubts;
	}
	skew_begin(&postgres_of(s)->skews, &skew, commit);
	c.is_strict = plan->is_strict || is_held_refusal(&c, plan);
	r = exec_check_rows(&c) ?: adopted_prepare(&c) ?: reorder_prepare(&c);
	if (r)
		attempt_note_failure(&c, r);
	else
		r = attempt_run(&c, plan);
	skew_end(&postgres_of(s)->skews, &skew);
	return r;
}

/* A write needs the catalog. But that is no help to a user who may not write the table. */
static int rights_check(struct driver_session *s, const struct driver_commit *commit)
{
	const struct pg_value relation = pg_text_value(commit->writes->view->relation);
	const struct pg_result *result;
	const int r = catalog_require(s);

	if (r != CELL_PERMISSION_DENIED ||
	    pg_do(s->call, s->connection,
		  "SELECT quote_ident(current_user) WHERE NOT has_table_privilege($1, 'DELETE') "
		  "AND NOT has_any_column_privilege($1, 'INSERT, UPDATE')",
		  &relation, 1, &result) ||
	    !pg_rows(result))
		return r;
	return cell_refuse(s->call, r,
			   "the cell's user may not write this table; run `GRANT INSERT, "
			   "UPDATE, DELETE ON %s TO %s`",
			   commit->writes->view->relation, pg_text(result, 0, 0));
}

int postgres_commit(struct driver_session *s, struct driver_commit *commit)
{
	struct group_member member = { 0 };
	struct commit_plan *plan;
	bool is_final;
	int r = commit->in->n_writes ? rights_check(s, commit) : 0;

	if (r)
		return r;
	if (!commit->own)
		commit->own = cell_arena_calloc(cell_arena(s->call), 1, sizeof *plan);
	plan = commit->own;
	if (!plan)
		return no_memory(cell_error_slot(s->call), "a commit");
	is_final = commit->in->n_writes && !plan->query && !plan->end;
	plan->fault = (struct pg_fault){ 0 };
	r = is_final ? group_join(&member, s, commit) : BATCH_ALONE;
	if (r == BATCH_ALONE)
		r = attempt_alone(s, commit);
	group_leave(&member);
	if (!r && is_final)
		postgres_of(s)->has_changed = true;
	return r;
}

/* An earlier try may still wait for the standby, unseen. Until it ends, the commit has not
 * failed. */
int postgres_replied(struct driver_session *s, const struct driver_commit *commit,
		     struct cell_bytes *ret_reply, uint64_t *ret_version)
{
	const uint64_t number = attempt_lock_of(commit);
	const struct pg_value lock = { .bytes = &number, .len = 8, .oid = INT8_OID };
	const struct pg_value id = { .bytes = commit->in->id,
				     .len = DRIVER_ID_SIZE,
				     .oid = BYTEA_OID };
	const struct pg_result *const *results;
	const uint8_t *bytes;
	int r;

	if (postgres_of(s)->catalog.refusal.code)
		return 0;
	pg_add(s->connection, "BEGIN ISOLATION LEVEL READ COMMITTED", NULL, 0);
	pg_add(s->connection, "SELECT pg_advisory_xact_lock($1)", &lock, 1);
	pg_add(s->connection, "SELECT reply, version FROM cell.commits WHERE id = $1", &id,
	       1);
	pg_add(s->connection, "COMMIT", NULL, 0);
	r = pg_run(s->call, s->connection, &results);
	if (r && pg_fault_is(s->connection, "55P03"))
		return cell_refuse(
			s->call, CELL_UNAVAILABLE,
			"an earlier try of this commit has not ended; PostgreSQL may "
			"wait for its synchronous standby");
	if (r || !pg_rows(results[2]))
		return r;
	bytes = pg_cell(results[2], 0, 0, &ret_reply->len);
	ret_reply->at = arena_copy(cell_arena(s->call), bytes, ret_reply->len);
	*ret_version = (uint64_t)pg_integer(results[2], 0, 1);
	if (!ret_reply->at)
		return no_memory(cell_error_slot(s->call), "a reply");
	return catalog_confirm(s->call, s->connection);
}

/* A transaction that has prepared and is not decided holds what this one needs. */
static int locked(struct committing *c)
{
	const struct pg_result *result;
	int r = pg_do(c->call, c->session,
		      "SELECT coalesce(min(gid), '') FROM pg_prepared_xacts "
		      "WHERE database = current_database() AND gid LIKE 'cell\\_%'",
		      NULL, 0, &result);

	if (r || !*pg_text(result, 0, 0))
		return cell_refuse(c->call, CELL_ABORTED,
				   "rows are locked by others for longer than 2 s");
	return cell_refuse(c->call, CELL_ABORTED,
			   "rows are locked by transaction %.32s, which is not decided",
			   pg_text(result, 0, 0) + strlen("cell_"));
}

int postgres_failed(struct driver_session *s, struct driver_commit *commit, int r)
{
	struct committing c = committing_of(s, commit);
	const struct commit_plan *plan = commit->own;

	if (!plan)
		return r;
	if (strcmp(plan->fault.sqlstate, "55P03") == 0) {
		commit->may_retry = false;
		return locked(&c);
	}
	for (size_t i = 0; plan->fault.lacks_partition && i < commit->n_views; i++) {
		int made = attempt_make_months(&c, i);

		if (made) {
			commit->may_retry = false;
			return made;
		}
		commit->may_retry |=
			table_month_column(commit->views[i]->now->schema->told) != 0;
	}
	if (!commit->may_retry) {
		driver_close(s);
		violation_add(s->call, postgres_of(s), &plan->fault);
	}
	return r;
}

int commit_try(struct cell_call *call, struct postgres *postgres,
	       const struct query_request *in, struct query_held *held)
{
	const struct table_commit_request writes = driver_query_writes(in);
	struct commit_plan plan = { .query = in, .held = held };
	struct driver_commit commit = { .in = &writes, .own = &plan, .is_trial = true };
	struct table_committed none;

	driver_expire(call, &postgres->driver, in->text);
	return driver_commit_run(call, &postgres->driver, &commit, &none);
}

int commit_as(struct cell_call *call, struct postgres *postgres,
	      const struct table_commit_request *in, const char *end,
	      struct table_committed *out)
{
	struct commit_plan plan = { .end = end };
	struct driver_commit commit = { .in = in, .own = &plan };

	return driver_commit_run(call, &postgres->driver, &commit, out);
}
