/* What the autoscaler, nucleus and the commands all read from proto/deploy.proto. Pure. */
#pragma once

#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <deploy.cell.h>
#include <string.h>

/* Revisions of a cell that run at one time. */
#define DEPLOYMENT_REVISIONS_MAX 4
#define DEPLOYMENT_COUNT_MAX     POLICY_COUNT_MAX
#define DEPLOYMENT_HASH_SIZE     80
#define DEPLOYMENT_STEPS_MAX     POLICY_STEPS_MAX
#define DEPLOYMENT_PERIOD_MIN_MS POLICY_PERIOD_MIN_MS
/* A version hangs if a call, or a question to an instance, has waited so long. */
#define DEPLOYMENT_HANG_MS 5000
/* The lock of a dead node's autoscaler passes on within this time. */
#define DEPLOYMENT_HANDOVER_MS 12000

/* The keys of the wanted state in consensus. No cell but the autoscaler may write them. */
#define DEPLOYMENT_PREFIX "cell.autoscaler/"

/* The nucleus keeps a file for each deployment in this folder: the line, then a Kept. */
#define DEPLOYMENT_FOLDER    "deployments"
#define DEPLOYMENT_FILE_HEAD "cell deployment 1\n"
#define DEPLOYMENT_FILE_MAX  ((size_t)16 << 20)

/* The purpose of a release's signature: see Gateway.Sign. */
#define DEPLOYMENT_PURPOSE "deploy 1"

/* The revision NUMBER of DEPLOYMENT, or NULL. */
static inline const struct deploy_revision *deployment_revision(
	const struct deploy_deployment *deployment, uint64_t number)
{
	for (size_t i = 0; i < deployment->n_revisions; i++)
		if (deployment->revisions[i].number == number)
			return &deployment->revisions[i];
	return NULL;
}

/* NODE's share of REVISION, or NULL. */
static inline const struct deploy_share *deployment_find_share(
	const struct deploy_revision *revision, const char *node)
{
	for (size_t low = 0, high = revision->n_shares; low < high;) {
		size_t middle = low + (high - low) / 2;
		int order = strcmp(node, revision->shares[middle].node);

		if (order == 0)
			return &revision->shares[middle];
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return NULL;
}

/* How many instances of REVISION NODE should run. */
static inline uint32_t deployment_share(const struct deploy_revision *revision,
					const char *node)
{
	const struct deploy_share *share = deployment_find_share(revision, node);

	return share ? share->count : 0;
}

/*
 * Whether the node that DEPLOYMENT is tied to may have data of it. No event tells of a first
 * file or topic, so each version that could store one counts.
 */
static inline bool deployment_may_have_data(const struct deploy_deployment *deployment)
{
	if (!deployment->placement->node[0] || deployment->is_tie_new)
		return false;
	for (size_t i = 0; i < deployment->n_revisions; i++)
		if (!deployment->revisions[i].policy->is_stateless)
			return true;
	return deployment->has_local_data || deployment->placement->has_tables;
}

/* 0, or CELL_INVALID_ARGUMENT: it lacks a part that all readers rely on. */
static inline int deployment_check(const struct deploy_deployment *it, struct cell_error *err)
{
	const struct deploy_rollout *rollout = it->rollout;
	bool is_valid =
		cell_name_is_valid(it->cell) && it->release && it->placement &&
		it->count <= DEPLOYMENT_COUNT_MAX &&
		(!it->scaling || (it->scaling->min <= it->scaling->max &&
				  it->scaling->max <= DEPLOYMENT_COUNT_MAX)) &&
		it->n_revisions <= DEPLOYMENT_REVISIONS_MAX && it->n_history > 0 &&
		(!rollout || (deployment_revision(it, rollout->to) &&
			      (unsigned)rollout->phase <= DEPLOY_PHASE_ROLLING_BACK)) &&
		(it->ended || deployment_revision(it, it->stable) ||
		 (!it->stable && rollout && rollout->phase == DEPLOY_PHASE_STARTING));

	for (size_t i = 0; is_valid && i < it->n_revisions; i++) {
		const struct deploy_revision *revision = &it->revisions[i];

		is_valid = revision->number && revision->policy &&
			   deployment_revision(it, revision->number) == revision &&
			   strlen(revision->bundle) < DEPLOYMENT_HASH_SIZE;
	}
	for (size_t i = 0; is_valid && i < it->n_history; i++)
		is_valid = it->history[i].revision &&
			   (unsigned)it->history[i].outcome <= DEPLOY_OUTCOME_REPLACED;
	return is_valid ? 0
			: cell_fail(err, CELL_INVALID_ARGUMENT,
				    "the deployment of '%.63s' makes no sense", it->cell);
}

/* Decode BYTES into ARENA, and check them. */
static inline int deployment_decode(struct cell_arena *arena, struct cell_bytes bytes,
				    struct deploy_deployment *ret_deployment,
				    struct cell_error *err)
{
	int r = message_decode(arena, &deploy_deployment_type, bytes, ret_deployment, err);

	return r ? r : deployment_check(ret_deployment, err);
}

/* What RELEASE grants, in ARENA; it names a bundle. This does not check the signature. */
static inline int deployment_grant(const struct deploy_release *release,
				   struct cell_arena *arena, struct deploy_grant *ret_grant,
				   struct cell_error *err)
{
	int r = message_decode(arena, &deploy_grant_type,
			       (struct cell_bytes){ release->n_grant, release->grant },
			       ret_grant, err);

	if (r == 0 && ret_grant->n_bundles == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the release names no bundle");
	return r;
}

/* What GRANT allows BUNDLE, or NULL. */
static inline const struct deploy_allowed *deployment_allowed(
	const struct deploy_grant *grant, const char *bundle)
{
	for (size_t i = 0; i < grant->n_bundles; i++)
		if (strcmp(grant->bundles[i].bundle, bundle) == 0)
			return &grant->bundles[i];
	return NULL;
}

/* Whether BUNDLE has passed a rollout of DEPLOYMENT, as far as its history goes back. */
static inline bool deployment_has_passed(const struct deploy_deployment *deployment,
					 const char *bundle)
{
	for (size_t i = 0; i < deployment->n_history; i++)
		if (deployment->history[i].outcome == DEPLOY_OUTCOME_DONE &&
		    strcmp(deployment->history[i].revision->bundle, bundle) == 0)
			return true;
	return false;
}

static inline bool deployment_has_right(const struct deploy_allowed *allowed,
					const char *right)
{
	for (size_t i = 0; i < allowed->n_rights; i++)
		if (strcmp(allowed->rights[i], right) == 0)
			return true;
	return false;
}

static inline int deployment_unknown(const char *cell, struct cell_error *err)
{
	return cell_fail(err, CELL_NOT_FOUND,
			 "'%.63s' is not deployed; `cell deploy PATH` deploys a folder, and "
			 "`cell autoscaler` lists what is deployed",
			 cell);
}

static inline int deployment_needs_cluster(struct cell_error *err)
{
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"a mesh keeps its deployments in a consensus cluster, and this one has "
		"none; `cell deploy consensus --instances 3` founds one");
}
