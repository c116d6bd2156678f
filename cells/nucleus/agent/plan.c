#include "plan.h"

#include "holding.h"

#include <cell/internal/app_release.h>

/* Those that retire have no say: a rollback and a passed gate count at once. */
static bool is_live(const struct holding *holding, const struct deploy_revision *revision)
{
	const struct deploy_rollout *rollout = holding->wanted.rollout;

	if (!holding_allowed(holding, revision->bundle))
		return false;
	if (revision->number == holding->wanted.stable)
		return true;
	return rollout && rollout->to == revision->number &&
	       rollout->phase <= DEPLOY_PHASE_WATCHING;
}

static bool has_passed(const struct agent *agent, const struct deploy_member *member)
{
	const struct holding *holding = holding_find(agent, member->cell);
	const struct deploy_revision *stable;

	if (!holding || holding->wanted.ended)
		return false;
	stable = deployment_revision(&holding->wanted, holding->wanted.stable);
	return stable && strcmp(stable->bundle, member->bundle) == 0;
}

/* Whether all cells have passed that are in the newest release of RELEASE's application. */
static bool is_whole(const struct agent *agent, const struct deploy_application *release)
{
	const struct holding *holding;

	list_walk(holding, &agent->holdings, struct holding, in_agent) {
		const struct deploy_application *its = application_of(&holding->wanted);

		if (application_has(release->name, &holding->wanted) &&
		    its->release > release->release)
			release = its;
	}
	for (size_t i = 0; i < release->n_members; i++)
		if (!has_passed(agent, &release->members[i]))
			return false;
	return true;
}

struct plan plan_make(const struct agent *agent, const struct holding *holding,
		      const char *node, bool has_strays)
{
	const struct deploy_deployment *wanted = &holding->wanted;
	const struct plan unmanaged = { .serial = holding->grant.serial };
	struct plan plan = { .serial = holding->grant.serial,
			     .state = OPS_RELEASE_STATE_ENDED };
	size_t n = 0;

	if (!holding->kept.accepted)
		return unmanaged;
	for (size_t i = 0; i < wanted->n_revisions && n < RELEASE_VERSIONS_MAX; i++) {
		const struct deploy_revision *revision = &wanted->revisions[i];

		if (!is_live(holding, revision))
			continue;
		/* What strays have registered must outlast a first rollout that fails. */
		if (!holding_allowed(holding, revision->bundle)->declarations ||
		    (has_strays && !wanted->stable))
			return unmanaged;
		if (n == 0 && revision->number == wanted->stable) {
			const struct deploy_application *release =
				revision->policy->application;

			plan.state = OPS_RELEASE_STATE_STABLE;
			plan.may_go_back = release && !is_whole(agent, release);
		} else if (n == 0) {
			plan.state = OPS_RELEASE_STATE_ROLLING_OUT;
			plan.is_new = !deployment_has_passed(wanted, revision->bundle);
		}
		plan.revisions[n++] = revision->number;
		plan.runs_here |= deployment_find_share(revision, node) != NULL;
		plan.serves_mesh |=
			revision->policy->serves_mesh || revision->policy->application;
	}
	plan.is_mixed = n > 0 && wanted->rollout && wanted->rollout->from;
	plan.is_behind = n == 0 && !wanted->ended;
	return plan;
}

bool plan_equal(const struct plan *a, const struct plan *b)
{
	return a->serial == b->serial && a->state == b->state && a->is_new == b->is_new &&
	       a->is_behind == b->is_behind && a->may_go_back == b->may_go_back &&
	       memcmp(a->revisions, b->revisions, sizeof a->revisions) == 0 &&
	       a->is_mixed == b->is_mixed && a->runs_here == b->runs_here &&
	       a->serves_mesh == b->serves_mesh;
}
