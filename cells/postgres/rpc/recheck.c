#include "recheck.h"

#include "adopted.h"
#include "blind.h"
#include "exec.h"
#include "trip.h"

#include <cell/cell.h>
#include <cell/internal/driver/trial.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/transient.h>
#include <query.cell.h>
#include <string.h>

static bool is_unlocked(const struct driver_read *read)
{
	return read->view->is_external && (!read->version || !read->view->locks_reads);
}

bool recheck_is_fence(const struct driver_read *read)
{
	return sql_is_fence_table(read->view->schema->told);
}

static bool is_no_fence(const struct driver_read *read)
{
	return !recheck_is_fence(read);
}

/* A query may read any table. */
static bool is_external(const struct driver_range *range)
{
	if (range->query)
		return !driver_range_is_plain_note(range);
	return range->scan.view->is_external;
}

/* The newest view of the table whose traits RANGE has noted, or NULL. */
static const struct driver_view *noted_find(const struct committing *c,
					    const struct driver_range *range)
{
	return driver_range_is_plain_note(range) ? NULL
						 : driver_traits_view(c->commit, range);
}

static bool is_needed(const struct committing *c)
{
	bool writes = false, reads = false;

	for (size_t i = 0; c->in->n_writes && i < c->in->n_ranges; i++)
		if (noted_find(c, &c->commit->ranges[i]))
			return true;
	for (size_t i = 0; i < c->in->n_writes; i++)
		writes |= c->commit->writes[i].view->is_external;
	for (size_t i = 0; writes && i < c->in->n_reads; i++)
		reads |= is_unlocked(&c->commit->reads[i]);
	for (size_t i = 0; writes && i < c->in->n_ranges; i++)
		reads |= is_external(&c->commit->ranges[i]);
	return reads;
}

static bool follows_writes(const struct query_request *query)
{
	return driver_query_writes(query).n_writes > 0;
}

bool recheck_lacks_writes(const struct committing *c)
{
	for (size_t i = 0; i < c->in->n_ranges; i++)
		if (c->commit->ranges[i].query && follows_writes(c->commit->ranges[i].query))
			return true;
	return false;
}

/*
 * The mark of QUERY without the writes before it: the second connection could not make them,
 * since the first has locked their rows. The query may fail without them, as the sum of no
 * rows does. Then the mark is zero.
 */
int recheck_bare_mark(struct committing *c, const struct query_request *query,
		      uint8_t ret_mark[static DRIVER_MARK_SIZE])
{
	struct query_held held = { 0 };
	int r = pg_do(c->call, c->session, "SAVEPOINT cell_query", NULL, 0, NULL);

	if (r)
		return r;
	r = query_hold(c->call, postgres_of(c->s), c->session, c->commit, query, &held);
	if (table_status_is_transient(r) || r == -ENOMEM)
		return r;
	if (r)
		memset(held.mark, 0, sizeof held.mark);
	memcpy(ret_mark, held.mark, sizeof held.mark);
	pg_add(c->session, "ROLLBACK TO cell_query", NULL, 0);
	return pg_do(c->call, c->session, "RELEASE cell_query", NULL, 0, NULL);
}

int recheck_begin(struct committing *c, struct recheck *recheck)
{
	int r = 0;

	recheck->is_needed = is_needed(c);
	if (!recheck->is_needed)
		return 0;
	recheck->marks = cell_arena_calloc(cell_arena(c->call), c->in->n_ranges + 1,
					   sizeof *recheck->marks);
	if (!recheck->marks)
		return no_memory(slot(c), "the reads of a commit");
	for (size_t i = 0; !r && i < c->in->n_ranges; i++) {
		const struct driver_range *range = &c->commit->ranges[i];

		if (driver_range_is_note(range))
			continue;
		if (range->query && follows_writes(range->query))
			r = recheck_bare_mark(c, range->query, recheck->marks[i]);
		else if (range->query)
			memcpy(recheck->marks[i], range->mark, DRIVER_MARK_SIZE);
	}
	return r;
}

static int query_check(struct committing *c, const struct query_request *query,
		       const uint8_t *mark)
{
	uint8_t now[DRIVER_MARK_SIZE];
	int r = recheck_bare_mark(c, query, now);

	if (r || memcmp(now, mark, sizeof now) == 0)
		return r;
	return cell_refuse(c->call, CELL_ABORTED,
			   "the rows of a query have changed since they were read: %s",
			   query->text);
}

/* The writes have locked their tables, so no trigger can come between this and the commit. */
static int traits_check(struct committing *c, const struct driver_range *note)
{
	const struct driver_view *view = noted_find(c, note);
	struct query_traits traits = { 0 };

	if (!view)
		return 0;
	return adopted_traits(c->s, view, &traits)
		       ?: driver_traits_check(note, view, &traits, slot(c));
}

static int range_check(struct committing *c, const struct recheck *recheck, size_t i)
{
	const struct driver_range *range = &c->commit->ranges[i];

	if (driver_range_is_note(range))
		return traits_check(c, range);
	if (!range->query)
		return recheck->is_held || is_external(range)
			       ? driver_check_range(c->s, range)
			       : 0;
	if (!recheck->is_held)
		return query_check(c, range->query, recheck->marks[i]);
	return follows_writes(range->query) ? 0 : query_check(c, range->query, range->mark);
}

static int reads_check(struct committing *c, const struct recheck *recheck)
{
	struct trip trip = { .n = 0 };
	int r = trip_add_reads(c, &trip, recheck->is_held ? is_no_fence : is_unlocked);

	if (!r && trip.n)
		r = trip_run(c, &trip, NULL);
	for (size_t i = 0; !r && i < c->in->n_ranges; i++)
		r = range_check(c, recheck, i);
	return r;
}

/* Whether the snapshot of C may lack a trigger of the table T that the program does not
 * expect. */
static bool may_miss_trigger(const struct committing *c, const struct recheck *recheck,
			     size_t t)
{
	if (!recheck->is_held && (exec_may_lock(c->commit->views[t]) || c->is_as_given))
		return false;
	return exec_assumes_plain(c, t);
}

static bool may_miss_triggers(const struct committing *c, const struct recheck *recheck)
{
	for (size_t t = 0; t < c->in->n_tables; t++)
		if (may_miss_trigger(c, recheck, t))
			return true;
	return false;
}

static int triggers_check(struct committing *c, const struct recheck *recheck)
{
	for (size_t t = 0; t < c->in->n_tables; t++) {
		const struct driver_view *view = c->commit->views[t];
		const struct pg_value relation = pg_text_value(view->relation);
		const struct pg_result *result;
		int r;

		if (!may_miss_trigger(c, recheck, t))
			continue;
		r = pg_do(c->call, c->session, adopted_triggers_sql, &relation, 1, &result);
		if (r)
			return r;
		if (pg_integer(result, 0, 0))
			return exec_refuse_new_trigger(c, view);
	}
	return 0;
}

/* A copy of a commit, in a new snapshot. */
struct second {
	struct committing c;
	struct driver_session s;
	struct atomic_session atomic;
};

static void second_end(struct second *second)
{
	if (!second->s.call)
		return;
	pg_give(second->c.session);
	task_lock_release(&postgres_of(&second->s)->second_lock);
}

/* The commits may hold all connections of their pool. So this one has another. */
static int second_begin(struct second *second, const struct committing *c)
{
	struct postgres *postgres = postgres_of(c->s);
	struct pg_session *session = NULL;
	int r = task_lock_take(&postgres->second_lock, c->call);

	if (r)
		return r;
	r = pg_take(c->call, postgres->second, false, &session);
	second->atomic.is_committing = true;
	second->s = session_around(c->call, postgres, session);
	second->s.own = &second->atomic;
	second->c = *c;
	second->c.s = &second->s;
	second->c.session = session;
	second->c.doubts = (struct doubts){ 0 };
	if (r)
		return r;
	pg_add(session, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", NULL, 0);
	/* The same plans as the commit, since rows without ORDER BY come in their order. */
	return session_do(&second->s, ATTEMPT_SETTINGS);
}

int recheck_run(struct committing *c, const struct recheck *recheck)
{
	cell_cleanup(second_end) struct second second = { 0 };
	int r;

	if (!recheck->is_needed && !may_miss_triggers(c, recheck))
		return 0;
	r = second_begin(&second, c) ?: triggers_check(&second.c, recheck);
	if (r || !recheck->is_needed)
		return r;
	return reads_check(&second.c, recheck) ?: blind_check(c, &second.c);
}

int recheck_held(struct committing *c)
{
	return recheck_run(c, &(struct recheck){ .is_needed = true, .is_held = true });
}

int recheck_mark(struct committing *c, const struct query_request *query,
		 uint8_t ret_mark[static DRIVER_MARK_SIZE])
{
	cell_cleanup(second_end) struct second second = { 0 };

	return second_begin(&second, c) ?: recheck_bare_mark(&second.c, query, ret_mark);
}
