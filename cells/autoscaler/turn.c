#include "turn.h"

#include "audit.h"
#include "locate.h"
#include "store.h"
#include "survey.h"
#include "tally.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <inttypes.h>
#include <string.h>

/* Turns are at least so far apart, however many events come. */
#define GAP_MS 10
/* While it waits for something that sends no event, it looks again after growing pauses. */
#define LOOK_MIN_MS 25
#define LOOK_MAX_MS 5000
/* A node that is silent may be found dead at any moment. */
#define SILENT_MS 250
#define EAGER_MS  10000
#define NEVER     UINT64_MAX

/* What a turn has learned about the next one. */
struct outlook {
	bool has_changed; /* the nodes must hear of it at once */
	bool is_waiting;
	uint64_t due_ms; /* from now */
};

static void due_within(struct outlook *outlook, uint64_t ms)
{
	if (ms && ms < outlook->due_ms)
		outlook->due_ms = ms;
}

/* ---- importing ---- */

static bool runs_on(const struct deploy_deployment *wanted, const char *node)
{
	for (size_t r = 0; r < wanted->n_revisions; r++)
		if (deployment_find_share(&wanted->revisions[r], node))
			return true;
	return false;
}

/* Whether a node that runs WANTED has nothing newer. */
static bool is_confirmed(const struct deploy_deployment *wanted, const struct mesh *mesh)
{
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		const struct deploy_cell_report *report = node_cell(node, wanted->cell);

		if (report && report->generation <= wanted->generation &&
		    runs_on(wanted, node->name))
			return true;
	}
	return false;
}

/* Whether some node has just this generation of WANTED. */
static bool is_current(const struct deploy_deployment *wanted, const struct mesh *mesh)
{
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		const struct deploy_cell_report *report = node_cell(node, wanted->cell);

		if (report && report->generation == wanted->generation)
			return true;
	}
	return false;
}

/*
 * Whether COPY only looks newer than WANTED. A node that is restored from a backup runs alone
 * at first, and each change there gives its old copy a new generation.
 */
static bool is_outdated(const struct deploy_deployment *copy,
			const struct deploy_deployment *wanted, const struct mesh *mesh,
			struct cell_arena *arena)
{
	struct deploy_grant its, ours;
	struct cell_error err;

	if (deployment_grant(copy->release, arena, &its, &err) ||
	    deployment_grant(wanted->release, arena, &ours, &err))
		return false;
	if (its.serial != ours.serial)
		return its.serial < ours.serial;
	return is_current(wanted, mesh);
}

/*
 * A node has a newer copy than the store: it was a lone node, or the cluster was reset or
 * restored. A node that has no part in the deployment cannot overrule those that have.
 */
static int import(struct autoscaler *autoscaler, struct cell_call *call,
		  const struct node *node, struct cell_bytes bytes)
{
	const struct mesh *mesh = &autoscaler->survey.mesh;
	struct deploy_deployment copy, kept;
	const struct deploy_cell_report *report;
	const struct deployment *known;
	bool is_overruled = false;

	if (deployment_decode(cell_arena(call), bytes, &copy, cell_error_slot(call)))
		return 0;
	report = node_cell(node, copy.cell);
	if (!report || report->generation != copy.generation ||
	    !survey_is_ahead(&autoscaler->store, report))
		return 0;
	known = store_find(&autoscaler->store, copy.cell);
	if (known && !runs_on(&known->wanted, node->name))
		is_overruled = is_confirmed(&known->wanted, mesh);
	if (known && !is_overruled)
		is_overruled = is_outdated(&copy, &known->wanted, mesh, cell_arena(call));
	if (is_overruled) {
		kept = known->wanted;
		kept.generation = copy.generation;
		return store_put(&autoscaler->store, call, &kept);
	}
	cell_log(CELL_LOG_INFO, "store", "imported", "deployment=%s from=%s", copy.cell,
		 node->name);
	return store_put(&autoscaler->store, call, &copy);
}

static int import_all(struct autoscaler *autoscaler, struct cell_call *call)
{
	const struct mesh *mesh = &autoscaler->survey.mesh;
	int err = 0;

	autoscaler->is_importing = false;
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		const struct deploy_report *report = node->report;

		for (size_t i = 0; !err && report && i < report->n_deployments; i++)
			err = import(autoscaler, call, node, report->deployments[i]);
		/* The next survey asks for those. */
		for (size_t i = 0; report && !report->n_deployments && i < report->n_cells;
		     i++)
			autoscaler->is_importing |=
				survey_is_ahead(&autoscaler->store, &report->cells[i]);
	}
	return err;
}

/* ---- deciding ---- */

static void log_changes(const struct deploy_deployment *was, const struct record *record,
			const struct tracker *tracker)
{
	static const char *const outcomes[] = { "running", "done", "rolled_back",
						"replaced" };
	const struct deploy_deployment *is = &record->wanted;
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	if (is->count != was->count && is->scaling)
		cell_log(CELL_LOG_INFO, "scale", "scaled",
			 "deployment=%s from=%u to=%u reason=\"%s\"", is->cell, was->count,
			 is->count,
			 cell_log_quote(quoted, sizeof quoted, tracker->decision.reason));
	if (is->history[0].outcome != was->history[0].outcome)
		cell_log(is->history[0].outcome == DEPLOY_OUTCOME_DONE ? CELL_LOG_INFO
								       : CELL_LOG_WARN,
			 "rollout", outcomes[is->history[0].outcome],
			 "deployment=%s revision=%" PRIu64 " reason=\"%s\"", is->cell,
			 is->history[0].revision->number,
			 cell_log_quote(quoted, sizeof quoted, is->history[0].reason));
	if (is->trouble[0] && !was->trouble[0])
		cell_log(CELL_LOG_WARN, "place", "short", "deployment=%s reason=\"%s\"",
			 is->cell, cell_log_quote(quoted, sizeof quoted, is->trouble));
}

static bool is_rolled_back(const struct deploy_deployment *wanted)
{
	return wanted->history[0].outcome == DEPLOY_OUTCOME_ROLLED_BACK;
}

static int decide_one(struct autoscaler *autoscaler, struct cell_call *call,
		      struct deployment *deployment, struct outlook *outlook)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct mesh *mesh = &autoscaler->survey.mesh;
	uint64_t generation = deployment->wanted.generation;
	const bool was_rolled_back = is_rolled_back(&deployment->wanted);
	struct record record;
	int err;

	locate(call, deployment, mesh);
	record_open(&record, &deployment->wanted);
	if (decide(&record, &deployment->tracker, mesh, clock_ms(CLOCK_MONOTONIC),
		   cell_arena(call)))
		return no_memory(cell_error_slot(call), "placing %s", record.wanted.cell);
	log_changes(&deployment->wanted, &record, &deployment->tracker);
	err = store_put(&autoscaler->store, call, &record.wanted);
	if (!err && !was_rolled_back && is_rolled_back(&deployment->wanted))
		audit_rollback(call, &deployment->wanted);
	cell_rewind(call, mark);
	outlook->has_changed |= deployment->wanted.generation != generation;
	for (const struct node *node = mesh->nodes; node < mesh->nodes + mesh->n; node++) {
		const struct deploy_cell_report *report =
			node_cell(node, deployment->wanted.cell);

		outlook->is_waiting |=
			(node->report && survey_is_behind(node, deployment)) ||
			(report && survey_is_ahead(&autoscaler->store, report));
		if (node->state == NODE_SILENT && !deployment->wanted.ended)
			due_within(outlook, SILENT_MS);
	}
	if (err || deployment->wanted.ended)
		return err;
	record_open(&record, &deployment->wanted);
	outlook->is_waiting |= record.wanted.rollout || record.wanted.trouble[0] ||
			       !tally_is_settled(&record, mesh) ||
			       deployment->tracker.ready < record.wanted.count;
	due_within(outlook, decide_measure_ms(&record.wanted));
	if (decide_watches_goals(&record.wanted, &deployment->tracker, mesh))
		due_within(outlook, MOVE_LOOK_MS);
	return 0;
}

static void count_instances(const struct store *store, struct mesh *mesh)
{
	for (size_t i = 0; i < store->n; i++) {
		const struct deploy_deployment *wanted = &store->all[i]->wanted;

		for (size_t r = 0; r < wanted->n_revisions; r++)
			for (size_t s = 0; s < wanted->revisions[r].n_shares; s++) {
				const struct deploy_share *share =
					&wanted->revisions[r].shares[s];
				struct node *node = mesh_find(mesh, share->node);

				if (node)
					node->instances += share->count;
			}
	}
}

static int act(struct autoscaler *autoscaler, struct cell_call *call, struct outlook *outlook)
{
	struct mesh *mesh = &autoscaler->survey.mesh;
	const struct node *own = mesh_find(mesh, autoscaler->node);
	struct store *store = &autoscaler->store;
	int err;

	if (!own || !own->report)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the nucleus of %s gives the autoscaler no report",
				   autoscaler->node);
	err = store_open(store, call,
			 own->report->has_cluster ? STORE_CONSENSUS
			 : mesh->n == 1           ? STORE_NODE
						  : STORE_NONE);
	if (!err && store->kind == STORE_NONE)
		return deployment_needs_cluster(cell_error_slot(call));
	err = err ? err : import_all(autoscaler, call);
	/* A change to an outdated record would make it look newer than the nodes' copies. */
	outlook->is_waiting |= autoscaler->is_importing;
	if (autoscaler->is_importing)
		return err;
	count_instances(store, mesh);
	for (size_t i = 0; !err && i < store->n; i++)
		err = decide_one(autoscaler, call, store->all[i], outlook);
	return err;
}

static int turn(struct autoscaler *autoscaler, struct cell_call *call,
		struct outlook *outlook)
{
	struct survey survey = { 0 };
	int err = survey_take(autoscaler, call, &survey);

	err = err ? err : task_lock_take(&autoscaler->lock, call);
	if (err) {
		cell_arena_deinit(&survey.arena);
		return err;
	}
	cell_arena_deinit(&autoscaler->survey.arena);
	autoscaler->survey = survey;
	err = act(autoscaler, call, outlook);
	task_lock_release(&autoscaler->lock);
	return err;
}

/* ---- the loop ---- */

static void note_failure(struct autoscaler *autoscaler, struct cell_call *call, int err)
{
	char quoted[CELL_ERROR_TEXT_MAX * 2];

	if (err && err != autoscaler->failure.code && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "turn", "turn_failed", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	autoscaler->failure = *cell_error(call);
	autoscaler->failure.code = err;
}

static void loop_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct autoscaler *autoscaler = userdata;
	uint64_t look_ms = 0;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct outlook outlook = { .due_ms = NEVER };
		int err;

		autoscaler->turns_begun++;
		autoscaler->wake.has_happened = false;
		err = turn(autoscaler, call, &outlook);
		note_failure(autoscaler, call, err);
		autoscaler->turns_ended++;
		condition_wake(&autoscaler->turned);

		look_ms = outlook.has_changed
				  ? 0
				  : backoff_next(look_ms, LOOK_MIN_MS, LOOK_MAX_MS);
		if (outlook.is_waiting || (err && autoscaler->store.kind != STORE_NONE))
			due_within(&outlook, look_ms);
		if (clock_ms(CLOCK_MONOTONIC) < autoscaler->eager_until_ms)
			due_within(&outlook, SILENT_MS);
		if (!cell_sleep_ms(call, GAP_MS) && !outlook.has_changed &&
		    !cell_event_wait(outlook.due_ms == NEVER
					     ? call
					     : cell_within_ms(call, outlook.due_ms),
				     &autoscaler->wake))
			look_ms = 0;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

/* Instances of deployments come and go, and so do nodes, each with its nucleus. */
static void watch_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct autoscaler *autoscaler = userdata;

	cell_idle_begin(call);
	do {
		struct nucleus_watch_cursor changes =
			nucleus_watch(call, &(struct nucleus_query){ 0 });
		const struct nucleus_entry *entry;

		while ((entry = nucleus_watch_next(&changes))) {
			bool is_consensus = strcmp(entry->cell, "consensus") == 0;

			if (is_consensus && autoscaler->store.kind != STORE_CONSENSUS)
				autoscaler->eager_until_ms =
					clock_ms(CLOCK_MONOTONIC) + EAGER_MS;
			if (is_consensus || strcmp(entry->cell, "nucleus") == 0 ||
			    store_find(&autoscaler->store, entry->cell))
				cell_event_set(&autoscaler->wake);
		}
		(void)nucleus_watch_end(&changes);
		cell_rewind(call, mark);
	} while (!cell_sleep_ms(call, SILENT_MS));
	cell_idle_end(call);
}

int turn_start(struct autoscaler *autoscaler)
{
	int err = cell_spawn_task(autoscaler->call, loop_task, autoscaler);

	return err ? err : cell_spawn_task(autoscaler->call, watch_task, autoscaler);
}

int turn_await(struct autoscaler *autoscaler, struct cell_call *call)
{
	uint64_t turn = autoscaler->turns_begun + 1;
	int err = 0;

	while (!err && (autoscaler->turns_ended < turn ||
			(autoscaler->is_importing && !autoscaler->failure.code))) {
		if (autoscaler->turns_begun < turn || autoscaler->is_importing)
			cell_event_set(&autoscaler->wake);
		err = condition_wait(&autoscaler->turned, call);
	}
	if (err)
		return cell_refuse(call, err, "the autoscaler is still asking the nodes");
	if (autoscaler->failure.code)
		*cell_error_slot(call) = autoscaler->failure;
	return autoscaler->failure.code;
}
