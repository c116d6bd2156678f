#include "rollout.h"

#include "steps.h"
#include "tally.h"

#include <inttypes.h>
#include <stdio.h>

#define PROGRESS(watch, ...)                                                                 \
	((void)snprintf((watch)->progress, sizeof(watch)->progress, __VA_ARGS__))

/* The owner may have stopped the cell to move its rows. The old version must write no more. */
static bool is_stopped(const struct record *record, const struct deploy_revision *old)
{
	uint32_t placed = 0;

	if (record->wanted.scaling)
		return false;
	for (size_t i = 0; i < old->n_shares; i++)
		placed += old->shares[i].count;
	return !record->wanted.count || !placed;
}

/* The current step. The count may have changed since the rollout began, and the list with it.
 */
static struct step step_now(struct record *record, uint32_t *ret_n_steps)
{
	const struct deploy_rollout *rollout = &record->rollout;
	const struct deploy_revision *old = record_revision(record, rollout->from);
	const struct deploy_revision *new = record_revision(record, rollout->to);
	uint32_t count = record->wanted.count ? record->wanted.count : 1;
	struct step steps[DEPLOYMENT_STEPS_MAX], step;
	size_t n;

	*ret_n_steps = 1;
	if (!old)
		return (struct step){ .new = count, .weight_before = 100, .weight = 100 };
	n = steps_make(steps, rollout->pace, count,
		       new->policy->node_max == 1 || old->policy->node_max == 1);
	*ret_n_steps = (uint32_t)n;
	step = steps[rollout->step < n ? rollout->step : n - 1];
	if (step.old && is_stopped(record, old)) {
		step.old = 0;
		step.weight_before = step.weight = 100;
	}
	return step;
}

static bool is_under_way(const struct record *record)
{
	return record->wanted.rollout && record->rollout.phase <= DEPLOY_PHASE_WATCHING;
}

void rollout_aim(struct record *record, uint32_t wanted[static DEPLOYMENT_REVISIONS_MAX])
{
	struct step step = { .old = record->wanted.count };
	uint32_t weight = 0, n_steps;

	if (is_under_way(record)) {
		step = step_now(record, &n_steps);
		weight = record->rollout.phase == DEPLOY_PHASE_WATCHING ? step.weight
									: step.weight_before;
	}
	for (size_t r = 0; r < record->wanted.n_revisions; r++) {
		struct deploy_revision *revision = &record->revisions[r];
		bool is_old = revision->number == record->wanted.stable;
		bool is_new = is_under_way(record) && revision->number == record->rollout.to;

		wanted[r] = is_old ? step.old : is_new ? step.new : 0;
		revision->weight = is_old ? 100 - weight : is_new ? weight : 0;
	}
}

void rollout_abort(struct record *record, const char *reason)
{
	record_conclude(record, record->rollout.to, DEPLOY_OUTCOME_ROLLED_BACK, reason);
	record->rollout.phase = DEPLOY_PHASE_ROLLING_BACK;
	record->rollout.paused = false;
	if (!record->wanted.stable)
		record_end(record);
}

void rollout_pass(struct record *record)
{
	struct deploy_rollout *rollout = &record->rollout;
	uint32_t n_steps;

	(void)step_now(record, &n_steps);
	rollout->phase = DEPLOY_PHASE_STARTING;
	if (++rollout->step < n_steps)
		return;
	rollout->step = n_steps - 1;
	rollout->phase = DEPLOY_PHASE_FINISHING;
	record->wanted.stable = rollout->to;
	record_conclude(record, rollout->to, DEPLOY_OUTCOME_DONE, "");
	if (rollout->sets_scaling)
		record_set_scaling(record,
				   record_revision(record, rollout->to)->policy->scaling);
}

/* ---- one turn ---- */

struct turn {
	struct record *record;
	struct rollout_watch *watch;
	struct tally new;
	uint64_t now_ms;
	struct cell_arena *arena;
};

static bool fail(struct turn *turn, const char *what, struct remark remark)
{
	const char *reason =
		remark.node ? cell_arena_printf(turn->arena, "%s on %s: %s", what,
						remark.node, remark_text(remark, turn->arena))
			    : cell_arena_strdup(turn->arena, what);

	rollout_abort(turn->record, reason ? reason : "no memory for the reason");
	return true;
}

static bool has_stalled(const struct turn *turn)
{
	return turn->now_ms - turn->watch->moved_ms >= ROLLOUT_STALL_MS;
}

/* Whether the new version has fewer places than the old one could fill. */
static bool lacks_room(struct turn *turn, const uint32_t *room)
{
	struct record *record = turn->record;
	const struct deploy_revision *old = record_revision(record, record->rollout.from);
	uint32_t needed = old ? room[old - record->revisions] : 0;

	if (needed > record->wanted.count)
		needed = record->wanted.count;
	return room[record_revision(record, record->rollout.to) - record->revisions] <
	       (needed ? needed : 1);
}

/* If fewer fit than the step has, those are enough. */
static bool are_ready(const struct turn *turn, const struct step *step)
{
	const struct tally *new = &turn->new;

	return new->placed > 0 && new->ready == new->placed &&
	       (new->placed >= step->new || !new->is_unheard || has_stalled(turn));
}

/* Failed calls stop no undo, and no version that is as bad as the old. Its owner must hear.
 */
static void note_faults(struct turn *turn, bool is_undo)
{
	const struct load *load = &turn->watch->gate.new;
	const char *text;

	if (!load->faults || (!is_undo && 2 * load->faults <= load->calls))
		return;
	text = cell_arena_printf(turn->arena, "it failed %" PRIu64 " of %" PRIu64 " calls",
				 load->faults, load->calls);
	if (text)
		turn->record->history[0].reason = text;
}

/* Clients may all stick to old instances. Then the gate has seen nothing of the new ones. */
static void note_no_calls(struct turn *turn)
{
	const struct gate *gate = &turn->watch->gate;

	if (!gate->new.calls && gate->old.calls >= GATE_CALLS_MIN)
		turn->record->history[0].reason =
			"all calls of the last step went to the old version, so the gate "
			"could not judge it";
}

static bool watch_step(struct turn *turn, const struct step *step)
{
	struct rollout_watch *watch = turn->watch;
	enum gate_verdict verdict =
		gate_judge(&watch->gate, step->rule, turn->now_ms, watch->progress);

	watch->lacks_calls = verdict == GATE_LACKS_CALLS;
	if (verdict == GATE_FAILS)
		return fail(turn, watch->progress, (struct remark){ 0 });
	if (verdict != GATE_PASSES || turn->record->rollout.paused)
		return false;
	rollout_pass(turn->record);
	if (is_under_way(turn->record))
		return true;
	note_faults(turn, step->rule.is_undo);
	if (!step->rule.is_undo)
		note_no_calls(turn);
	return true;
}

/* In place, the new instance waits for the end of the old one. Its drain-timeout bounds that.
 */
static bool awaits_drain(struct record *record, const struct mesh *mesh)
{
	const struct deploy_revision *old = record_revision(record, record->rollout.from);

	for (size_t r = 0; old && r < record->wanted.n_revisions; r++) {
		const struct tally tally = tally_take(record, &record->revisions[r], mesh);

		if (record->revisions[r].number != record->rollout.to &&
		    tally.instances > tally.placed)
			return true;
	}
	return false;
}

static bool go_on(struct turn *turn, const uint32_t *room)
{
	struct deploy_rollout *rollout = &turn->record->rollout;
	struct step step = step_now(turn->record, &turn->watch->n_steps);

	if (turn->new.failures)
		return fail(turn, "it failed", turn->new.reason);
	if (lacks_room(turn, room) && (!turn->new.is_unheard || has_stalled(turn)))
		return fail(turn,
			    turn->new.refusal.node ? "it cannot run"
						   : "no node has room for it",
			    turn->new.refusal);
	if (turn->new.is_busy)
		turn->watch->moved_ms = turn->now_ms;
	if (!are_ready(turn, &step)) {
		PROGRESS(turn->watch, "%u of %u new instances are ready", turn->new.ready,
			 step.new);
		return has_stalled(turn) && fail(turn, "it is not ready", turn->new.reason);
	}
	turn->watch->moved_ms = turn->now_ms;
	if (rollout->phase == DEPLOY_PHASE_WATCHING)
		return watch_step(turn, &step);
	if (rollout->paused)
		return false;
	if (rollout->from)
		rollout->phase = DEPLOY_PHASE_WATCHING;
	else
		rollout_pass(turn->record);
	return true;
}

/* The rollout is over when only the stable revision is left. */
static void await_end(struct turn *turn, const struct mesh *mesh)
{
	struct record *record = turn->record;
	uint32_t left = 0;

	for (size_t r = 0; r < record->wanted.n_revisions; r++) {
		struct tally tally = tally_take(record, &record->revisions[r], mesh);

		if (record->revisions[r].number != record->wanted.stable)
			left += tally.instances > tally.placed ? tally.instances
							       : tally.placed;
	}
	PROGRESS(turn->watch, "%u instances of the %s version are retiring", left,
		 record->rollout.phase == DEPLOY_PHASE_FINISHING ? "old" : "new");
	if (left == 0)
		record->wanted.rollout = NULL;
}

/* Loads that were measured before the weights changed do not count for the step. */
static void watch_follow(struct rollout_watch *watch, const struct record *record,
			 const struct mesh *mesh, uint64_t now_ms)
{
	const struct deploy_rollout *rollout = &record->rollout;
	struct load old = { 0 }, new = { 0 };

	if (watch->seen.to != rollout->to)
		*watch = (struct rollout_watch){ 0 };
	if (rollout->from) {
		tally_load(record, rollout->from, mesh, &old);
		tally_load(record, rollout->to, mesh, &new);
		load_extend(&watch->gate.old, &old);
		load_extend(&watch->gate.new, &new);
	}
	if (watch->seen.to != rollout->to || watch->seen.step != rollout->step ||
	    watch->seen.phase != rollout->phase) {
		gate_open(&watch->gate, now_ms);
		watch->moved_ms = now_ms;
	}
	watch->seen = (struct deploy_rollout){ .to = rollout->to,
					       .step = rollout->step,
					       .phase = rollout->phase };
	watch->lacks_calls = false;
}

bool rollout_step(struct record *record, struct rollout_watch *watch, const struct mesh *mesh,
		  const uint32_t *room, uint64_t now_ms, struct cell_arena *arena)
{
	struct turn turn = { record, watch, .now_ms = now_ms, .arena = arena };

	watch_follow(watch, record, mesh, now_ms);
	if (!is_under_way(record)) {
		await_end(&turn, mesh);
		return false;
	}
	turn.new = tally_take(record, record_revision(record, record->rollout.to), mesh);
	if (turn.new.instances < turn.new.placed && awaits_drain(record, mesh))
		turn.new.is_busy = true;
	return go_on(&turn, room);
}
