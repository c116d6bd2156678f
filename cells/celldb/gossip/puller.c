/* The tasks that fetch rows: one for each table and other node. */
#include "inside.h"

#include "../engine/group_commit.h"
#include "../peers.h"
#include "../storage/reader.h"
#include "restored.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <inttypes.h>
#include <stdio.h>

#define ANSWER_MS CELL_CALL_TIMEOUT_MS
/* Pauses after a failure. A node that returns after long calls us first. */
#define RETRY_MIN_MS  50
#define RETRY_MAX_MS  1000
#define RETRY_LONG_MS 15000
/*
 * How often the list of nodes is looked at: while there is none to pull from, and otherwise.
 */
#define REVIEW_ALONE_MS 5000
#define REVIEW_MS       30000
#define EXPIRY_MS       3600000

static struct health *health_of(const struct puller *puller)
{
	return &puller->gossip->context->health;
}

/* ---- jobs ---- */

static struct stamper *stamper_of(struct engine *engine)
{
	return (struct stamper *)engine->rider;
}

static int run_take(struct engine *engine, struct job *job)
{
	return exchange_take(stamper_of(engine), engine, job->in, job->out, job->scratch,
			     &job->err);
}

static int run_expire(struct engine *engine, struct job *job)
{
	int r = exchange_expire(stamper_of(engine), engine, job->scratch, &job->err);

	*(bool *)job->out = r > 0;
	return r < 0 ? r : 0;
}

static int take(struct gossip *gossip, struct cell_call *call, const struct spread_taking *in,
		struct taken *out)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run_take, &spread_taking_type, in, sizeof *out);

	if (r == 0)
		r = job_wait(&job, gossip->db->group, call);
	if (r == 0)
		*out = *(const struct taken *)job->out;
	return r;
}

/* 1: there may be more. */
static int expire(struct gossip *gossip, struct cell_call *call)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run_expire, NULL, NULL, sizeof(bool));

	if (r == 0)
		r = job_wait(&job, gossip->db->group, call);
	return r < 0 ? r : *(const bool *)job->out;
}

/* ---- one puller ---- */

static int request_make(struct puller *puller, struct cell_call *call,
			struct spread_wish *ret)
{
	const struct catalog_table *table;
	const struct view *view;
	struct ledger ledger;
	int r = reader_view(puller->gossip->db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_by_id(view->catalog, puller->table->id);
	if (!table) {
		puller->is_wanted = false;
		return cell_refuse(call, CELL_NOT_FOUND, "the table is gone");
	}
	(void)snprintf(puller->name, sizeof puller->name, "%s/%s", table->store, table->name);
	puller->version = table->schema->version;
	ledger = gossip_ledger(puller->gossip, call, view, table);
	return session_ask(&puller->session, &ledger, ret);
}

static void page_report(struct puller *puller, const struct spread_page *page,
			const struct taken *taken)
{
	puller->ahead_us = (int64_t)(page->now - clock_us(CLOCK_REALTIME));
	if (puller->ahead_us / (int64_t)STAMPS_DAY_US)
		health_set(health_of(puller), &puller->clock,
			   "the clocks of %s and this node differ by more than a day, so old "
			   "writes to gossip tables may beat new ones; set the clocks",
			   puller->node);
	else
		health_clear(health_of(puller), &puller->clock);
	if (taken->n_unfit)
		health_set(
			health_of(puller), &puller->unfit,
			"rows of gossip table %s from %s do not fit its declaration here; run "
			"the same version of its program on all nodes",
			puller->name, puller->node);
	puller->n_removed += taken->n_removed;
	if (!puller->session.is_copying || !taken->is_whole)
		return;
	cell_log(CELL_LOG_INFO, "gossip", "copied_anew", "table=%s from=%s removed=%" PRIu64,
		 puller->name, puller->node, puller->n_removed);
	puller->n_removed = 0;
}

static int pull_once(struct puller *puller, struct cell_call *call)
{
	struct gossip *gossip = puller->gossip;
	struct session *session = &puller->session;
	struct spread_taking taking;
	struct spread_page page;
	struct spread_wish request;
	struct taken taken;
	struct cell_call *to;
	int r = peers_to(gossip->context->peers, call, puller->node, &to);

	while (r == 0 && session_must_wait(session))
		r = condition_wait_ms(&gossip->changed, call, RETRY_MAX_MS);
	if (r == 0)
		r = request_make(puller, call, &request);
	if (r == 0)
		r = spread_pull(cell_within_ms(to, ANSWER_MS + !request.is_prompt *
								       GOSSIP_WAIT_MS),
				&request, &page);
	if (r < 0 || session_must_wait(session))
		return r;
	copies_note_page(puller, &request, &page);
	if (!session_receive(session, puller->table->id, &page, &taking))
		return session_advance(session, &page, NULL, cell_error_slot(call));
	r = take(gossip, call, &taking, &taken);
	if (r < 0)
		return r;
	page_report(puller, &page, &taken);
	return session_advance(session, &page, &taken, cell_error_slot(call));
}

bool gossip_is_absence(int status)
{
	return status == CELL_UNAVAILABLE || status == CELL_DEADLINE_EXCEEDED ||
	       status == CELL_CANCELLED || status == CELL_NOT_FOUND;
}

/* A pull has ended with STATUS. Wait until it is time for the next. */
static void failure_bear(struct puller *puller, struct cell_call *call, int status,
			 uint64_t pause_ms)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	session_break(&puller->session);
	if (!puller->failed_ms)
		cell_event_set(&puller->gossip->review);
	puller->failed_ms = puller->failed_ms ?: now_ms;
	puller->failure = *cell_error(call);
	puller->failure.code = status;
	if (now_ms - puller->failed_ms > GOSSIP_GONE_MS)
		pause_ms = RETRY_LONG_MS;
	if (!gossip_is_absence(status)) {
		health_set(health_of(puller), &puller->refusal,
			   "gossip table %s gets no rows from %s: %s", puller->name,
			   puller->node, puller->failure.text);
		(void)cell_sleep_ms(call, pause_ms);
	} else if (cell_sleep_ms(call, RETRY_MIN_MS) == 0) {
		(void)condition_wait_ms(&puller->gossip->called, call, pause_ms);
	}
}

static void puller_free(struct puller *puller)
{
	session_break(&puller->session);
	health_clear(health_of(puller), &puller->refusal);
	health_clear(health_of(puller), &puller->unfit);
	health_clear(health_of(puller), &puller->clock);
	health_clear(health_of(puller), &puller->declined);
	if (puller->gossip->offering == puller)
		puller->gossip->offering = NULL;
	if (--puller->table->n_pullers == 0)
		free(puller->table);
	list_unlink(&puller->link);
	cell_arena_deinit(&puller->arena);
	free(puller);
}

static void puller_run(struct cell_call *call, void *userdata)
{
	struct puller *puller = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (puller->is_wanted && !cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		int r = pull_once(puller, call);

		pause_ms = r < 0 ? backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS) : 0;
		if (r < 0 && puller->is_wanted) {
			failure_bear(puller, call, r, pause_ms);
		} else {
			puller->failed_ms = 0;
			health_clear(health_of(puller), &puller->refusal);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	puller_free(puller);
}

/* ---- all of them ---- */

static int puller_want(struct gossip *gossip, const struct catalog_table *table,
		       const char *node)
{
	struct pulled *shared = NULL;
	struct puller *puller;

	list_walk(puller, &gossip->pullers, struct puller, link) {
		if (puller->table->id != table->id)
			continue;
		shared = puller->table;
		if (strcmp(puller->node, node) != 0)
			continue;
		puller->is_wanted = true;
		if (puller->version != table->schema->version)
			health_clear(health_of(puller), &puller->unfit);
		return 0;
	}
	puller = calloc(1, sizeof *puller);
	if (!puller || !(puller->table = shared ?: calloc(1, sizeof *shared))) {
		free(puller);
		return -ENOMEM;
	}
	puller->table->id = table->id;
	puller->table->n_pullers++;
	puller->gossip = gossip;
	puller->is_wanted = true;
	(void)snprintf(puller->node, sizeof puller->node, "%s", node);
	cell_arena_init(&puller->arena, 0);
	puller->session =
		(struct session){ .arena = &puller->arena, .copier = &puller->table->copier };
	list_append(&gossip->pullers, &puller->link);
	if (cell_spawn_task(gossip->context->call, puller_run, puller) == 0)
		return 0;
	puller_free(puller);
	return CELL_RESOURCE_EXHAUSTED;
}

/* From now on the node starts celldb by itself, so that it hears the others. */
static void boot_mark(const struct gossip *gossip, struct cell_call *call)
{
	const char *path = cell_arena_printf(cell_arena(call), "%s/" CELL_DEPLOYED_FILE,
					     gossip->context->dir);

	if (path && !path_exists(path))
		(void)path_put(path, "", 0, 0644, PUT_SYNC_NAME);
}

static int review(struct gossip *gossip, struct cell_call *call)
{
	struct context *context = gossip->context;
	const struct catalog_table *const *tables;
	size_t n_nodes, n_tables, n_members = 0;
	const char *const *nodes;
	const struct view *view;
	struct puller *puller;
	int r = peers_list(context->peers, call, &nodes, &n_nodes);

	if (r == 0 && !n_nodes)
		r = peers_count_members(context->peers, call, &n_members);
	if (r == 0)
		r = reader_view(gossip->db->reader, &view, cell_error_slot(call));
	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n_tables);
	list_walk(puller, &gossip->pullers, struct puller, link)
		puller->is_wanted = false;
	for (size_t i = 0; r == 0 && i < n_tables * n_nodes; i++)
		r = puller_want(gossip, tables[i / n_nodes], nodes[i % n_nodes]);
	if (r < 0)
		health_set(
			&context->health, &gossip->alone,
			"%zu gossip tables on %zu nodes need more tasks than celldb has; drop "
			"some tables",
			n_tables, n_nodes + 1);
	else if (n_tables && n_members)
		health_set(
			&context->health, &gossip->alone,
			"the rows of gossip tables stay on this node; name the other nodes in "
			"\"replicas =\" under [node] in each node.conf (cell-replication(7))");
	else
		health_clear(&context->health, &gossip->alone);
	if (n_tables && n_nodes)
		boot_mark(gossip, call);
	return r;
}

/* A pull would delete restored rows that have no stamp yet. */
static void restore_finish(struct gossip *gossip, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);

	while (restored_stamp(gossip->db, call) < 0 && !cell_call_is_cancelled(call)) {
		health_set(&gossip->context->health, &gossip->alone,
			   "the restored gossip tables get no rows from other nodes: %s",
			   cell_error(call)->text);
		(void)cell_sleep_ms(call, RETRY_LONG_MS);
		cell_rewind(call, mark);
	}
}

void pullers_keep(struct cell_call *call, void *userdata)
{
	struct gossip *gossip = userdata;
	uint64_t expiry_ms = 0;

	cell_idle_begin(call);
	restore_finish(gossip, call);
	while (!cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		uint64_t pause_ms = RETRY_MAX_MS;

		/* First, so that the old marks of a restored folder beat no rows of today. */
		if (clock_ms(CLOCK_MONOTONIC) >= expiry_ms) {
			while (expire(gossip, call) > 0)
				;
			expiry_ms = clock_ms(CLOCK_MONOTONIC) + EXPIRY_MS;
		}
		if (review(gossip, call) == 0)
			pause_ms =
				list_is_empty(&gossip->pullers) ? REVIEW_ALONE_MS : REVIEW_MS;
		copies_offer(gossip, call);
		(void)cell_event_wait(cell_within_ms(call, pause_ms), &gossip->review);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

void pullers_notice(struct gossip *gossip, const char *node)
{
	struct puller *puller;
	bool is_known = false;

	list_walk(puller, &gossip->pullers, struct puller, link) {
		if (!puller->is_wanted || strcmp(puller->node, node) != 0)
			continue;
		is_known = true;
		if (puller->failed_ms)
			condition_wake(&gossip->called);
	}
	if (!is_known)
		cell_event_set(&gossip->review);
}

/* ---- for people ---- */

static int lag_order(const void *a, const void *b)
{
	return strcmp(((const struct gossip_lag *)a)->node,
		      ((const struct gossip_lag *)b)->node);
}

int gossip_lags(struct gossip *gossip, struct cell_call *call, const struct gossip_lag **ret,
		size_t *ret_n)
{
	struct cell_arena *arena = cell_arena(call);
	struct gossip_lag *lags = NULL;
	struct puller *puller;
	size_t n = 0;

	list_walk(puller, &gossip->pullers, struct puller, link) {
		const struct session *session = &puller->session;
		struct gossip_lag *lag;
		size_t i = 0;

		if (!puller->is_wanted)
			continue;
		while (i < n && strcmp(lags[i].node, puller->node) != 0)
			i++;
		lag = i < n ? &lags[i] : array_push(arena, lags, n);
		if (lag && !lag->node)
			*lag = (struct gossip_lag){ cell_arena_strdup(arena, puller->node),
						    .trouble = "" };
		if (lag && puller->failed_ms) {
			lag->silent_ms = clock_ms(CLOCK_MONOTONIC) - puller->failed_ms + 1;
			lag->trouble = cell_arena_strdup(arena, puller->failure.text);
		}
		if (!lag || !lag->node || !lag->trouble)
			return no_memory(cell_error_slot(call), "a list of nodes");
		lag->n_tables += session->writer != 0;
		lag->n_behind += session->last - session->after;
		if (session->writer)
			lag->ahead_ms = puller->ahead_us / 1000;
	}
	if (n)
		qsort(lags, n, sizeof *lags, lag_order);
	*ret = lags;
	*ret_n = n;
	return 0;
}
