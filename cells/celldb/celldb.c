#include "celldb.h"

#include "directory.h"
#include "gossip/gossip.h"
#include "move/mover.h"
#include "peers.h"
#include "query/query.h"
#include "raft/replica.h"
#include "rpc/serve.h"
#include "shard/shards.h"
#include "split/fence.h"
#include "upkeep/upkeep.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/table/rules.h>
#include <stdlib.h>
#include <string.h>

/* How often decisions that do not come are asked for, and expired rows deleted. */
#define DOUBT_INTERVAL_S 1.0
/* How often copies compare their hashes, unless CELL_CELLDB_COMPARE says it. */
#define COMPARE_S 600

/* ---- the environment ---- */

/* NAME as a number, with K, M, G or T for powers of 1,024 if it is a size. */
static int number_of(struct cell_call *call, const char *name, bool is_size, uint64_t *ret)
{
	static const char units[] = "KMGT";
	const char *text = getenv(name), *unit;
	unsigned long long n;
	unsigned shift = 0;
	char *end;

	*ret = 0;
	if (!text || !*text)
		return 0;
	errno = 0;
	n = strtoull(text, &end, 10);
	unit = is_size && *end ? strchr(units, *end) : NULL;
	if (unit) {
		shift = 10 * (unsigned)(unit - units + 1);
		end++;
	}
	if (*text < '0' || *text > '9' || *end || errno || n == 0 || n > UINT64_MAX >> shift)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s is '%s': no %s", name,
				   text, is_size ? "size, such as 10G" : "number");
	*ret = n << shift;
	return 0;
}

/* ---- life ---- */

/* The tables may come from an earlier release. */
static void local_tables_note(struct database *local, struct cell_call *call)
{
	const struct view *view;
	size_t n = 0;

	if (reader_view(local->reader, &view, &(struct cell_error){ 0 }) == 0)
		(void)catalog_tables(view->catalog, &n);
	if (n)
		rules_note_tables(call);
}

static int parts_open(struct celldb *celldb, struct cell_call *call)
{
	struct context *context = &celldb->context;
	int r = number_of(call, "CELL_CELLDB_MAX", true, &context->max_bytes);

	if (r == 0)
		r = number_of(call, "CELL_CELLDB_LOG", false, &context->log_max);
	if (r == 0)
		r = number_of(call, "CELL_CELLDB_BEHIND", true, &context->behind_bytes);
	if (r == 0)
		r = number_of(call, "CELL_CELLDB_COMPARE", false, &context->audit_s);
	context->audit_s = context->audit_s ?: COMPARE_S;
	if (r == 0)
		r = database_open(&celldb->modes.local, context, call,
				  &(struct database_options){ .dir = context->dir });
	if (r == 0)
		r = peers_open(&context->peers, call);
	if (r == 0)
		r = gossip_open(&celldb->modes.gossip, context, call);
	if (r < 0)
		return r;
	local_tables_note(celldb->modes.local, call);
	celldb->directory = directory_new();
	celldb->modes.replicas = replicas_new(context);
	celldb->modes.shards = shards_new(context, celldb->modes.replicas);
	celldb->fences = fences_new(celldb->modes.local);
	celldb->mover = mover_new(&celldb->modes);
	if (!celldb->mover || !celldb->directory || !celldb->modes.replicas ||
	    !celldb->modes.shards || !celldb->fences)
		return no_memory(cell_error_slot(call), "the database");
	replicas_on_use(celldb->modes.replicas, fences_bring, celldb->fences);
	return replicas_get(celldb->modes.replicas, call, REPLICA_RAFT, &celldb->modes.raft);
}

int celldb_open(struct celldb **ret, struct cell_call *call, const char *dir)
{
	struct celldb *celldb = *ret = calloc(1, sizeof *celldb);

	if (!celldb)
		return no_memory(cell_error_slot(call), "the database");
	celldb->context = (struct context){ .call = call, .dir = dir };
	celldb->modes.context = &celldb->context;
	health_init(&celldb->context.health, call);
	list_init(&celldb->context.databases);
	celldb->started_us = clock_us(CLOCK_MONOTONIC);
	return parts_open(celldb, call);
}

/* Whether time alone brings work within SPAN_S, which may be 0 for ever. */
static bool has_work_within(struct celldb *celldb, int64_t span_s)
{
	const int64_t at_us =
		span_s ? (int64_t)clock_us(CLOCK_REALTIME) + span_s * CELL_TIME_SECOND
		       : CELL_TIME_MAX;
	struct group_doubt doubt;
	struct database *db;

	list_walk(db, &celldb->context.databases, struct database, link)
		if (!db->is_retired &&
		    (group_doubts(db->group, CELL_TIME_MAX, &doubt, 1) ||
		     expiry_comes_by(db, at_us) || trim_comes_by(db, at_us) ||
		     backfill_comes_by(db, at_us)))
			return true;
	return replicas_have_logs(celldb->modes.replicas);
}

/* An idle database does not wake. The next commit ends its rest. */
static void rest(struct ev_loop *loop, struct celldb *celldb)
{
	static const int64_t spans_s[] = { 60, 3600, 0 };

	for (size_t i = 0; i < 3 && !has_work_within(celldb, spans_s[i]); i++) {
		celldb->doubt_timer.repeat = (double)spans_s[i];
		ev_timer_again(loop, &celldb->doubt_timer);
	}
}

static void on_doubt_timer(struct ev_loop *loop, ev_timer *timer, int)
{
	struct celldb *celldb = cell_container_of(timer, struct celldb, doubt_timer);
	struct database *db, *gossip = gossip_database(celldb->modes.gossip);

	doubt_ask(celldb->modes.local);
	replicas_each_led(celldb->modes.replicas, doubt_ask);
	expiry_sweep(celldb->modes.local);
	replicas_each_led(celldb->modes.replicas, expiry_sweep);
	backfill_sweep(celldb->modes.local);
	replicas_each_led(celldb->modes.replicas, backfill_sweep);
	trim_sweep(celldb->modes.local);
	if (gossip)
		trim_sweep(gossip);
	replicas_each_led(celldb->modes.replicas, trim_sweep);
	list_walk(db, &celldb->context.databases, struct database, link) {
		expiry_report(db);
		backfill_report(db);
	}
	survey_look(celldb);
	timer->repeat = DOUBT_INTERVAL_S;
	ev_timer_again(loop, timer);
	if (!outboxes_look(celldb))
		rest(loop, celldb);
}

static void before_drain(struct cell_call *call, void *userdata)
{
	struct celldb *celldb = userdata;

	replicas_hand_over(celldb->modes.replicas, call);
}

static void on_news(struct context *context, struct database *db)
{
	struct celldb *celldb = cell_container_of(context, struct celldb, context);

	celldb->outboxes.is_quiet = false;
	if (celldb->is_started && celldb->doubt_timer.repeat != DOUBT_INTERVAL_S) {
		celldb->doubt_timer.repeat = DOUBT_INTERVAL_S;
		ev_timer_again(cell_loop_ev(context->call), &celldb->doubt_timer);
	}
	if (db != celldb->modes.local)
		shards_notice(celldb->modes.shards, db);
}

void celldb_start(struct celldb *celldb)
{
	struct cell_call *call = celldb->context.call;

	ev_timer_init(&celldb->doubt_timer, on_doubt_timer, 0., DOUBT_INTERVAL_S);
	ev_timer_start(cell_loop_ev(call), &celldb->doubt_timer);
	cell_before_drain(call, before_drain, celldb);
	celldb->is_started = true;
	celldb->context.on_news = on_news;
	replicas_start(celldb->modes.replicas);
	mover_start(celldb->mover);
	shards_start(celldb->modes.shards);
}

void celldb_stop(struct celldb *celldb)
{
	if (!celldb)
		return;
	celldb->is_started = false;
	if (ev_is_active(&celldb->doubt_timer))
		ev_timer_stop(cell_loop_ev(celldb->context.call), &celldb->doubt_timer);
	shards_stop(celldb->modes.shards);
	mover_stop(celldb->mover);
	if (celldb->modes.replicas)
		replicas_stop(celldb->modes.replicas);
}

void celldb_close(struct celldb *celldb)
{
	if (!celldb)
		return;
	celldb->context.call = celldb->context.health.call = NULL;
	query_close(&celldb->context);
	mover_free(celldb->mover);
	replicas_free(celldb->modes.replicas);
	gossip_close(celldb->modes.gossip);
	database_unref(celldb->modes.local);
	shards_free(celldb->modes.shards);
	directory_free(celldb->directory);
	fences_free(celldb->fences);
	peers_close(celldb->context.peers);
	free(celldb);
}
