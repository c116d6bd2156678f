/*
 * Repeats the engine's attempts at a commit until one decides. An attempt may fail because
 * the same request has succeeded before. It then gets that reply.
 */
#include "inside.h"
#include "request.h"

#include <cell/internal/fnv.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/table/migrations.h>

/*
 * After so many lost races, the client must run its transaction again. The pauses add up to
 * about a second, which outlasts a prepared transaction that is in the way.
 */
#define ATTEMPTS_MAX 12
/* A commit takes turns at so many of its rows. */
#define LOCKS_MAX 8

static void views_release(struct driver_commit *c)
{
	for (size_t i = 0; c->known && i < c->in->n_tables; i++)
		driver_view_unref(c->known[i]);
	for (size_t i = 0; i < c->n_views; i++)
		driver_view_unref(c->views[i]);
	c->known = NULL;
	c->n_views = 0;
}

static int write_check(struct driver_session *s, const struct driver_view *view)
{
	int r = driver_check_write(s, view);

	/* Each step of a migration of data writes its row in the same commit. */
	if (r || strcmp(view->name, MIGRATIONS_TABLE) != 0)
		return r;
	return driver_deployed_check(s, view->store);
}

static int views_find(struct driver_session *s, struct driver_commit *c)
{
	const struct table_commit_request *in = c->in;
	int r = 0;

	c->known = cell_arena_calloc(c->env.arena, in->n_tables + 1,
				     sizeof(struct driver_view *));
	if (!c->known)
		return no_memory(c->env.err, "the tables of a commit");
	for (size_t i = 0; !r && i < in->n_tables; i++)
		r = driver_view_find(s, &in->tables[i], &c->known[i])
			    ?: driver_commit_add(c, driver_view_used(s->driver, c->known[i]));
	for (size_t i = 0; !r && i < in->n_writes; i++)
		r = write_check(s, c->views[in->writes[i].table]);
	if (r || s->driver->ops->has_references || !in->n_writes)
		return r;
	return driver_links_add(s, c);
}

static bool is_written(const struct table_commit_request *in, size_t table)
{
	for (size_t i = 0; i < in->n_writes; i++)
		if (in->writes[i].table == table)
			return true;
	return false;
}

static int keys_check(struct driver_session *s, const struct driver_commit *c)
{
	int r = 0;

	for (size_t i = 0; !r && i < c->in->n_tables; i++)
		if (c->views[i]->now->has_encrypted && is_written(c->in, i))
			r = driver_keys_check(s, c->views[i]);
	return r;
}

static int attempt_prepare(struct driver_session *s, struct driver_commit *c)
{
	const struct driver_ops *ops = s->driver->ops;
	int r;

	views_release(c);
	*c = (struct driver_commit){
		.in = c->in,
		.own = c->own,
		.is_trial = c->is_trial,
		.env = driver_env_of(s->call, s->driver),
		.moment = driver_moment(),
		.n_forgets = s->driver->n_forgets,
	};
	r = views_find(s, c) ?: keys_check(s, c) ?: request_commit(c);
	if (!r)
		r = driver_entries_order(s, c);
	if (r || ops->has_filters)
		return r;
	return driver_written_translate(s, c);
}

enum { NO_REPLY = 1 };

/* Leave the failed transaction, and look for an earlier reply. */
static int reply_find(struct driver_session *s, const struct driver_commit *c,
		      struct table_committed *out)
{
	struct cell_bytes reply = { 0 };
	uint64_t version = 0;
	int r;

	driver_close(s);
	r = driver_open(s);
	if (!r && !c->is_trial)
		r = s->driver->ops->replied(s, c, &reply, &version);
	/* The client would run it again, but an earlier try may have succeeded. */
	if (r == CELL_ABORTED)
		return cell_wrap(c->env.err, CELL_UNAVAILABLE, "looking for the commit");
	if (r)
		return r;
	if (!version)
		return NO_REPLY;
	r = driver_reply_read(c, reply, out);
	out->version = version;
	return r;
}

/* An attempt has failed with R. Returns the commit's result, unless may_retry is set. */
static int attempt_recover(struct driver_session *s, struct driver_commit *c, int r,
			   struct table_committed *out)
{
	const struct cell_error error = *c->env.err;
	struct driver *driver = s->driver;
	int found = r;

	for (size_t i = 0; c->is_stale && i < c->n_views; i++)
		driver_forget(driver, c->views[i]->store, c->views[i]->name);
	if (r != CELL_UNAVAILABLE && !cell_call_is_cancelled(s->call))
		found = reply_find(s, c, out);
	if (found != NO_REPLY) {
		c->may_retry = false;
		c->violation.table = NULL;
		return found;
	}
	*c->env.err = error;
	driver->conflicts += r == CELL_ABORTED;
	c->may_retry |= c->is_stale;
	return driver->ops->failed ? driver->ops->failed(s, c, r) : r;
}

/* The pause doubles, and is random, so that two commits do not meet again. */
static int pause_after(struct driver_session *s, unsigned attempts)
{
	unsigned most_ms = 1u << (attempts > 8 ? 8 : attempts);

	if (attempts == 1)
		return 0;
	driver_close(s);
	return cell_sleep_ms(s->call, 1 + randombytes_uniform(most_ms)) ?: driver_open(s);
}

static int attempts_run(struct driver_session *s, struct driver_commit *c,
			struct table_committed *out)
{
	for (unsigned attempts = 1;; attempts++) {
		int r = attempt_prepare(s, c);

		if (r)
			return r;
		r = s->driver->ops->commit(s, c);
		if (!r)
			break;
		r = attempt_recover(s, c, r, out);
		if (!c->may_retry || attempts == ATTEMPTS_MAX)
			return r;
		r = pause_after(s, attempts);
		if (r)
			return r;
	}
	*out = (struct table_committed){ .version = c->version,
					 .n_rows = c->in->want_rows ? c->in->n_writes : 0,
					 .rows = c->rows };
	return 0;
}

/* Increments of one row would make each other's transactions fail. So they take turns. */
struct row_locks {
	struct task_lock *all[LOCKS_MAX]; /* in one order, so nobody waits in a circle */
	size_t n, n_held;
};

/* A patch has new values too, and only its view knows which columns are its key. */
static struct task_lock *lock_of(struct driver_session *s,
				 const struct table_commit_request *in,
				 const struct table_write *write)
{
	const struct table_table_ref *table = &in->tables[write->table];
	DRIVER_VIEW *view = driver_view_cached(s, table);
	const struct cell_bytes row = write_key(write);
	uint32_t hash = fnv32_text(table->name);
	struct part field;

	for (const uint8_t *at = row.at; view && part_next(&at, row.at + row.len, &field);) {
		const int i = schema_column_by_number(view->schema, field.field);

		if (i >= 0 && view->schema->columns[i].is_key)
			hash += fnv32(FNV32_BASIS, field.start,
				      (size_t)(field.end - field.start));
	}
	return &s->driver->row_locks[hash % DRIVER_ROW_LOCKS];
}

static void lock_add(struct row_locks *locks, struct task_lock *lock)
{
	size_t at = 0;

	while (at < locks->n && locks->all[at] < lock)
		at++;
	if (at < locks->n && locks->all[at] == lock)
		return;
	for (size_t i = locks->n++; i > at; i--)
		locks->all[i] = locks->all[i - 1];
	locks->all[at] = lock;
}

static int locks_take(struct driver_session *s, const struct driver_commit *c,
		      struct row_locks *locks)
{
	const struct table_commit_request *in = c->in;

	if (s->driver->ops->has_one_writer || c->is_trial || request_has_hold(in))
		return 0;
	for (size_t i = 0; i < in->n_writes && locks->n < LOCKS_MAX; i++)
		if (in->writes[i].kind == TABLE_WRITE_KIND_INCREMENT)
			lock_add(locks, lock_of(s, in, &in->writes[i]));
	for (; locks->n_held < locks->n; locks->n_held++) {
		const int r = task_lock_take(locks->all[locks->n_held], s->call);

		if (r)
			return r;
	}
	return 0;
}

static int run_in_turn(struct cell_call *call, struct driver *driver, struct driver_commit *c,
		       struct table_committed *out)
{
	struct driver_session s = { .call = call,
				    .driver = driver,
				    .is_long = c->is_trial,
				    .is_commit = !c->is_trial,
				    .is_passive = c->is_trial && !c->in->n_tables,
				    .is_atomic = c->is_trial || c->in->n_reads ||
						 c->in->n_ranges };
	struct row_locks locks = { 0 };
	int r = locks_take(&s, c, &locks);

	if (!r)
		r = driver_open(&s) ?: attempts_run(&s, c, out);
	driver_close(&s);
	while (locks.n_held)
		task_lock_release(locks.all[--locks.n_held]);
	return r;
}

static bool has_expiring(const struct driver_commit *c)
{
	for (size_t i = 0; i < c->n_views; i++)
		if (c->views[i]->now->schema->expires)
			return true;
	return false;
}

int driver_commit_run(struct cell_call *call, struct driver *driver,
		      struct driver_commit *commit, struct table_committed *out)
{
	int r = request_check_commit(commit->in, cell_error_slot(call))
			?: run_in_turn(call, driver, commit, out);

	/* The row that is in the way may have expired. */
	if (r == CELL_ALREADY_EXISTS && has_expiring(commit)) {
		driver_expire(call, driver, NULL);
		r = run_in_turn(call, driver, commit, out);
	}
	if (r && commit->violation.table)
		(void)cell_error_add_detail(call, &table_violation_type, &commit->violation);
	views_release(commit);
	if (r || commit->is_trial)
		return r;
	driver->commits++;
	if (commit->misread && commit->in->n_writes)
		driver_misread_note(call, driver, commit->misread);
	if (commit->in->n_writes)
		watchers_wake(&driver->watchers);
	return 0;
}
