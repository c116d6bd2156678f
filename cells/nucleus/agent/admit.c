#include "admit.h"

#include "files.h"
#include "holding.h"
#include "witness.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "registry.cell.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define ASK_MS 1000
/* Clients move between instances so often: in a rollout, and else. */
#define SHED_ROLLOUT_MS 200
#define SHED_MS         1000
/* A fetch names so many nodes. */
#define SOURCES_MAX 8
#define FETCH_MS    (3600 * 1000)
/* Pauses between fetches that no node answers. After the last, the node gives its share up.
 */
#define PAUSE_MIN_MS 250
#define PAUSE_MAX_MS 8000

/* ---- releases ---- */

static bool names_node(const struct deploy_deployment *wanted, const char *node)
{
	for (size_t i = 0; i < wanted->n_revisions; i++)
		if (strcmp(wanted->revisions[i].deployer, node) == 0)
			return true;
	return node[0] && strcmp(wanted->placement->node, node) == 0;
}

int admit_deployment(struct nucleus *nucleus, struct cell_call *call, struct cell_bytes bytes)
{
	struct deploy_kept kept = { .settled = "" };
	struct deploy_deployment wanted;
	struct holding *holding;
	int err = deployment_decode(cell_arena(call), bytes, &wanted, cell_error_slot(call));

	holding = err ? NULL : holding_find(&nucleus->agent, wanted.cell);
	if (err || (holding && holding->wanted.generation >= wanted.generation))
		return err;
	if (holding)
		kept = holding->kept;
	kept.lacks_data = holding_lacks_data(holding, &wanted, nucleus->node);
	if (!holding || !names_node(&wanted, kept.node) ||
	    strcmp(wanted.placement->node, nucleus->node) == 0)
		kept.node = nucleus->node;
	kept.n_deployment = bytes.len;
	kept.deployment = bytes.at;
	err = holding_put(&nucleus->agent, &kept, &holding, cell_error_slot(call));
	if (!err) {
		holding->nucleus = nucleus;
		holding->must_store = holding->must_keep = true;
	}
	return err;
}

static int check_signer(const struct holding *holding, struct cell_call *call,
			const struct core_deployers *deployers, struct cell_error *err)
{
	const struct deploy_release *release = holding->wanted.release;
	const struct gateway_signed in = { .purpose = DEPLOYMENT_PURPOSE,
					   .n_data = release->n_grant,
					   .data = release->grant,
					   .n_key = release->n_key,
					   .key = release->key,
					   .n_signature = release->n_signature,
					   .signature = release->signature };
	struct gateway_member_name signer;
	int r = gateway_verify(cell_within_ms(call, ASK_MS), &in, &signer);

	if (r)
		return cell_fail(err, r, "the release is not verified: %s%s",
				 cell_error(call)->text,
				 r == CELL_UNAUTHENTICATED ? "; deploy it again" : "");
	if (strcmp(signer.node, holding->nucleus->node) == 0)
		return 0;
	for (size_t i = 0; i < deployers->n_nodes; i++)
		if (strcmp(deployers->nodes[i], signer.node) == 0)
			return 0;
	return cell_fail(
		err, CELL_PERMISSION_DENIED,
		"it runs no bundles of %s; add \"deployers = %s\" under [node] in %s",
		signer.node, signer.node, deployers->conf);
}

static bool is_authorized(const struct holding *holding, struct cell_call *call,
			  const struct core_deployers *deployers, struct cell_error *why)
{
	if (check_signer(holding, call, deployers, why) < 0 &&
	    !witness_find(call, holding->cell, holding->wanted.release))
		return false;
	why->code = 0;
	return true;
}

/* Without memory nothing changes, and the next turn tries again. */
static void set_accepted(struct holding *holding, const struct deploy_release *release,
			 const char *settled)
{
	struct deploy_kept kept = holding->kept;

	kept.accepted = release;
	kept.settled = settled;
	(void)holding_put(&holding->nucleus->agent, &kept, &holding, &holding->unaccepted);
	holding->must_store = true;
}

void admit_release(struct holding *holding, struct cell_call *call,
		   const struct core_deployers *deployers)
{
	struct cell_error *why = &holding->unaccepted;

	why->code = 0;
	/* A node that cannot store a serial would take an old one again after a restart. */
	if (!holding_is_accepted(holding) && !holding->wanted.ended &&
	    !holding_check_release(holding, cell_arena(call), why) &&
	    is_authorized(holding, call, deployers, why)) {
		if (files_write(holding, call))
			*why = holding->unstored;
		else
			set_accepted(holding, holding->wanted.release, "");
	}
	if (holding_settled(holding)[0] && !holding->kept.settled[0])
		set_accepted(holding, holding->kept.accepted, holding_settled(holding));
	if (holding->must_store)
		holding->must_store = files_write(holding, call) != 0;
}

/* ---- cellcore ---- */

static uint32_t shed_ms(const struct deploy_deployment *wanted)
{
	if (wanted->rollout && wanted->rollout->from)
		return SHED_ROLLOUT_MS;
	return wanted->count > 1 ? SHED_MS : 0;
}

static int tell(struct holding *holding, struct cell_call *call)
{
	struct core_revision revisions[DEPLOYMENT_REVISIONS_MAX];
	const struct deploy_revision *newest = holding->wanted.revisions;
	struct core_deployment request = { .cell = holding->cell,
					   .revisions = revisions,
					   .shed_ms = shed_ms(&holding->wanted),
					   .ended = !holding_is_active(holding) };
	int err;

	for (size_t i = 0; i < holding->wanted.n_revisions; i++) {
		const struct slot *slot = &holding->slots[i];

		if (slot->manifest[0] && holding_allowed(holding, slot->bundle))
			revisions[request.n_revisions++] =
				(struct core_revision){ slot->number, slot->manifest };
	}
	if (!request.ended && strcmp(newest->deployer, holding->nucleus->node) == 0)
		request.replaces = holding->grant.manifest;
	err = core_set_deployment(cell_within_ms(call, ASK_MS), &request);
	if (!err)
		holding->is_registered = !request.ended;
	return request.ended ? 0 : err;
}

void admit_tell(struct holding *holding, struct cell_call *call)
{
	int err = holding->must_tell || holding->untold.code ? tell(holding, call) : 0;

	/* A bundle that was loaded is gone or broken: the registry gets each again. */
	if (err == CELL_NOT_FOUND || err == CELL_INVALID_ARGUMENT) {
		for (size_t i = 0; i < DEPLOYMENT_REVISIONS_MAX; i++)
			holding->slots[i].manifest[0] = '\0';
		err = tell(holding, call);
	}
	holding->must_tell = false;
	holding->untold = *cell_error(call);
	holding->untold.code = err;
}

/* ---- bundles ---- */

static int load(struct holding *holding, struct cell_call *call, struct slot *slot,
		const struct registry_bundle *bundle)
{
	const struct deploy_allowed *allowed = holding_allowed(holding, slot->bundle);
	int err;

	if (!allowed || strcmp(slot->manifest, bundle->manifest) == 0)
		return 0;
	if (strcmp(bundle->cell, holding->cell) != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "the bundle holds the cell '%.63s'", bundle->cell);
	for (size_t i = 0; i < bundle->n_rights; i++)
		if (!deployment_has_right(allowed, bundle->rights[i]))
			return cell_refuse(call, CELL_PERMISSION_DENIED,
					   "the release does not grant '%s'",
					   bundle->rights[i]);
	(void)snprintf(slot->manifest, sizeof slot->manifest, "%s", bundle->manifest);
	err = tell(holding, call);
	if (err)
		slot->manifest[0] = '\0';
	else
		holding->must_store = files_write(holding, call) != 0;
	return err;
}

/*
 * The deployer first, then the nodes that follow this one, so that they share the work. The
 * servers come last: each has a copy, also if the others are lost.
 */
static int request_make(const struct holding *holding, const struct deploy_revision *revision,
			const struct core_servers *servers, struct cell_arena *arena,
			struct registry_fetch_request *ret_request)
{
	const char *own = holding->nucleus->node;
	const struct deploy_share *share = deployment_find_share(revision, own);
	const char **nodes = cell_arena_calloc(arena, SOURCES_MAX, sizeof *nodes);
	size_t first = share ? (size_t)(share - revision->shares) : 0, n = 0;

	if (nodes && strcmp(revision->deployer, own) != 0)
		nodes[n++] = cell_arena_strdup(arena, revision->deployer) ?: "";
	for (size_t i = 0; nodes && i < revision->n_shares && n < SOURCES_MAX; i++) {
		const char *node = revision->shares[(first + i) % revision->n_shares].node;

		if (strcmp(node, own) != 0 && strcmp(node, revision->deployer) != 0)
			nodes[n++] = cell_arena_strdup(arena, node) ?: "";
	}
	for (size_t i = 0; nodes && i < servers->n_nodes && n < SOURCES_MAX; i++)
		if (strcmp(servers->nodes[i], own) != 0 &&
		    !strings_have(nodes, n, servers->nodes[i]))
			nodes[n++] = servers->nodes[i];
	*ret_request =
		(struct registry_fetch_request){ .hash = cell_arena_strdup(arena,
									   revision->bundle),
						 .n_nodes = n,
						 .nodes = nodes };
	return nodes && ret_request->hash ? 0 : -ENOMEM;
}

static int download(struct holding *holding, struct cell_call *call, uint64_t number,
		    const struct registry_fetch_request *request,
		    struct registry_bundle *ret_bundle)
{
	struct registry_fetch_cursor cursor =
		registry_fetch(cell_within_ms(call, FETCH_MS), request);
	const struct registry_progress *progress;
	int err;

	while ((progress = registry_fetch_next(&cursor))) {
		struct slot *slot = holding_slot(holding, number);

		if (!slot || !progress->size_bytes)
			continue;
		/* It is on its way, so earlier failures no longer count. */
		if (progress->done_bytes * 100 / progress->size_bytes > slot->fetched_percent)
			slot->pause_ms = 0;
		slot->fetched_percent =
			(uint32_t)(progress->done_bytes * 100 / progress->size_bytes);
	}
	err = registry_fetch_end(&cursor);
	return err ? err
		   : registry_get_bundle(call,
					 &(struct registry_bundle_name){ request->hash },
					 ret_bundle);
}

/* A server that only keeps a copy has no share to give up, so it goes on trying. */
static void note_failure(struct slot *slot, bool has_share, const struct cell_error *why,
			 int err)
{
	bool may_pass = err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED;

	(void)snprintf(slot->reason, sizeof slot->reason, "%s", why->text);
	if (!may_pass || (has_share && slot->pause_ms == PAUSE_MAX_MS))
		(void)snprintf(slot->refusal, sizeof slot->refusal, "%s", why->text);
	slot->pause_ms = backoff_next(slot->pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
	slot->retry_ms = clock_ms(CLOCK_MONOTONIC) + slot->pause_ms;
}

void admit_fetch(struct holding *holding, struct cell_call *call, uint64_t number)
{
	const struct deploy_revision *revision;
	struct core_servers servers;
	bool has_share;
	struct task_lock *lock = &holding->nucleus->agent.lock;
	struct registry_fetch_request request = { 0 };
	struct registry_bundle bundle;
	struct slot *slot;
	int err;

	if (servers_get(cell_within_ms(call, ASK_MS), &servers) < 0)
		servers.n_nodes = 0;
	revision = deployment_revision(&holding->wanted, number);
	if (!revision ||
	    request_make(holding, revision, &servers, cell_arena(call), &request))
		return;
	has_share = deployment_find_share(revision, holding->nucleus->node);
	err = download(holding, call, number, &request, &bundle);
	if (task_lock_take(lock, call))
		return;
	slot = holding_slot(holding, number);
	if (slot && strcmp(slot->bundle, request.hash) == 0) {
		err = err ? err : load(holding, call, slot, &bundle);
		if (err)
			note_failure(slot, has_share, cell_error(call), err);
		else if (!slot->must_check)
			slot->reason[0] = '\0';
		holding->must_keep = true;
	}
	task_lock_release(lock);
}
