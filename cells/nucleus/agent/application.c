#include "application.h"

#include <cell/internal/app_release.h>
#include <inttypes.h>

/* Whether a deploy or a removal of the application NAME may be at work on WANTED. */
static bool is_changing(const struct deploy_deployment *wanted, const char *name,
			uint64_t wall_ms)
{
	const struct deploy_policy *policy = wanted->history[0].revision->policy;

	if (!policy || !policy->application || strcmp(policy->application->name, name) != 0)
		return false;
	return wanted->rollout || wanted->generation + APPLICATION_PAUSE_MS > wall_ms;
}

const char *application_trouble(const struct deploy_copies *copies,
				const struct deploy_deployment *wanted, uint64_t wall_ms,
				struct cell_arena *arena)
{
	const struct deploy_application *release = application_of(wanted);
	const char *stray;

	if (!release || release != application_current(release->name, copies->deployments,
						       copies->n_deployments))
		return NULL;
	for (size_t i = 0; i < copies->n_deployments; i++)
		if (is_changing(&copies->deployments[i], release->name, wall_ms))
			return NULL;
	stray = application_stray(release, copies->deployments, copies->n_deployments);
	if (!stray)
		return NULL;
	return cell_arena_printf(arena, APPLICATION_STRAY_TEXT, stray, release->release,
				 release->name, release->name);
}
