/*
 * Tables change on all shards, or on none.
 *
 *	BEGIN   shard 0 records the change, so that anybody can finish it
 *	HOLD    every shard stops writes to its stores, so that a check stays true
 *	DRAIN   every shard waits for what was prepared before
 *	check   every shard says whether its rows allow it
 *	DECIDE  shard 0 records whether all did
 *	END     every shard makes the change, or does not, and allows writes. Shard 0 is last:
 *	        a declaration that it knows is known to all.
 *
 * The shards of homes take part only for the tables with `home`, and see no others.
 */
#include "../raft/replica.h"
#include "../storage/mark.h"
#include "fan.h"
#include "home_steps.h"
#include "homes.h"
#include "inside.h"
#include "steps.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <logs.cell.h>
#include <replica.cell.h>
#include <shard.cell.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* How long to wait for transactions that were prepared before the hold. */
#define DRAIN_MS       10000
#define DRAIN_PAUSE_MS 20
/* How long to wait for new shards to elect their first leaders. */
#define CREATE_MS       10000
#define CREATE_PAUSE_MS 100

struct migration_run {
	struct shards *shards;
	struct cell_call *call;
	struct shard_state state; /* of shard 0 */
	struct shard_step step;
	struct replica_altered altered; /* what the last check said */
	struct shard_map map;           /* the shards that take part */
	struct shard_change at_homes;   /* the part of the change that homes get */
	struct macro_provision_request home_alter;
	size_t *origins; /* the number of each of its declarations in the whole */
};

static struct request request_of(enum op op, const void *in, void *out)
{
	return (struct request){ .op = op, .peer = REQUEST_OWNER, .in = in, .out = out };
}

static int first_ask(struct migration_run *run, enum op op, const void *in, void *out)
{
	struct request request = request_of(op, in, out);

	memset(out, 0, operations[op].out->size);
	return shards_ask_first(run->shards, run->call, &request);
}

static int step_first(struct migration_run *run, enum shard_step_kind kind)
{
	run->step.kind = kind;
	return first_ask(run, OP_SHARD_STEP, &run->step, &run->state);
}

/* Ask the shards FIRST to N - 1. Those of homes get HOME_IN in place of REQUEST's own. */
static int each_ask(struct migration_run *run, uint32_t first, uint32_t n,
		    struct request request, const void *home_in, const void **ret_replies)
{
	const struct shard_map *map = &run->map;
	const struct shard_span common = { .first = first, .end = MIN(n, map->n_common) };
	const struct shard_span homes = { .first = MAX(first, map->n_common), .end = n };
	int r = fan_ask(run->shards, run->call, map, common, &request, ret_replies);

	if (r < 0)
		return r;
	request.in = home_in;
	return fan_ask(run->shards, run->call, map, homes, &request, ret_replies);
}

static int step_each(struct migration_run *run, enum shard_step_kind kind, uint32_t first,
		     uint32_t n)
{
	struct shard_step at_homes;

	run->step.kind = kind;
	at_homes = run->step;
	at_homes.change = &run->at_homes;
	return each_ask(run, first, n, request_of(OP_SHARD_STEP, &run->step, NULL), &at_homes,
			NULL);
}

/* ---- the shards that take part ---- */

static int home_alter_make(struct migration_run *run,
			   const struct macro_provision_request *all)
{
	struct cell_arena *arena = cell_arena(run->call);
	struct macro_declared *kept =
		cell_arena_calloc(arena, all->n_declared + 1, sizeof *kept);
	size_t n = 0;

	run->origins = cell_arena_calloc(arena, all->n_declared + 1, sizeof *run->origins);
	if (!kept || !run->origins)
		return no_memory(cell_error_slot(run->call), "a migration");
	for (size_t i = 0; i < all->n_declared; i++) {
		const struct macro_declared *declared = &all->declared[i];
		struct table_table table;
		int r = table_table_type.decode(&table, declared->body, declared->n_body, 0,
						arena, cell_error_slot(run->call));

		if (r < 0)
			return r;
		if (!table_home_column(&table))
			continue;
		run->origins[n] = i;
		kept[n++] = *declared;
	}
	run->home_alter = *all;
	run->home_alter.declared = kept;
	run->home_alter.n_declared = n;
	run->at_homes.alter = &run->home_alter;
	return 0;
}

/* Choose the shards for CHANGE, of those in run->state. */
static int change_take(struct migration_run *run, const struct shard_change *change)
{
	int r = steps_map(&run->state, &run->map, cell_error_slot(run->call));

	run->step.change = change;
	run->at_homes = *change;
	run->home_alter.n_declared = 0;
	if (r == 0 && change->alter)
		r = home_alter_make(run, change->alter);
	if (!run->home_alter.n_declared && !change->drops_at_homes)
		run->map.n_homes = 0;
	if (r < 0 || !change_is_of_homes(change))
		return r;
	run->map.n_common = 1;
	run->at_homes.drops_all = change->drops_at_homes;
	if (change->drops_at_homes && !shard_map_init(&run->map, 1, &change->forget_home, 1))
		return cell_refuse(run->call, CELL_INVALID_ARGUMENT,
				   "the name of the region is too long");
	return 0;
}

/* ---- checking ---- */

/* The counts of rows in a refusal are those of one shard. */
static void refusals_qualify(struct migration_run *run, uint32_t shard)
{
	char where[SHARD_NAME_SIZE];

	if (shard_home(&run->map, shard))
		(void)shard_name(&run->map, shard, where);
	else
		(void)snprintf(where, sizeof where, "shard %u of %u", shard,
			       run->map.n_common);
	for (size_t i = 0; i < run->altered.n_reports; i++) {
		const struct replica_report *report = &run->altered.reports[i];
		struct replica_refusal *refusals = (struct replica_refusal *)report->refusals;

		for (size_t k = 0; k < report->n_refusals; k++) {
			const char *text =
				cell_arena_printf(cell_arena(run->call), "%s (in %s)",
						  refusals[k].text, where);

			if (text)
				refusals[k].text = text;
		}
	}
}

/* A home has reported on its own declarations. The caller expects a report on each. */
static int reports_widen(struct migration_run *run)
{
	const size_t n = run->step.change->alter->n_declared;
	struct replica_report *reports =
		cell_arena_calloc(cell_arena(run->call), n, sizeof *reports);

	if (!reports)
		return no_memory(cell_error_slot(run->call), "a migration");
	for (size_t i = 0; i < MIN(run->altered.n_reports, run->home_alter.n_declared); i++)
		reports[run->origins[i]] = run->altered.reports[i];
	run->altered.reports = reports;
	run->altered.n_reports = n;
	return 0;
}

/* Whether the first N shards allow the change. A refusal is an error, and in run->altered. */
static int check(struct migration_run *run, uint32_t n)
{
	const struct shard_change *change = run->step.change;
	struct macro_provision_request alter, home_alter = run->home_alter;
	struct request request = request_of(OP_ALTER, &alter, NULL);
	const struct replica_altered *altered = NULL;
	const void *replies[SHARDS_ALL_MAX];
	uint32_t shard = 0;
	bool is_alike = true;
	int r;

	run->altered = (struct replica_altered){ 0 };
	if (!change->alter)
		return step_each(run, SHARD_STEP_KIND_CHECK, 0, n);
	alter = *change->alter;
	alter.only_check = home_alter.only_check = true;
	request.peer =
		(struct catalog_peer){ .cell = change->cell, .is_owner = change->is_owner };
	r = each_ask(run, 0, n, request, &home_alter, replies);
	if (r < 0)
		return r;
	altered = replies[0];
	for (uint32_t i = 1; i < n; i++) {
		const struct replica_altered *other = replies[i];

		if (altered->status && shard_home(&run->map, i))
			break;
		is_alike &= strcmp(other->text, altered->text) == 0;
		if (!altered->status && other->status) {
			altered = other;
			shard = i;
		}
	}
	run->altered = *altered;
	if (!is_alike)
		refusals_qualify(run, shard);
	if (shard_home(&run->map, shard) && reports_widen(run) < 0)
		return -ENOMEM;
	if (altered->status)
		return cell_refuse(run->call, altered->status, "%s", altered->text);
	return 0;
}

static int place(struct migration_run *run, uint32_t shard, const struct shard_plan *plan)
{
	char name[SHARD_NAME_SIZE];
	const struct logs_name in = { .name = shard_name(&run->map, shard, name),
				      .copies = REPLICA_SHARD_COPIES,
				      .n_regions = plan->n_regions,
				      .regions = plan->regions };
	struct request request = request_of(OP_SHARD_PLACE, &in, &(struct logs_done){ 0 });

	return shards_ask(run->shards, run->call, &run->map, shard, &request);
}

/* Wait until the transactions that were prepared before the hold are decided. */
static int drain(struct migration_run *run, uint32_t n, uint64_t until_ms)
{
	for (;;) {
		int r = step_each(run, SHARD_STEP_KIND_DRAIN, 0, n);

		if (r != CELL_ABORTED || clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return r;
		r = cell_sleep_ms(run->call, DRAIN_PAUSE_MS);
		if (r < 0)
			return r;
	}
}

static int hold_and_check(struct migration_run *run, uint32_t n)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + DRAIN_MS;
	struct shard_plan plan;
	int r = step_each(run, SHARD_STEP_KIND_HOLD, 1, n);

	if (r < 0)
		return r;
	r = drain(run, n, until_ms);
	if (r)
		return r;
	r = check(run, n);
	if (r)
		return r;
	r = first_ask(run, OP_SHARD_PLAN, run->step.change, &plan);
	if (r || !plan.has_other_regions)
		return r;
	for (uint32_t i = 0; r == 0 && i < run->map.n_common; i++)
		r = place(run, i, &plan);
	return r;
}

/* ---- driving ---- */

/* A home whose logs were dropped must not keep the migration pending, or nobody could forget
 * it. */
static int end_others(struct migration_run *run, uint32_t n)
{
	const struct shard_state none = { 0 };
	int r = step_each(run, SHARD_STEP_KIND_END, 1, n);

	if (r == 0 || !run->map.n_homes)
		return r;
	r = step_each(run, SHARD_STEP_KIND_END, 1, run->map.n_common);
	for (uint32_t i = run->map.n_common; r == 0 && i < n; i++) {
		struct shard_state state = { 0 };
		const struct request request = request_of(OP_SHARD_STATE, &none, &state);

		r = shards_ask(run->shards, run->call, &run->map, i, &request);
		if (r == CELL_FAILED_PRECONDITION)
			r = 0;
		else if (r == 0 && state.id)
			r = step_each(run, SHARD_STEP_KIND_END, i, i + 1);
	}
	return r;
}

/* Take the pending migration to its end. *ret_verdict says why it was not made, or has 0. */
static int drive(struct migration_run *run, struct cell_error *ret_verdict)
{
	uint32_t n;
	int r = 0;

	run->step = (struct shard_step){ .id = run->state.id };
	if (run->state.change)
		r = change_take(run, run->state.change);
	if (r < 0)
		return r;
	n = shard_map_size(&run->map);
	cell_log(CELL_LOG_INFO, "shard", "migrating", "id=%" PRIu64 " shards=%u",
		 run->state.id, n);
	(void)cell_fail(ret_verdict, CELL_UNAVAILABLE,
			"another node took the migration of the shards over: try again");
	if (run->state.is_pending && run->state.phase == SHARD_PHASE_CHECKING) {
		if (change_adds_home(run->step.change))
			r = homes_seed(run->shards, run->call, run->step.change->add_home,
				       run->step.id);
		else
			r = hold_and_check(run, n);
		if (r < 0)
			*ret_verdict = *cell_error(run->call);
		run->step.phase = r < 0 ? SHARD_PHASE_UNDOING : SHARD_PHASE_APPLYING;
		r = step_first(run, SHARD_STEP_KIND_DECIDE);
	}
	if (r < 0 || run->state.id != run->step.id)
		return r;
	run->step.phase = run->state.phase;
	if (run->step.phase == SHARD_PHASE_APPLYING)
		ret_verdict->code = 0;
	if (!run->state.is_pending)
		return 0;
	r = end_others(run, n);
	if (r < 0)
		return r;
	return step_first(run, SHARD_STEP_KIND_END);
}

/* Ids rise also over a restore of shard 0, and differ between nodes that begin at once. */
static uint64_t id_after(uint64_t last)
{
	uint64_t now_ms = clock_ms(CLOCK_REALTIME), next = (last >> 16) + 1;

	return (next > now_ms ? next : now_ms) << 16 | (clock_ns(CLOCK_MONOTONIC) & 0xffff);
}

/* Finish the migrations of others, then make this one. */
static int begin_and_drive(struct migration_run *run, const struct shard_change *change)
{
	struct cell_error verdict = { 0 };
	bool is_mine = false;
	int r = 0;

	while (r == 0 && !is_mine) {
		run->step = (struct shard_step){ .id = id_after(run->state.id),
						 .previous = run->state.id,
						 .change = change };
		r = step_first(run, SHARD_STEP_KIND_BEGIN);
		is_mine = r == 0 && run->state.id == run->step.id;
		if (r == 0 && (is_mine || run->state.is_pending))
			r = drive(run, &verdict);
	}
	if (is_mine && verdict.code && (r == 0 || run->step.phase == SHARD_PHASE_UNDOING))
		return cell_refuse(run->call, verdict.code, "%s", verdict.text);
	if (r < 0) {
		run->altered.status = 0;
		return cell_wrap(cell_error_slot(run->call), r,
				 "a migration of the shards will end by itself later");
	}
	/* Another node has made it, after this one's check gave up. */
	if (run->altered.status)
		return check(run, 1);
	return 0;
}

/* A first request creates a shard's log. So many elections at once are slower than one. */
int migrate_create(struct shards *shards, struct cell_call *call, const struct shard_map *map,
		   struct shard_span span)
{
	const struct shard_state none = { 0 };
	struct request request = request_of(OP_SHARD_STATE, &none, NULL);
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + CREATE_MS;

	for (;;) {
		int r = fan_ask(shards, call, map, span, &request, NULL);

		if (r != CELL_UNAVAILABLE || clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return r;
		r = cell_sleep_ms(call, CREATE_PAUSE_MS);
		if (r < 0)
			return r;
	}
}

/* A migration that began without one of its homes would be pending until that is back. */
static int shards_prepare(struct migration_run *run)
{
	const struct shard_map common = { .n_common = run->state.count ?: SHARDS_DEFAULT };
	const struct shard_state none = { 0 };

	if (!run->state.id)
		return migrate_create(run->shards, run->call, &common,
				      shard_span_of_all(&common));
	return each_ask(run, run->map.n_common, shard_map_size(&run->map),
			request_of(OP_SHARD_STATE, &none, NULL), &none, NULL);
}

static int migrate(struct migration_run *run, const struct shard_change *change)
{
	bool only_check = change->alter && change->alter->only_check;
	struct shard_plan plan;
	int r = first_ask(run, OP_SHARD_PLAN, change, &plan);

	if (r == 0)
		r = first_ask(run, OP_SHARD_STATE, &(struct shard_state){ 0 }, &run->state);
	if (r == 0)
		r = change_take(run, change);
	if (r == 0 && plan.has_new_home && strcmp(change->cell, MARK_MOVER) != 0)
		r = homes_check_moved(run->shards, run->call);
	if (r == 0 && plan.has_new_home)
		r = homes_check_releases(run->shards, run->call);
	if (r < 0)
		return r;
	/* Shard 0 finds most mistakes and missing rights, before any write is held. */
	r = check(run, 1);
	if (!plan.is_needed)
		return r;
	if (only_check || (r < 0 && r != CELL_ABORTED)) {
		if (run->state.id)
			return check(run, shard_map_size(&run->map));
		return r;
	}
	r = shards_prepare(run);
	if (r)
		return r;
	r = task_lock_take(&run->shards->migrating, run->call);
	if (r)
		return r;
	r = begin_and_drive(run, change);
	task_lock_release(&run->shards->migrating);
	return r;
}

int migrate_alter(struct shards *shards, struct cell_call *call,
		  const struct request *request)
{
	struct migration_run run = { .shards = shards, .call = call };
	int r = migrate(&run, &(struct shard_change){ .alter = request->in,
						      .cell = request->peer.cell,
						      .is_owner = request->peer.is_owner });

	if (r < 0 && r != run.altered.status)
		return r;
	*(struct replica_altered *)request->out = run.altered;
	return 0;
}

int migrate_drop(struct shards *shards, struct cell_call *call, const struct request *request)
{
	const struct celldb_drop_request *in = request->in;
	struct migration_run run = { .shards = shards, .call = call };
	struct celldb_table_description table = { 0 };
	const struct celldb_table_name name = { .store = in->store, .name = in->name };
	struct request describe = request_of(OP_DESCRIBE, &name, &table);
	int r = merge_tables(shards, call, &describe);

	if (r == 0 && in->empty && table.info->rows)
		r = cell_refuse(call, CELL_FAILED_PRECONDITION,
				"table '%s' has %" PRIu64 " row%s", in->name,
				table.info->rows, table.info->rows == 1 ? "" : "s");
	if (r == 0)
		r = migrate(&run,
			    &(struct shard_change){
				    .drop = in,
				    .drops_at_homes = table_home_column(table.table) != 0 });
	if (r == 0)
		((struct celldb_dropped *)request->out)->rows = table.info->rows;
	return r;
}

int migrate_homes(struct shards *shards, struct cell_call *call,
		  const struct shard_change *change)
{
	return migrate(&(struct migration_run){ .shards = shards, .call = call }, change);
}

static int finish(struct migration_run *run, uint32_t shard)
{
	struct shard_state own = { 0 };
	struct request request = request_of(OP_SHARD_STATE, &(struct shard_state){ 0 }, &own);
	struct cell_error verdict;
	int r = shards_ask(run->shards, run->call, &run->map, shard, &request);

	if (r == 0 && own.is_pending)
		r = first_ask(run, OP_SHARD_STATE, request.in, &run->state);
	if (r < 0 || !own.is_pending)
		return r;
	if (run->state.is_pending && run->state.id == own.id) {
		if (shard != 0)
			return 0;
		return drive(run, &verdict);
	}
	/* Shard 0 does not know it: the two were restored from different moments. */
	run->step = (struct shard_step){ .id = own.id,
					 .phase = SHARD_PHASE_UNDOING,
					 .change = &(struct shard_change){ 0 } };
	return step_each(run, SHARD_STEP_KIND_END, shard, shard + 1);
}

int migrate_finish(struct shards *shards, struct cell_call *call)
{
	struct shard_map map;
	int r = task_lock_take(&shards->migrating, call);

	if (r < 0)
		return r;
	r = shards_map(shards, call, &map);
	for (uint32_t i = 0; r == 0 && i < shard_map_size(&map); i++) {
		struct migration_run run = { .shards = shards, .call = call, .map = map };
		struct replica *replica;

		r = shards_replica(shards, call, &map, i, &replica);
		if (r == 0 && replica_writes_here(replica))
			r = finish(&run, i);
	}
	task_lock_release(&shards->migrating);
	return r;
}
