#include "decide.h"

#include "place.h"
#include "tally.h"
#include "unmet.h"

#include <errno.h>

/* A period has so many measurements. */
#define SAMPLES 3
#define CRASHES_MAX  3
#define CRASH_GAP_MS 60000

uint64_t decide_measure_ms(const struct deploy_deployment *wanted)
{
	if (wanted->rollout && wanted->rollout->phase <= DEPLOY_PHASE_WATCHING)
		return ROLLOUT_TURN_MS;
	return wanted->scaling && wanted->count ? scale_period_ms(wanted->scaling) / SAMPLES
						: 0;
}

/* The ready instances that get calls. *RET_IS_BUSY: more are on their way. */
static uint32_t count_ready(const struct record *record, const struct mesh *mesh,
			    bool *ret_is_busy)
{
	uint32_t ready = 0;

	*ret_is_busy = false;
	for (size_t r = 0; r < record->wanted.n_revisions; r++) {
		struct tally tally = tally_take(record, &record->revisions[r], mesh);

		ready += record->revisions[r].weight ? tally.ready : 0;
		*ret_is_busy |= tally.ready < tally.placed;
	}
	return ready;
}

/* A count that a spread has raised falls again when no version in use needs it. */
static void count_follow_spread(struct deploy_deployment *wanted)
{
	const uint32_t stable =
		goals_of(deployment_revision(wanted, wanted->stable))->spread_count;
	uint32_t spread = goals_wanted(wanted)->spread_count;

	if (wanted->scaling) {
		wanted->base_count = 0;
		if (wanted->count < goals_least_count(wanted))
			wanted->count = goals_least_count(wanted);
	}
	if (!wanted->base_count)
		return;
	if (stable > spread && !wanted->revisions[0].policy->singleton)
		spread = stable;
	wanted->count = spread > wanted->base_count ? spread : wanted->base_count;
	if (wanted->count == wanted->base_count && !wanted->rollout)
		wanted->base_count = 0;
}

static void autoscale(struct record *record, struct tracker *tracker, const struct mesh *mesh,
		      bool is_busy, uint64_t now_ms)
{
	struct deploy_deployment *wanted = &record->wanted;
	struct scale_sample sample = { .count = wanted->count,
				       .ready = tracker->ready,
				       .period_ms = now_ms - tracker->window_ms,
				       .load = &tracker->window,
				       .is_rolling = wanted->rollout };
	uint64_t period_ms = scale_period_ms(wanted->scaling);
	struct deploy_scaling scaling = *wanted->scaling;

	scaling.min = goals_least_count(wanted);
	tally_load(record, 0, mesh, &tracker->window);
	/* A period begins when the last change has taken effect, or will not. */
	if (tracker->window_ms && !(is_busy && now_ms - tracker->scaled_ms < period_ms)) {
		if (sample.period_ms < period_ms - period_ms / SAMPLES / 2)
			return;
		tracker->decision = scale_decide(&tracker->memory, &scaling, &sample, now_ms);
		tracker->decided_ms = now_ms;
		if (tracker->decision.result != wanted->count)
			tracker->scaled_ms = now_ms;
		wanted->count = tracker->decision.result;
	}
	tracker->window = (struct load){ 0 };
	tracker->window_ms = now_ms;
}

static int aim_and_place(struct record *record, struct tracker *tracker, struct mesh *mesh,
			 uint64_t now_ms, uint32_t *ret_room, struct cell_arena *arena)
{
	uint32_t wanted[DEPLOYMENT_REVISIONS_MAX];

	rollout_aim(record, wanted);
	return place(record, mesh, &tracker->place, now_ms, wanted, ret_room, arena);
}

/* A revision that is not in use stays listed until its last instance is gone. */
static void prune(struct record *record)
{
	for (size_t r = record->wanted.n_revisions; r-- > 0;) {
		uint64_t number = record->revisions[r].number;

		if (number != record->wanted.stable && record->revisions[r].n_shares == 0 &&
		    !(record->wanted.rollout && record->rollout.to == number))
			record_remove(record, r);
	}
}

/* Whether instances have kept ending: CRASHES_MAX times, each soon after the one before. */
static bool keeps_crashing(struct tracker *tracker, const struct tally *tally,
			   uint64_t now_ms)
{
	if (now_ms - tracker->crashed_ms >= CRASH_GAP_MS)
		tracker->crashes = 0;
	if (tally->failures > tracker->failures) {
		tracker->crashes++;
		tracker->crashed_ms = now_ms;
	}
	tracker->failures = tally->failures;
	return tracker->crashes >= CRASHES_MAX;
}

static const char *trouble_text(const struct record *record, const struct tally *tally,
				bool is_crashing, struct cell_arena *arena)
{
	struct remark why =
		is_crashing || tally->ready < tally->placed ? tally->reason : tally->refusal;
	const char *cause = why.node ? cell_arena_printf(arena, "%s: %s", why.node,
							 remark_text(why, arena))
			    : tally->ready < tally->placed
				    ? "a node does not answer"
				    : "no node that answers has room for more";

	if (!cause || is_crashing)
		return cause ? cell_arena_printf(arena, "its instances keep ending: %s",
						 cause)
			     : NULL;
	return cell_arena_printf(arena, "%u of %u instances are ready: %s", tally->ready,
				 tally->placed > record->wanted.count ? tally->placed
								      : record->wanted.count,
				 cause);
}

/* The text is stored, so it changes only once in TROUBLE_AFTER_MS. */
static int note_trouble(struct record *record, struct tracker *tracker,
			const struct mesh *mesh, uint64_t now_ms, struct cell_arena *arena)
{
	struct deploy_deployment *wanted = &record->wanted;
	const struct deploy_revision *stable = record_revision(record, wanted->stable);
	struct tally tally = stable ? tally_take(record, stable, mesh) : (struct tally){ 0 };
	bool is_crashing = keeps_crashing(tracker, &tally, now_ms);
	bool is_short = tally.ready < wanted->count || tally.ready < tally.placed;

	/* After an order it gets another chance. */
	if (wanted->rollout || tracker->attempt != wanted->attempt)
		tracker->crashes = 0;
	if (wanted->rollout || tracker->attempt != wanted->attempt ||
	    (!is_short && !is_crashing)) {
		tracker->attempt = wanted->attempt;
		tracker->noted_ms = now_ms;
		tracker->is_short = false;
		wanted->trouble = "";
		return 0;
	}
	if (!tracker->is_short && !is_crashing)
		tracker->noted_ms = now_ms;
	tracker->is_short = true;
	if (is_crashing ? wanted->trouble[0] && now_ms - tracker->noted_ms < TROUBLE_AFTER_MS
			: tally.is_busy || now_ms - tracker->noted_ms < TROUBLE_AFTER_MS)
		return 0;
	tracker->noted_ms = now_ms;
	wanted->trouble = trouble_text(record, &tally, is_crashing, arena);
	return wanted->trouble ? 0 : -ENOMEM;
}

/* A missed goal is no trouble that fails an order, but `cell health` shows it. */
static int note_unmet(struct record *record, struct tracker *tracker, const struct mesh *mesh,
		      uint64_t now_ms, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	unmet_spread(record, mesh, &text);
	if (!text.len && tracker->place.locality.failure)
		strbuf_put(
			&text,
			"its placement lacks a measurement; `cell place explain %s` says which",
			record->wanted.cell);
	if (text.failed)
		return -ENOMEM;
	if (!text.len) {
		tracker->unmet_ms = 0;
		record->wanted.unmet = "";
	} else if (!tracker->unmet_ms) {
		tracker->unmet_ms = now_ms;
	} else if (now_ms - tracker->unmet_ms >= TROUBLE_AFTER_MS) {
		record->wanted.unmet = text.text;
	}
	return 0;
}

bool decide_watches_goals(const struct deploy_deployment *wanted,
			  const struct tracker *tracker, const struct mesh *mesh)
{
	if (tracker->place.locality.failure || (tracker->unmet_ms && !wanted->unmet[0]))
		return true;
	return wanted->count && mesh->n > 1 && goals_choose_nodes(goals_wanted(wanted));
}

/* A deployment that is tied to a node follows it to its new name. */
static int follow_renames(struct record *record, const struct mesh *mesh,
			  struct cell_arena *arena)
{
	int err = 0;

	for (const struct node *node = mesh->nodes; !err && node < mesh->nodes + mesh->n;
	     node++) {
		const struct deploy_cell_report *report =
			node_cell(node, record->wanted.cell);

		if (report && report->former_node[0] && !mesh_find(mesh, report->former_node))
			err = record_rename(record, report->former_node, node->name, arena);
	}
	return err;
}

/* This comes before the placing, so the record has the flag before an instance can start. */
static void note_local_data(struct deploy_deployment *wanted, const struct mesh *mesh)
{
	const struct deploy_cell_report *report =
		node_cell(mesh_find(mesh, wanted->placement->node), wanted->cell);

	if (report && (report->has_local_data || report->generation == wanted->generation))
		wanted->is_tie_new = false;
	wanted->has_local_data = deployment_may_have_data(wanted);
}

int decide(struct record *record, struct tracker *tracker, struct mesh *mesh, uint64_t now_ms,
	   struct cell_arena *arena)
{
	uint32_t room[DEPLOYMENT_REVISIONS_MAX];
	bool is_busy;
	int err;

	if (record->wanted.ended) {
		*tracker = (struct tracker){ 0 };
		return 0;
	}
	count_follow_spread(&record->wanted);
	tracker->ready = count_ready(record, mesh, &is_busy);
	if (record->wanted.scaling && record->wanted.count && record->wanted.stable) {
		autoscale(record, tracker, mesh, is_busy, now_ms);
	} else {
		tracker->window_ms = 0;
		tracker->memory.n = 0;
	}
	note_local_data(&record->wanted, mesh);
	err = follow_renames(record, mesh, arena);
	err = err ? err : aim_and_place(record, tracker, mesh, now_ms, room, arena);
	if (!err && record->wanted.rollout &&
	    rollout_step(record, &tracker->rollout, mesh, room, now_ms, arena))
		err = aim_and_place(record, tracker, mesh, now_ms, room, arena);
	if (err)
		return err;
	prune(record);
	return note_trouble(record, tracker, mesh, now_ms, arena)
		       ?: note_unmet(record, tracker, mesh, now_ms, arena);
}
