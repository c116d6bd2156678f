/* The life of a hold, and the requests that use it. */
#include "hold.h"

#include "adopted.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/driver/trial.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/outbox.h>
#include <stdlib.h>
#include <string.h>

/* Health names a hold of this age. */
#define LONG_MS 5000
/* A hold without a deadline queues as if it had so much time. */
#define USUAL_LIMIT_MS 30000

static uint64_t now_ms(void)
{
	return clock_us(CLOCK_MONOTONIC) / 1000;
}

static int refuse_lost(struct cell_call *call)
{
	return cell_refuse(
		call, CELL_ABORTED,
		"the open transaction in PostgreSQL has been rolled back; did it pause "
		"for longer than 'hold' in postgres.conf?");
}

static struct hold *hold_find(struct postgres *postgres, const struct query_origin *origin)
{
	struct hold *hold;

	list_walk(hold, &postgres->holds, struct hold, node)
		if (origin->n_id == sizeof hold->id &&
		    memcmp(origin->id, hold->id, sizeof hold->id) == 0)
			return hold;
	return NULL;
}

static void hold_unref(struct hold *hold)
{
	if (--hold->n_users)
		return;
	hold_disconnect(hold);
	cell_arena_deinit(&hold->arena);
	free(hold->saved);
	free(hold->postponed);
	free(hold);
}

/* The server also ends an idle transaction. This gives its connection back to the pool. */
static int hold_await_end(struct cell_call *call, const struct postgres *postgres,
			  const struct hold *hold)
{
	while (hold->n_users > 1 ||
	       now_ms() - hold->used_ms < pg_pause_s(postgres->held) * UINT64_C(1000)) {
		const int r = cell_sleep_ms(call, 1000);

		if (r)
			return r;
	}
	return refuse_lost(call);
}

int hold_keep(struct cell_call *call, struct postgres *postgres,
	      const struct query_origin *origin, struct query_item_sink *out)
{
	struct hold *hold;
	int r;

	if (origin->n_id != sizeof hold->id || hold_find(postgres, origin))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "an origin needs a new id of %zu bytes", sizeof hold->id);
	hold = calloc(1, sizeof *hold);
	if (!hold)
		return no_memory(cell_error_slot(call), "a transaction");
	memcpy(hold->id, origin->id, sizeof hold->id);
	hold->n_users = 1;
	hold->began_ms = hold->used_ms = now_ms();
	hold->has_deadline = cell_call_left_ns(call) != UINT64_MAX;
	hold->deadline_ms = hold->began_ms + USUAL_LIMIT_MS;
	if (hold->has_deadline)
		hold->deadline_ms = hold->began_ms + cell_call_left_ns(call) / 1000000;
	hold->postgres = postgres;
	list_append(&postgres->holds, &hold->node);
	r = query_item_send(out, &(struct query_item){ 0 })
		    ?: hold_await_end(call, postgres, hold);
	list_unlink(&hold->node);
	hold_unref(hold);
	return r;
}

int hold_take(struct cell_call *call, struct postgres *postgres,
	      const struct query_origin *origin, struct hold **ret)
{
	struct hold *hold = hold_find(postgres, origin);
	int r;

	if (!hold)
		return refuse_lost(call);
	hold->n_users++;
	r = task_lock_take(&hold->lock, call);
	if (r) {
		hold_unref(hold);
		return r;
	}
	if (hold->end.code) {
		*cell_error_slot(call) = hold->end;
		hold_give(hold);
		return cell_error(call)->code;
	}
	*ret = hold;
	return 0;
}

void hold_give(struct hold *hold)
{
	if (!hold)
		return;
	hold->used_ms = now_ms();
	task_lock_release(&hold->lock);
	hold_unref(hold);
}

static bool has_postponed(const struct hold *hold, size_t table)
{
	for (size_t i = 0; i < hold->now.n_postponed; i++)
		if (hold->postponed[i].table == table)
			return true;
	return false;
}

static int write_may_change(struct cell_call *call, struct postgres *postgres,
			    const struct table_table_ref *written,
			    const struct table_table_ref *read, bool *ret)
{
	cell_cleanup(driver_close) struct driver_session s = { .call = call,
							       .driver = &postgres->driver };
	cell_cleanup(driver_view_unrefp) struct driver_view *from = NULL;
	cell_cleanup(driver_view_unrefp) struct driver_view *to = NULL;
	int r;

	*ret = written->version == read->version;
	if (*ret || strcmp(written->name, OUTBOX_TABLE) == 0)
		return 0;
	r = driver_open(&s) ?: driver_view_find(&s, written, &from);
	if (!r)
		r = driver_view_find(&s, read, &to);
	return r ?: adopted_reaches_table(&s, from, to, ret);
}

/* A get or a scan needs them only if they, or their triggers, may change its table. */
static int needs_postponed(struct cell_call *call, const struct hold *hold,
			   const struct query_request *in, bool *ret)
{
	const struct table_table_ref *read;
	int r = 0;

	*ret = !in->origin->leaves_out_own && !driver_trial_is_read(in);
	if (*ret || in->origin->leaves_out_own)
		return 0;
	read = in->get ? in->get->table : in->scan->table;
	for (size_t t = 0; !r && !*ret && read && t < in->n_tables; t++)
		if (has_postponed(hold, t))
			r = write_may_change(call, hold->postgres, &in->tables[t], read, ret);
	return r;
}

static int request_run(struct cell_call *call, struct postgres *postgres, struct hold *hold,
		       const struct query_request *in, struct query_held *held)
{
	struct table_commit_request joined = *in->joined, writes;
	struct query_request request = *in;
	struct commit_plan plan = { .query = &request, .held = held, .hold = hold };
	struct driver_commit commit = { .in = &writes, .own = &plan, .is_trial = true };

	request.joined = &joined;
	if (held && (!hold->session || hold->now.position != in->origin->position))
		return refuse_lost(call);
	if (held) {
		bool is_needed;
		const int r = needs_postponed(call, hold, in, &is_needed);

		if (r)
			return r;
		joined.writes = hold->postponed;
		joined.n_writes = is_needed ? hold->now.n_postponed : 0;
	}
	writes = driver_query_writes(&request);
	if (!hold->session) {
		writes.n_reads = joined.n_reads;
		writes.reads = joined.reads;
		writes.n_ranges = joined.n_ranges;
		writes.ranges = joined.ranges;
	}
	return driver_commit_run(call, &postgres->driver, &commit,
				 &(struct table_committed){ 0 });
}

/* A program that was started by hand has no name, so its store stands for it. */
static void names_keep(struct cell_call *call, struct hold *hold,
		       const struct table_commit_request *in)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const struct table_table_ref *table;

	if (hold->program || !in->n_writes || in->writes[0].table >= in->n_tables)
		return;
	table = &in->tables[in->writes[0].table];
	hold->table = cell_arena_strdup(&hold->arena, table->name);
	if (hold->table)
		hold->program =
			cell_arena_strdup(&hold->arena,
					  peer && *peer->cell ? peer->cell : table->store);
}

int hold_request(struct cell_call *call, struct postgres *postgres,
		 const struct query_request *in, struct query_held *held)
{
	struct hold *hold = NULL;
	int r;

	if (!in->joined)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a read has no transaction");
	r = hold_take(call, postgres, in->origin, &hold);
	if (r)
		return r;
	names_keep(call, hold, in->joined);
	if (*in->text)
		driver_expire(call, &postgres->driver, in->text);
	/* Its commit cannot wait for a turn, so it does that before it locks any row. */
	if (!hold->session && in->joined->n_id == DRIVER_ID_SIZE)
		r = turns_before_commit(&postgres->driver.turns, call, in->joined);
	if (!r)
		r = request_run(call, postgres, hold, in, held);
	hold_give(hold);
	return r;
}

const char *holds_trouble(struct cell_call *call, const struct postgres *postgres)
{
	const struct hold *hold;

	list_walk(hold, &postgres->holds, struct hold, node) {
		const uint64_t age_ms = now_ms() - hold->began_ms;

		if (hold->session && hold->program && age_ms >= LONG_MS)
			return cell_arena_printf(
				cell_arena(call),
				"%s has kept a transaction open for over %d s, which locks rows of "
				"%s; if it hangs, stop it",
				hold->program, LONG_MS / 1000, hold->table);
	}
	return NULL;
}
