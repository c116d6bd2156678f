/* PostgreSQL as an engine of driver/net.h. Its steps become ordinary writes, in batches. */
#include "reorder.h"

#include "adopted.h"
#include "exec.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <sodium.h>

#define STEPS_MAX 104
#define AHEAD_MAX 24

struct reordering {
	struct net_engine engine;
	struct driver_txn txn;
	struct committing *c;
	struct driver_commit newest;
	/* The steps that are not sent yet. */
	struct net_step steps[STEPS_MAX];
	struct driver_write writes[STEPS_MAX];
	struct table_write told[STEPS_MAX];
	struct cell_bytes rows[STEPS_MAX];
	size_t n_steps;
	/* The stored rows of the writes from `first_ahead` on. A step makes them stale. */
	struct value *ahead[AHEAD_MAX];
	size_t first_ahead, n_ahead;
	const struct driver_view *plain; /* one that has no triggers */
	bool has_logged_parking;         /* by a trigger */
};

static struct reordering *of_engine(struct net_engine *engine)
{
	return cell_container_of(engine, struct reordering, engine);
}

static struct reordering *of_txn(struct driver_txn *txn)
{
	return cell_container_of(txn, struct reordering, txn);
}

/* ---- writes ---- */

/* BATCH is a copy of the commit, with N other writes. TOLD are those of its request. */
static int batch_send(struct committing *c, struct driver_commit *batch,
		      const struct table_write *told, size_t n, const struct net_step *steps)
{
	struct table_commit_request in = *c->in;
	struct committing inner = *c;
	int r;

	in.writes = told;
	in.n_writes = n;
	batch->in = inner.in = &in;
	batch->changes = NULL;
	batch->n_changes = 0;
	inner.commit = batch;
	inner.steps = steps;
	r = attempt_send(&inner);
	c->n_logged = c->n_forgotten = inner.n_logged;
	c->commit->is_stale |= batch->is_stale;
	batch->in = NULL;
	return r;
}

static int steps_send(struct net_engine *engine)
{
	struct reordering *it = of_engine(engine);
	struct driver_commit batch = it->newest;
	const size_t n = it->n_steps;
	int r;

	if (!n)
		return 0;
	it->n_steps = 0;
	memset(it->rows, 0, sizeof it->rows);
	batch.writes = it->writes;
	batch.rows = it->rows;
	r = batch_send(it->c, &batch, it->told, n, it->steps);
	for (size_t i = 0; !r && it->c->in->want_rows && i < n; i++)
		if (it->steps[i].write)
			it->newest.rows[it->steps[i].write - it->newest.writes] = it->rows[i];
	return r;
}

static int write_pass(struct net_engine *engine, const struct driver_write *write)
{
	struct reordering *it = of_engine(engine);
	const size_t index = (size_t)(write - it->newest.writes);
	struct driver_commit batch = *it->c->commit;

	it->n_ahead = 0;
	batch.writes += index;
	batch.rows = it->newest.rows + index;
	/* A uuid() is made of these bytes, and of the write's place in its batch. */
	randombytes_buf(batch.moment.random, sizeof batch.moment.random);
	return steps_send(engine) ?: batch_send(it->c, &batch, write->told, 1, NULL);
}

static int park(struct reordering *it, const struct net_step *step)
{
	const struct driver_view *view = step->view;
	const struct schema_key *key = &view->schema->keys[0];
	struct cell_call *call = it->c->call;
	struct strbuf sql = strbuf_new(cell_arena(call));
	struct pg_value *values;
	int r = steps_send(&it->engine) ?: rows_key(call, view, key, step->stored, &values);

	if (!r)
		r = rows_parameter(call, view, step->column, &step->after[step->column],
				   &values[key->n]);
	if (r)
		return r;
	strbuf_put(&sql, "UPDATE %s SET %s = $%zu WHERE ", view->relation,
		   view->columns[step->column].quoted, key->n + 1);
	sql_put_key_is(&sql, view, key);
	if (!strbuf_text(&sql))
		return no_memory(slot(it->c), "a statement");
	it->has_logged_parking |= table_has_outside_writes(view->schema->told);
	return pg_do(call, it->c->session, strbuf_text(&sql), values, key->n + 1, NULL);
}

static const char *step_describe(const struct net_step *step)
{
	if (step->is_detaching)
		return "a changed key in a deleted row, whose children stay until the commit: delete "
		       "it last, or use two transactions";
	if (step->is_parking)
		return NET_PARKING_TEXT;
	return "an UPDATE for a row that is deleted and inserted again: update the row, or use "
	       "two transactions";
}

/* The owner's triggers must see only what the program has written. */
static int step_check(struct reordering *it, const struct net_step *step)
{
	unsigned events = TRIGGER_ON_UPDATE;
	const char *name;
	bool matters = true;
	int r;

	if ((!step->is_parking && !step->is_replaced) || step->view == it->plain)
		return 0;
	if (step->is_detaching)
		events |= TRIGGER_ON_DELETE;
	if (step->is_replaced)
		events = TRIGGER_ON_WRITE;
	r = exec_trigger_find(it->c, step->view, "true", events, &name);
	if (!r && !*name && step->is_replaced)
		it->plain = step->view;
	if (r || !*name)
		return r;
	/* A trial is taken back, and its read shows only what the trigger writes elsewhere.
	 */
	if (step->is_detaching && it->c->commit->is_trial)
		r = adopted_reaches(it->c->s, step->view, REACH_CHANGES "|insert", &matters);
	if (r || !matters)
		return r;
	return cell_refuse(it->c->call, CELL_FAILED_PRECONDITION,
			   "the trigger %s of %s would see %s", name, step->view->name,
			   step_describe(step));
}

static int step_add(struct net_engine *engine, const struct net_step *step)
{
	struct reordering *it = of_engine(engine);
	const size_t i = it->n_steps;
	const int r = step_check(it, step);

	if (r)
		return r;
	it->n_ahead = 0;
	if (step->is_parking)
		return park(it, step);
	it->steps[i] = *step;
	it->told[i] = (struct table_write){ .kind = TABLE_WRITE_KIND_UPDATE };
	if (!step->stored)
		it->told[i].kind = TABLE_WRITE_KIND_INSERT;
	if (!step->after)
		it->told[i].kind = TABLE_WRITE_KIND_DELETE;
	it->writes[i] = (struct driver_write){ .told = &it->told[i],
					       .view = step->view,
					       .values = step->after ?: step->stored };
	return ++it->n_steps == STEPS_MAX ? steps_send(engine) : 0;
}

/* ---- reads ---- */

/* RESULT lasts only until the next trip. */
static int row_keep(struct reordering *it, const struct driver_view *view,
		    const struct pg_result *result, struct value **ret)
{
	struct committing *c = it->c;
	int r;

	*ret = NULL;
	if (!pg_rows(result))
		return 0;
	r = rows_check(c->call, view, result, 1);
	c->commit->is_stale |= r != 0;
	if (!r)
		r = rows_values(c->call, view, result, 0, 1, ret);
	return r ?: driver_row_copy(&it->newest.env, view, *ret, ret);
}

static int get_add(struct committing *c, const struct driver_view *view,
		   const struct schema_key *key, const struct value *values)
{
	const char *text = sql_get(view, key, cell_arena(c->call));
	struct pg_value *parameters;
	int r = rows_key(c->call, view, key, values, &parameters);

	if (!text)
		return no_memory(slot(c), "a statement");
	if (!r)
		pg_add(c->session, text, parameters, key->n);
	return r;
}

/* One trip reads the rows of the writes from FIRST on. A bad key fails in its turn. */
static int ahead_read(struct reordering *it, size_t first)
{
	const struct driver_write *writes = it->newest.writes + first;
	const struct pg_result *const *results;
	size_t n = 0;
	int r = 0;

	for (; n < AHEAD_MAX && first + n < it->newest.in->n_writes; n++) {
		const struct driver_view *view = writes[n].view;
		const struct schema_key *key = &view->schema->keys[0];

		if (view->is_adopted || row_key_has_null(key, writes[n].values))
			break;
		r = get_add(it->c, view, key, writes[n].values);
		if (r)
			break;
	}
	if (!n)
		return r;
	r = pg_run(it->c->call, it->c->session, &results);
	for (size_t i = 0; !r && i < n; i++)
		r = row_keep(it, writes[i].view, results[i], &it->ahead[i]);
	it->first_ahead = first;
	it->n_ahead = n;
	return r;
}

static int txn_get(struct driver_txn *txn, const struct driver_view *view,
		   const struct schema_key *key, const struct value *values,
		   struct driver_row *ret)
{
	struct reordering *it = of_txn(txn);
	const struct driver_write *write = it->engine.reading;
	const struct pg_result *const *results;
	size_t index;
	int r = steps_send(&it->engine);

	if (r)
		return r;
	if (!write || values != write->values) {
		r = get_add(it->c, view, key, values)
			    ?: pg_run(it->c->call, it->c->session, &results);
		return r ?: row_keep(it, view, results[0], &ret->values);
	}
	index = (size_t)(write - it->newest.writes);
	if (index >= it->first_ahead + it->n_ahead)
		r = ahead_read(it, index);
	if (!r)
		ret->values = it->ahead[index - it->first_ahead];
	return r;
}

/* The server's own references see to transactions that are in doubt. */
static int txn_scan(struct driver_txn *txn, const struct driver_scan *scan,
		    struct driver_sink *sink)
{
	struct reordering *it = of_txn(txn);
	struct driver_session s = *it->c->s;

	s.own = &(struct atomic_session){ .is_committing = true };
	return steps_send(&it->engine) ?: postgres_scan(&s, scan, sink);
}

static int txn_has_triggers(struct driver_txn *txn, const struct driver_view *view, bool *ret)
{
	struct query_traits traits = { 0 };
	const int r = adopted_traits(of_txn(txn)->c->s, view, &traits);

	*ret = traits.has_triggers;
	return r;
}

static int txn_triggers_name(struct driver_txn *txn, const struct driver_view *view, unsigned,
			     const struct driver_view *table, bool *ret)
{
	return adopted_reaches_name(of_txn(txn)->c->s, view, NAME_READ, table, ret);
}

static int txn_changes_others(struct driver_txn *txn, bool *ret)
{
	*ret = of_txn(txn)->c->changes_others;
	return 0;
}

/* ---- the whole ---- */

/* A trigger has logged a parked row twice. Join the first two lines of each such row. */
static const char lines_join_sql[] =
	"WITH line AS (SELECT * FROM cell.changes WHERE n < 0 "
	"AND at = pg_current_xact_id()::text::bigint + $1), "
	"pair AS (SELECT a.at, a.n AS one, b.n AS two, a.before FROM line a JOIN line b "
	"ON (a.store, a.name, a.after) = (b.store, b.name, b.before) AND a.n < b.n "
	"JOIN cell.tables t ON (t.store, t.name) = (a.store, a.name) AND NOT t.is_adopted), "
	"head AS (SELECT * FROM pair WHERE one NOT IN (SELECT two FROM pair)), "
	"gone AS (DELETE FROM cell.changes c USING head h WHERE (c.at, c.n) = (h.at, h.one)) "
	"UPDATE cell.changes c SET before = h.before FROM head h WHERE (c.at, c.n) = (h.at, h.two)";

static int lines_join(struct committing *c)
{
	const struct pg_value base = { .bytes = &c->big_base, .len = 8, .oid = INT8_OID };
	const struct pg_result *result;
	int r;

	do
		r = pg_do(c->call, c->session, lines_join_sql, &base, 1, &result);
	while (!r && pg_changed(result));
	return r;
}

int reorder_run(struct committing *c)
{
	struct reordering *it = cell_arena_calloc(cell_arena(c->call), 1, sizeof *it);
	int r;

	if (!it)
		return no_memory(slot(c), "a commit");
	it->c = c;
	it->txn = (struct driver_txn){ .commit = &it->newest,
				       .get = txn_get,
				       .scan = txn_scan,
				       .has_triggers = txn_has_triggers,
				       .triggers_name = txn_triggers_name,
				       .changes_others = txn_changes_others };
	it->engine = (struct net_engine){ .txn = &it->txn,
					  .step = step_add,
					  .send = steps_send,
					  .pass = write_pass,
					  .is_quick = !reorder_is_strict(c),
					  .server_cascades = c->server_cascades,
					  .cascades_fire = c->cascades_fire };
	r = driver_commit_newest(c->commit, &it->newest);
	if (!r && !it->engine.is_quick && c->deferral && *c->deferral)
		r = session_do(c->s, c->deferral);
	if (!r)
		r = net_apply(&it->engine);
	c->commit->rows = it->newest.rows;
	c->commit->violation = it->newest.violation;
	if (r || !it->has_logged_parking || c->commit->is_trial)
		return r;
	return lines_join(c);
}
