/* What deployments say of their application. See cell-app(5). Pure. */
#pragma once

#include <cell/internal/deployment.h>

/* The revision that WANTED, which has not ended, runs or is on its way to. */
static inline const struct deploy_revision *revision_wanted(
	const struct deploy_deployment *wanted)
{
	const struct deploy_rollout *rollout = wanted->rollout;

	if (rollout && rollout->phase != DEPLOY_PHASE_ROLLING_BACK)
		return deployment_revision(wanted, rollout->to);
	return deployment_revision(wanted, wanted->stable);
}

/* The release that brought that revision; NULL if the cell is deployed alone, or has ended.
 */
static inline const struct deploy_application *application_of(
	const struct deploy_deployment *wanted)
{
	const struct deploy_revision *revision =
		wanted->ended ? NULL : revision_wanted(wanted);

	return revision ? revision->policy->application : NULL;
}

/* The release that brought REVISION, which may be NULL or of the history; or NULL. */
static inline const struct deploy_application *application_in(
	const struct deploy_revision *revision)
{
	return revision && revision->policy ? revision->policy->application : NULL;
}

/* Whether WANTED is deployed now, as a cell of the application NAME. */
static inline bool application_has(const char *name, const struct deploy_deployment *wanted)
{
	const struct deploy_application *release = application_of(wanted);

	return release && strcmp(release->name, name) == 0;
}

/* The newest release of NAME that one of the N deployments in ALL runs; or NULL. */
static inline const struct deploy_application *application_current(
	const char *name, const struct deploy_deployment *all, size_t n)
{
	const struct deploy_application *newest = NULL;

	for (size_t i = 0; i < n; i++)
		if (application_has(name, &all[i]) &&
		    (!newest || application_of(&all[i])->release > newest->release))
			newest = application_of(&all[i]);
	return newest;
}

/* A cell that is not as RELEASE says, by the N deployments in ALL; NULL if there is none. */
static inline const char *application_stray(const struct deploy_application *release,
					    const struct deploy_deployment *all, size_t n)
{
	for (size_t m = 0; m < release->n_members; m++) {
		const struct deploy_member *member = &release->members[m];
		bool runs = false;

		for (size_t i = 0; i < n; i++)
			runs |= strcmp(all[i].cell, member->cell) == 0 &&
				application_has(release->name, &all[i]) &&
				strcmp(revision_wanted(&all[i])->bundle, member->bundle) == 0;
		if (!runs)
			return member->cell;
	}
	for (size_t i = 0; i < n; i++) {
		bool is_member = false;

		for (size_t m = 0; m < release->n_members; m++)
			is_member |= strcmp(release->members[m].cell, all[i].cell) == 0;
		if (!is_member && application_has(release->name, &all[i]))
			return all[i].cell;
	}
	return NULL;
}

/* What people are told of a stray cell: its name, the release, and twice the application. */
#define APPLICATION_STRAY_TEXT                                                               \
	"%s is not as release %" PRIu64 " of %s says; deploy %s.app again"
