#include "declare.h"

#include "holding.h"
#include "instances.h"
#include "match.h"
#include "rules.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/engine.h>

/* For an instance's schema, and for a cell that only has to withdraw something. */
#define ASK_MS 2000
/* Pauses after a failure. */
#define PAUSE_MIN_MS 250
#define PAUSE_MAX_MS 30000

static const struct provider {
	const char *cell;
	uint64_t timeout_ms;
	bool is_optional; /* a program starts although it does not answer */
	bool is_local;    /* it is of use only to the instances of its own node */
} providers[] = {
	{ STREAM_CELL, .timeout_ms = 30000 },
	{ JOBS_CELL, .timeout_ms = 30000 },
	{ .timeout_ms = 30000, .is_local = true }, /* each cell whose facts say so */
	{ HTTP_CELL, .timeout_ms = 8000, .is_optional = true },
};

#define N_PROVIDERS (sizeof providers / sizeof *providers)

struct round {
	struct holding *holding;
	struct instances instances;
	struct plan plan;
	struct plan first; /* see first_copy() */
	struct ops_declarations versions[RELEASE_VERSIONS_MAX];
	struct ops_release release;
	struct rules_round rules;
	struct trouble trouble; /* the first */
	bool holds_back, lacks_instance;
};

static bool provider_has(const struct provider *provider, const char *cell)
{
	if (provider->is_local)
		return facts_have(facts_shipped(cell), "deploy", "releases", "local");
	return strcmp(provider->cell, cell) == 0;
}

bool declare_depends_on(const struct holding *holding, const struct core_instance_info *info)
{
	if (!holding->kept.accepted)
		return false;
	if (!info)
		return true;
	/* An instance that was still starting may have registered itself after the end. */
	if (holding->wanted.ended && instance_revision(info) &&
	    strcmp(holding->cell, info->cell) == 0)
		return true;
	if (info->state != CORE_INSTANCE_STATE_READY)
		return false;
	if (table_engine_of_cell(info->cell))
		return true;
	for (size_t i = 0; i < N_PROVIDERS; i++)
		if (provider_has(&providers[i], info->cell))
			return true;
	return holding->declaring.lacks_instance && strcmp(holding->cell, info->cell) == 0;
}

/* ---- the request ---- */

/* The holding may change during a later wait, so the request has copies. */
static int versions_copy(struct round *round, struct cell_call *call)
{
	struct holding *holding = round->holding;
	struct ops_release *release = &round->release;
	int err = 0;

	round->plan = plan_make(&holding->nucleus->agent, holding, holding->nucleus->node,
				instances_have_strays(&round->instances));
	*release = (struct ops_release){ .program = holding->cell,
					 .state = round->plan.state,
					 .versions = round->versions,
					 .is_new = round->plan.is_new,
					 .is_behind = round->plan.is_behind,
					 .may_go_back = round->plan.may_go_back };
	for (size_t i = 0; !err && i < RELEASE_VERSIONS_MAX && round->plan.revisions[i];
	     i++) {
		const struct slot *slot = holding_slot(holding, round->plan.revisions[i]);

		err = message_copy(cell_arena(call), &ops_declarations_type,
				   holding_allowed(holding, slot->bundle)->declarations,
				   &round->versions[release->n_versions++],
				   cell_error_slot(call));
	}
	return err;
}

/* The release has two versions, also after one of them has lost its say. */
static int replaced_copy(struct round *round, struct cell_call *call)
{
	struct holding *holding = round->holding;
	const char *wanted = holding_slot(holding, round->plan.revisions[0])->bundle;

	holding->declaring.is_replacing |= round->plan.is_mixed;
	for (size_t i = 0; holding->declaring.is_replacing && i < holding->grant.n_bundles;
	     i++) {
		const struct deploy_allowed *other = &holding->grant.bundles[i];

		if (!other->declarations || strcmp(other->bundle, wanted) == 0)
			continue;
		round->rules.replaced =
			message_clone(cell_arena(call), &ops_declarations_type,
				      other->declarations);
		if (!round->rules.replaced)
			return no_memory(cell_error_slot(call), "a release");
	}
	return 0;
}

/* A first rollout beside strays is unmanaged. Its tables must still get their names. */
static int first_copy(struct round *round, struct cell_call *call)
{
	struct holding *holding = round->holding;
	const struct slot *slot;

	round->first =
		plan_make(&holding->nucleus->agent, holding, holding->nucleus->node, false);
	if (!round->first.revisions[0])
		return 0;
	slot = holding_slot(holding, round->first.revisions[0]);
	round->rules.plan = &round->first;
	round->rules.only_names = true;
	round->rules.wanted =
		message_clone(cell_arena(call), &ops_declarations_type,
			      holding_allowed(holding, slot->bundle)->declarations);
	return round->rules.wanted ? 0 : no_memory(cell_error_slot(call), "a release");
}

/* A start function may serve further services, which the deploy could not see. */
static void version_complete(struct round *round, struct cell_call *call, size_t at)
{
	struct ops_schema_report *report = cell_arena_alloc(cell_arena(call), sizeof *report);
	struct ops_declarations *version = &round->versions[at];

	for (size_t i = 0; report && i < round->instances.n; i++) {
		const struct core_instance_info *info = &round->instances.all[i];

		if (instance_revision(info) != round->plan.revisions[at] ||
		    info->state != CORE_INSTANCE_STATE_READY)
			continue;
		if (ops_schema(cell_within_ms(cell_to(call, info->cell, info->instance),
					      ASK_MS),
			       report))
			break;
		if (schema_has_marks(report) &&
		    (!version->schema || report->n_services > version->schema->n_services))
			version->schema = report;
		return;
	}
	round->lacks_instance = true;
}

static int request_make(struct round *round, struct cell_call *call)
{
	struct holding *holding = round->holding;
	struct task_lock *lock = &holding->nucleus->agent.lock;
	struct core_cell_info own;
	int err = task_lock_take(lock, call);

	if (err)
		return err;
	err = instances_list(call, holding->cell, &round->instances);
	if (!err)
		err = versions_copy(round, call);
	if (!err && round->release.n_versions)
		err = replaced_copy(round, call);
	else if (!err)
		err = first_copy(round, call);
	task_lock_release(lock);
	for (size_t i = 0; !err && i < round->release.n_versions; i++)
		version_complete(round, call, i);
	if (err || round->plan.state != OPS_RELEASE_STATE_ENDED)
		return err;
	err = cell_look_up(call, holding->cell, &own);
	if (!err &&
	    ((own.name && own.manifest[0]) || instances_have_strays(&round->instances)))
		round->release.state = OPS_RELEASE_STATE_SUPERSEDED;
	return err;
}

/* ---- the calls ---- */

/*
 * A cell that has anything of a program runs, or hears of it once it does. So only a need
 * starts one. A cell of an earlier release takes what instances register.
 */
static int provider_tell(struct round *round, struct cell_call *call,
			 const struct provider *provider, bool is_needed)
{
	struct core_cell_info info;
	int err = cell_look_up(call, provider->cell, &info);

	if (err || !info.name || info.of_user)
		return err;
	if (info.state != CORE_INSTANCE_STATE_READY &&
	    (!is_needed || info.disabled || info.passive))
		return 0;
	err = ops_releases_match(cell_within_ms(cell_to(call, provider->cell, 0),
						is_needed ? provider->timeout_ms : ASK_MS),
				 &round->release);
	return err == CELL_UNIMPLEMENTED ? 0 : err;
}

/* Every door serves a host: any of them may be the one that the name leads to. */
static bool has_site(const struct ops_release *release, const struct provider *provider)
{
	for (size_t i = 0; i < release->n_versions; i++)
		if (release->versions[i].site)
			return strcmp(provider->cell, HTTP_CELL) == 0;
	return false;
}

static void provider_match(struct round *round, struct cell_call *call,
			   const struct provider *provider)
{
	const struct plan *plan = &round->plan;
	const bool is_of_use = plan->runs_here ||
			       (plan->serves_mesh && !provider->is_local) ||
			       has_site(&round->release, provider);
	const bool is_needed = is_of_use && release_needs(&round->release, provider->cell);
	bool holds_back;
	int err;

	round->release.only_updates = !is_of_use;
	err = provider_tell(round, call, provider, is_needed);
	if (!err)
		return;
	holds_back = is_needed && plan->state == OPS_RELEASE_STATE_ROLLING_OUT &&
		     (!provider->is_optional || err == CELL_ALREADY_EXISTS ||
		      err == CELL_INVALID_ARGUMENT || err == CELL_ABORTED);
	/* An instance asks these under which names it must store its runs and objects. */
	if (is_needed && round->versions[0].n_renamed &&
	    (strcmp(provider->cell, JOBS_CELL) == 0 || strcmp(provider->cell, "blob") == 0))
		holds_back = true;
	if (!round->trouble.code || holds_back)
		trouble_set(&round->trouble, err, "%s does not take its release: %s",
			    provider->cell, cell_error(call)->text);
	round->holds_back |= holds_back;
}

static void providers_match(struct round *round, struct cell_call *call,
			    const struct provider *row)
{
	struct provider provider = *row;

	for (const struct facts *it = facts_next(NULL); it && !round->holds_back;
	     it = facts_next(it)) {
		provider.cell = it->name;
		if (provider_has(row, it->name))
			provider_match(round, call, &provider);
	}
}

static void tables_match(struct round *round, struct cell_call *call)
{
	struct rules_round *rules = &round->rules;

	rules->holding = round->holding;
	if (round->release.n_versions)
		rules->wanted = &round->versions[0];
	rules_match(rules, call);
	round->holding->declaring.is_moving = rules->is_moving;
	round->trouble = rules->trouble;
	round->holds_back = rules->holds_back;
	if (!rules->is_unfinished && !round->plan.is_mixed && !round->plan.may_go_back)
		round->holding->declaring.is_replacing = false;
}

/* The move of a table waits for the plan of its other cell. */
static void moves_wake(struct agent *agent)
{
	struct holding *holding;

	list_walk(holding, &agent->holdings, struct holding, in_agent) {
		if (!holding->declaring.is_moving)
			continue;
		holding->declaring.must_repeat = true;
		holding->declaring.pause_ms = 0;
		match_wake(holding);
	}
}

/* A table may have gone back to another cell of VERSION, whose buckets need their grants. */
static void others_wake(const struct holding *holding, const struct ops_declarations *version)
{
	for (size_t i = 0; version && i < version->n_renamed; i++) {
		const struct ops_renamed *renamed = &version->renamed[i];

		for (size_t k = 0; k < renamed->n_cells; k++) {
			struct holding *other =
				holding_find(&holding->nucleus->agent, renamed->cells[k]);

			if (!other || other == holding || other->wanted.ended)
				continue;
			other->declaring.must_repeat = true;
			match_wake(other);
		}
	}
}

void declare_run(struct holding *holding, struct cell_call *call)
{
	struct declaring *declaring = &holding->declaring;
	struct round round = { .holding = holding,
			       .plan = declaring->tried,
			       .rules.plan = &round.plan };
	const bool was_moving = declaring->is_moving;
	char quoted[2 * sizeof round.trouble.text];
	int err;

	declaring->must_repeat = false;
	/* An instance may get ready meanwhile. */
	declaring->lacks_instance = true;
	err = request_make(&round, call);
	if (err)
		trouble_set(&round.trouble, err, "%s", cell_error(call)->text);
	else
		tables_match(&round, call);
	for (size_t i = 0; !err && i < N_PROVIDERS; i++)
		providers_match(&round, call, &providers[i]);
	if (round.trouble.code && round.trouble.code != declaring->trouble.code &&
	    !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "agent", "release_unmatched", "of=%s reason=\"%s\"",
			 holding->cell,
			 cell_log_quote(quoted, sizeof quoted, round.trouble.text));
	if (!plan_equal(&declaring->tried, &round.plan))
		moves_wake(&holding->nucleus->agent);
	if ((declaring->is_moving && holding->wanted.ended) ||
	    (was_moving && !declaring->is_moving))
		for (size_t i = 0; i < holding->grant.n_bundles; i++)
			others_wake(holding, holding->grant.bundles[i].declarations);
	declaring->tried = round.plan;
	declaring->lacks_instance = round.lacks_instance;
	declaring->trouble = round.trouble;
	declaring->held_back = round.holds_back ? round.rules.plan->revisions[0] : 0;
	if (round.trouble.code || round.rules.is_unfinished)
		declaring->pause_ms =
			backoff_next(declaring->pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
	else
		declaring->pause_ms = 0;
	declaring->is_waiting = round.rules.must_wait && declaring->pause_ms < PAUSE_MAX_MS;
	declaring->retry_ms = clock_ms(CLOCK_MONOTONIC) + declaring->pause_ms;
}
