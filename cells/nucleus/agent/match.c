#include "match.h"

#include "admit.h"
#include "declare.h"
#include "holding.h"
#include "instances.h"
#include "retain.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <cell/internal/spread.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>

/* Started at the same time, of one revision. */
#define SPAWNS_AT_ONCE 16
/* Pauses after starts that fail. */
#define PAUSE_MIN_MS 250
#define PAUSE_MAX_MS 30000
/* An earlier version may be lost for good. */
#define HISTORY_PAUSE_MAX_MS (3600 * 1000)
/* A start or an end takes as long as the manifest allows: an hour at most, twice. */
#define ORDER_MS      (3 * 3600 * 1000)
#define HUNG_DRAIN_MS 1000
#define NEVER         UINT64_MAX

/* ---- work that takes long runs in tasks of its own ---- */

struct job {
	struct holding *holding;
	uint64_t number; /* of a revision, an instance or a generation */
	void (*run)(struct holding *holding, struct cell_call *call, uint64_t number);
};

static void job_task(struct cell_call *call, void *userdata)
{
	struct job *job = userdata;

	cell_idle_begin(call);
	job->run(job->holding, cell_within_ms(call, ORDER_MS), job->number);
	if (!cell_call_is_cancelled(call))
		match_wake(job->holding);
	cell_idle_end(call);
	free(job);
}

static bool job_start(struct job job)
{
	struct job *copy = malloc(sizeof *copy);

	if (copy)
		*copy = job;
	if (copy && cell_spawn_task(job.holding->nucleus->call, job_task, copy) == 0)
		return true;
	free(copy);
	return false;
}

static void fetch(struct holding *holding, struct cell_call *call, uint64_t number)
{
	struct slot *slot;

	admit_fetch(holding, call, number);
	if ((slot = holding_slot(holding, number)))
		slot->is_fetching = slot->must_check = false;
}

static void hold_back(struct slot *slot, const char *reason)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	(void)snprintf(slot->reason, sizeof slot->reason, "%s", reason);
	if (now_ms < slot->retry_ms)
		return;
	if (now_ms - slot->retry_ms > PAUSE_MAX_MS)
		slot->pause_ms = 0;
	slot->pause_ms = backoff_next(slot->pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
	slot->retry_ms = now_ms + slot->pause_ms;
}

static bool was_retired(const struct holding *holding, uint64_t instance)
{
	for (size_t i = 0; i < AGENT_RETIRED_MAX; i++)
		if (holding->retired[i] == instance)
			return true;
	return false;
}

static void spawn(struct holding *holding, struct cell_call *call, uint64_t number)
{
	const struct core_spawn_revision_request request = { holding->cell, number };
	struct core_instance_info info;
	int err = core_spawn_revision(call, &request, &info);
	struct slot *slot = holding_slot(holding, number);

	if (!slot)
		return;
	slot->n_spawning -= slot->n_spawning > 0;
	/* Those that retire still take up room. Their end wakes us, but may have come
	 * already. */
	if (err == CELL_RESOURCE_EXHAUSTED) {
		(void)snprintf(slot->reason, sizeof slot->reason, "%s",
			       cell_error(call)->text);
		slot->retry_ms = clock_ms(CLOCK_MONOTONIC) + PAUSE_MIN_MS;
	} else if (err == CELL_FAILED_PRECONDITION) {
		(void)snprintf(slot->refusal, sizeof slot->refusal, "%s",
			       cell_error(call)->text);
	} else if (err) {
		hold_back(slot, cell_error(call)->text);
	}
}

/* A version that was rolled back because it hangs would never finish its calls. */
static void retire(struct holding *holding, struct cell_call *call, uint64_t instance)
{
	const struct deploy_rollout *rollout = holding->wanted.rollout;
	const struct slot *failed = rollout && rollout->phase == DEPLOY_PHASE_ROLLING_BACK
					    ? holding_slot(holding, rollout->to)
					    : NULL;
	const struct core_retire_request request = {
		.cell = holding->cell,
		.instance = instance,
		.drain_ms =
			failed && failed->stuck_ms >= DEPLOYMENT_HANG_MS ? HUNG_DRAIN_MS : 0,
	};

	holding->retired[holding->n_retired++ % AGENT_RETIRED_MAX] = instance;
	/* After a failure the next turn tries again, but not at once. */
	if (core_retire(call, &request, &(struct core_instance_info){ 0 }))
		(void)cell_sleep_ms(call, PAUSE_MIN_MS);
}

static void keep(struct holding *holding, struct cell_call *call, uint64_t unused)
{
	(void)unused;
	retain_prune(holding, call);
}

static void fetch_history(struct holding *holding, struct cell_call *call,
			  uint64_t generation)
{
	struct history_fetch *history = &holding->history;

	if (retain_fetch_history(holding, call) == 0) {
		*history = (struct history_fetch){ .generation = generation };
		return;
	}
	history->is_running = false;
	history->pause_ms =
		backoff_next(history->pause_ms, PAUSE_MIN_MS, HISTORY_PAUSE_MAX_MS);
	history->retry_ms = clock_ms(CLOCK_MONOTONIC) + history->pause_ms;
}

static void declare(struct holding *holding, struct cell_call *call, uint64_t unused)
{
	(void)unused;
	declare_run(holding, call);
	holding->declaring.is_running = false;
}

/* ---- one turn ---- */

struct turn {
	struct holding *holding;
	struct instances instances;
	uint64_t now_ms, due_ms;
};

/* Retire the youngest instances of revision NUMBER that have STATE, until SHARE are left. */
static void retire_surplus(struct turn *turn, uint64_t number, enum core_instance_state state,
			   uint32_t *n, uint32_t share)
{
	for (size_t i = turn->instances.n; i-- > 0 && *n > share;) {
		const struct core_instance_info *info = &turn->instances.all[i];

		if (instance_revision(info) == number && info->state == state)
			*n -= job_start(
				(struct job){ turn->holding, info->instance, retire });
	}
}

static bool is_due(struct turn *turn, uint64_t retry_ms)
{
	if (retry_ms > turn->now_ms && retry_ms < turn->due_ms)
		turn->due_ms = retry_ms;
	return retry_ms <= turn->now_ms;
}

/*
 * False until the node's cells have heard of the last change. So routes and schedules come
 * before their instances, and go before them.
 */
static bool match_declarations(struct turn *turn)
{
	struct holding *holding = turn->holding;
	struct declaring *declaring = &holding->declaring;
	const struct plan plan =
		plan_make(&holding->nucleus->agent, holding, holding->nucleus->node,
			  instances_have_strays(&turn->instances));
	const bool is_tried = plan_equal(&plan, &declaring->tried);

	if (declaring->is_running)
		return is_tried;
	if (!is_tried || declaring->must_repeat ||
	    (declaring->pause_ms && is_due(turn, declaring->retry_ms)))
		declaring->is_running = job_start((struct job){ holding, 0, declare });
	return is_tried;
}

/* Whether an instance that has to end before one of SLOT starts is still there. */
static bool awaits_predecessor(const struct turn *turn, const struct slot *slot)
{
	const struct deploy_deployment *wanted = &turn->holding->wanted;
	const bool is_singleton = deployment_revision(wanted, slot->number)->policy->singleton;

	for (size_t i = 0; i < turn->instances.n; i++) {
		const struct core_instance_info *info = &turn->instances.all[i];
		const struct deploy_revision *its =
			deployment_revision(wanted, instance_revision(info));

		if (!is_singleton && !(its && its->policy->singleton))
			continue;
		if (info->state == CORE_INSTANCE_STATE_DRAINING || !its ||
		    !deployment_share(its, turn->holding->nucleus->node))
			return true;
	}
	return false;
}

static void match_slot(struct turn *turn, struct slot *slot, const struct deploy_share *share)
{
	static const enum core_instance_state least_missed[] = { CORE_INSTANCE_STATE_FAILED,
								 CORE_INSTANCE_STATE_BACKOFF,
								 CORE_INSTANCE_STATE_STARTING,
								 CORE_INSTANCE_STATE_READY };
	struct holding *holding = turn->holding;
	uint32_t wanted = share ? share->count : 0, n = 0, n_failed = 0;

	for (size_t i = 0; i < turn->instances.n; i++) {
		const struct core_instance_info *info = &turn->instances.all[i];

		if (instance_revision(info) != slot->number)
			continue;
		n += info->state != CORE_INSTANCE_STATE_DRAINING;
		n_failed += info->state == CORE_INSTANCE_STATE_FAILED;
	}
	for (size_t i = 0; i < sizeof least_missed / sizeof *least_missed; i++)
		retire_surplus(turn, slot->number, least_missed[i], &n, wanted);
	/* A server keeps a copy of each bundle, so that it outlives its deployer. */
	if ((!share && !holding->nucleus->server.is_server) || holding_refusal(holding, slot))
		return;
	if ((!slot->manifest[0] || slot->must_check) && !slot->is_fetching &&
	    is_due(turn, slot->retry_ms))
		slot->is_fetching = job_start((struct job){ holding, slot->number, fetch });
	/* An instance that is being spawned may or may not be in the list. */
	if (!slot->manifest[0] || slot->n_spawning || n >= wanted + n_failed ||
	    !is_due(turn, slot->retry_ms) || awaits_predecessor(turn, slot))
		return;
	if (holding->declaring.held_back == slot->number) {
		(void)snprintf(slot->reason, sizeof slot->reason, "%s",
			       holding->declaring.trouble.text);
		slot->failures += !holding->declaring.is_waiting;
		return;
	}
	while (n + slot->n_spawning < wanted + n_failed &&
	       slot->n_spawning < SPAWNS_AT_ONCE &&
	       job_start((struct job){ holding, slot->number, spawn }))
		slot->n_spawning++;
}

static void match_history(struct turn *turn)
{
	struct holding *holding = turn->holding;
	struct history_fetch *history = &holding->history;
	const struct job job = {
		.holding = holding,
		.number = holding->wanted.generation,
		.run = fetch_history,
	};

	if (history->is_running || history->generation == job.number)
		return;
	if (retain_wants_history(holding) && is_due(turn, history->retry_ms))
		history->is_running = job_start(job);
}

/* Instances that `cell run` started before the deploy serve until its rollout is over. */
static bool is_stray(const struct turn *turn, const struct core_instance_info *info)
{
	const struct deploy_deployment *wanted = &turn->holding->wanted;
	uint64_t number = instance_revision(info);

	if (info->state == CORE_INSTANCE_STATE_DRAINING)
		return false;
	if (number)
		return !deployment_revision(wanted, number);
	return turn->holding->is_registered &&
	       (wanted->stable || wanted->revisions[0].policy->node_max == 1);
}

static void match(struct turn *turn, struct cell_call *call)
{
	struct holding *holding = turn->holding;
	unsigned n_spawning[DEPLOYMENT_REVISIONS_MAX];

	admit_tell(holding, call);
	for (size_t i = 0; i < DEPLOYMENT_REVISIONS_MAX; i++)
		n_spawning[i] = holding->slots[i].n_spawning;
	if (instances_list(call, holding->cell, &turn->instances)) {
		turn->due_ms = turn->now_ms + PAUSE_MIN_MS;
		return;
	}
	if (!match_declarations(turn))
		return;
	for (size_t i = 0; i < holding->wanted.n_revisions; i++)
		/* A spawn that ended meanwhile makes another turn, with a list that has it.
		 */
		if (holding->slots[i].n_spawning == n_spawning[i])
			match_slot(turn, &holding->slots[i],
				   deployment_find_share(&holding->wanted.revisions[i],
							 holding->nucleus->node));
	for (size_t i = 0; i < turn->instances.n; i++)
		if (is_stray(turn, &turn->instances.all[i]))
			(void)job_start((struct job){
				holding, turn->instances.all[i].instance, retire });
	if (holding->must_keep && holding->wanted.n_revisions == 1 &&
	    (holding->slots[0].manifest[0] ||
	     strcmp(holding->wanted.revisions[0].deployer, holding->nucleus->node) == 0))
		holding->must_keep = !job_start((struct job){ holding, 0, keep });
	match_history(turn);
}

static void match_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct holding *holding = userdata;
	struct task_lock *lock = &holding->nucleus->agent.lock;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call) && !task_lock_take(lock, call)) {
		struct turn turn = { holding, .now_ms = clock_ms(CLOCK_MONOTONIC),
				     .due_ms = NEVER };

		holding->changed.has_happened = false;
		match(&turn, call);
		task_lock_release(lock);
		if (turn.due_ms == NEVER && !holding->changed.has_happened)
			break;
		(void)cell_event_wait(cell_within_ms(call,
						     turn.due_ms == NEVER
							     ? PAUSE_MIN_MS
							     : turn.due_ms - turn.now_ms),
				      &holding->changed);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	holding->is_matching = false;
}

void match_wake(struct holding *holding)
{
	cell_event_set(&holding->changed);
	if (holding->is_matching)
		return;
	holding->is_matching = true;
	if (cell_spawn_task(holding->nucleus->call, match_task, holding))
		holding->is_matching = false;
}

/*
 * A crash is the version's failure. An end that was ordered, by a backup for example, is
 * none. Any other end counts only if it happens to the successor, too.
 */
static void note_end(const struct holding *holding, struct slot *slot,
		     const struct core_instance_info *info)
{
	bool has_crashed = info->state == CORE_INSTANCE_STATE_BACKOFF ||
			   info->state == CORE_INSTANCE_STATE_FAILED;

	if (info->instance > slot->last_seen)
		slot->last_seen = info->instance;
	if (info->state == CORE_INSTANCE_STATE_DRAINING && info->retired &&
	    info->instance > slot->last_drained)
		slot->last_drained = info->instance;
	if ((!has_crashed && info->state != CORE_INSTANCE_STATE_GONE) ||
	    info->instance <= slot->last_failed || was_retired(holding, info->instance))
		return;
	slot->must_check = true;
	if (!has_crashed && info->instance <= slot->last_drained)
		return;
	if (has_crashed || (slot->suspect_above && info->instance > slot->suspect_above))
		slot->failures++;
	if (has_crashed)
		slot->last_failed = info->instance;
	slot->suspect_above = slot->last_seen;
	hold_back(slot, info->reason);
}

/*
 * A kill is told until an instance of another revision has ended in time. After a backup's
 * kill any revision will do, since the same one starts again.
 */
static void note_kill(struct holding *holding, const struct slot *slot,
		      const struct core_instance_info *info)
{
	const uint64_t revision = was_retired(holding, info->instance) ? slot->number : 0;

	if (strings_have(info->labels, info->n_labels, LABEL_KILLED)) {
		holding->killed_revision = revision;
		(void)cell_fail(&holding->killed, CELL_DATA_LOSS,
				"an instance was killed or crashed while it ended, and may "
				"have lost data; raise `stop-timeout` under [cell], and "
				"deploy; `cell restart %s` clears this",
				holding->cell);
		return;
	}
	if (info->state == CORE_INSTANCE_STATE_GONE && was_retired(holding, info->instance) &&
	    holding->killed_revision != slot->number)
		holding->killed.code = 0;
	/* Some programs always end so. That gets a warning, and does not fail health. */
	if (holding->killed.code || !strings_have(info->labels, info->n_labels, LABEL_FAILED))
		return;
	holding->killed_revision = revision;
	(void)cell_fail(&holding->killed, CELL_ABORTED,
			"an instance has ended with an error, and may not have saved its data; "
			"see `cell logs %s`",
			holding->cell);
}

void match_instance(struct nucleus *nucleus, const struct core_instance_info *info)
{
	struct holding *holding;

	list_walk(holding, &nucleus->agent.holdings, struct holding, in_agent) {
		struct slot *slot;

		if (declare_depends_on(holding, info)) {
			holding->declaring.must_repeat = true;
			match_wake(holding);
		}
		if (info && strcmp(info->cell, holding->cell) != 0)
			continue;
		slot = info ? holding_slot(holding, instance_revision(info)) : NULL;
		if (slot) {
			note_end(holding, slot, info);
			note_kill(holding, slot, info);
		}
		if (slot || holding->is_registered)
			match_wake(holding);
	}
}
