/* The steps of a mesh's restore that concern the cluster, and not one node. */
#include "mesh.h"

#include "autoscaler.cell.h"
#include "gateway.cell.h"
#include "kv.cell.h"
#include "logs.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/deployment.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

int cluster_drop_logs(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct logs_log_list list;
	int r = logs_list(call, &(struct logs_list_request){ 0 }, &list);

	if (r == CELL_UNIMPLEMENTED)
		return 0;
	for (size_t i = 0; r == 0 && i < list.n_logs; i++) {
		const struct logs_log_status *log = &list.logs[i];
		struct logs_done done;

		if (hooks_find(log->owner))
			r = logs_drop(call, &(struct logs_log){ .log = log->log }, &done);
	}
	return r;
}

/* ---- deployments: the new nodes know neither the keys nor the names of the old ones ---- */

struct adoption {
	struct command *command;
	struct cell_call *call;
	const char *node;
	const json_t *step;
	uint64_t now_ms;
};

/* NULL if the node is not restored. */
static const char *name_now(const struct adoption *it, const char *node)
{
	return json_string_value(json_object_get(json_object_get(it->step, "names"), node));
}

/* A copy of N ITEMS, with a zero byte behind it. */
static void *copy_of(const struct adoption *it, const void *items, size_t n, size_t size)
{
	void *copy = command_alloc(it->command, n * size);

	return n ? memcpy(copy, items, n * size) : copy;
}

static int share_compare(const void *a, const void *b)
{
	return strcmp(((const struct deploy_share *)a)->node,
		      ((const struct deploy_share *)b)->node);
}

/* Instances start where their local state has gone. */
static void revision_rename(const struct adoption *it, struct deploy_revision *revision)
{
	struct deploy_share *shares =
		copy_of(it, revision->shares, revision->n_shares, sizeof *shares);
	size_t n = 0;

	for (size_t i = 0; i < revision->n_shares; i++) {
		shares[n] = revision->shares[i];
		shares[n].node = name_now(it, shares[n].node);
		n += shares[n].node != NULL;
	}
	qsort(shares, n, sizeof *shares, share_compare);
	revision->shares = shares;
	revision->n_shares = n;
	revision->deployer = name_now(it, revision->deployer) ?: it->node;
}

static void nodes_rename(const struct adoption *it, struct deploy_deployment *deployment)
{
	struct deploy_revision *revisions =
		copy_of(it, deployment->revisions, deployment->n_revisions,
			sizeof *revisions);
	struct deploy_placement *placement =
		copy_of(it, deployment->placement, 1, sizeof *placement);
	const char **nearest =
		copy_of(it, placement->nearest, placement->n_nearest, sizeof *nearest);

	for (size_t i = 0; i < deployment->n_revisions; i++)
		revision_rename(it, &revisions[i]);
	for (size_t i = 0; i < placement->n_nearest; i++)
		nearest[i] = name_now(it, nearest[i]) ?: nearest[i];
	placement->nearest = nearest;
	placement->node = name_now(it, placement->node) ?: placement->node;
	deployment->revisions = revisions;
	deployment->placement = placement;
}

/* A server that gets the data confirms the tie again. Else it refuses the cell. */
static void tie_renew(const struct adoption *it, struct deploy_deployment *deployment)
{
	const char *node = deployment->placement->node;
	const bool is_restored =
		name_now(it, node) && !tied_is_left_out(it->command, it->step, deployment);

	deployment->has_local_data = !is_restored && deployment_may_have_data(deployment);
	deployment->is_tie_new = node[0] && !deployment->has_local_data;
	if (deployment->has_local_data)
		tied_warn(it->command, deployment->cell);
}

static int release_sign(const struct adoption *it, struct deploy_release *release)
{
	struct cell_arena *arena = cell_arena(it->call);
	struct gateway_signed in = { .purpose = DEPLOYMENT_PURPOSE }, out;
	struct deploy_grant grant;
	struct cell_bytes bytes;
	int r = deployment_grant(release, arena, &grant, cell_error_slot(it->call));

	if (r < 0)
		return r;
	/* A new node may have run, and forgotten, a cell of this name. */
	if (grant.serial < it->now_ms)
		grant.serial = it->now_ms;
	bytes = message_encode(arena, &deploy_grant_type, &grant);
	if (!bytes.at)
		return no_memory(cell_error_slot(it->call), "a release");
	in.data = release->grant = bytes.at;
	in.n_data = release->n_grant = bytes.len;
	r = gateway_sign(it->call, &in, &out);
	if (r < 0)
		return r;
	release->key = out.key;
	release->n_key = out.n_key;
	release->signature = out.signature;
	release->n_signature = out.n_signature;
	return 0;
}

static int value_put(struct cell_call *call, const struct kv_pair *pair,
		     struct cell_bytes value)
{
	const struct kv_operation put = { .action = KV_ACTION_PUT,
					  .key = pair->key,
					  .n_key = pair->n_key,
					  .value = value.at,
					  .n_value = value.len };
	struct kv_outcome outcome;

	if (!value.at)
		return no_memory(cell_error_slot(call), "a deployment");
	return kv_key_value_commit(call,
				   &(struct kv_transaction){ .then = &put, .n_then = 1 },
				   &outcome);
}

static int deployment_adopt(const struct adoption *it, const struct kv_pair *pair)
{
	struct cell_arena *arena = cell_arena(it->call);
	struct deploy_deployment deployment;
	struct deploy_release release;
	int r = deployment_decode(arena, (struct cell_bytes){ pair->n_value, pair->value },
				  &deployment, cell_error_slot(it->call));

	if (r < 0)
		return r;
	release = *deployment.release;
	r = release_sign(it, &release);
	if (r < 0)
		return r;
	deployment.release = &release;
	if (deployment.generation < it->now_ms)
		deployment.generation = it->now_ms;
	tie_renew(it, &deployment);
	nodes_rename(it, &deployment);
	return value_put(it->call, pair,
			 message_encode(arena, &deploy_deployment_type, &deployment));
}

int cluster_adopt_deployments(struct command *command, const char *node, const json_t *step)
{
	const struct adoption it = { .command = command,
				     .call = command_call(command),
				     .node = node,
				     .step = step,
				     .now_ms = clock_ms(CLOCK_REALTIME) };
	char end[] = DEPLOYMENT_PREFIX;
	struct kv_range_request request = { .key = (const uint8_t *)DEPLOYMENT_PREFIX,
					    .n_key = sizeof end - 1,
					    .end = (const uint8_t *)end,
					    .n_end = sizeof end - 1,
					    .limit = 1 };

	end[sizeof end - 2]++;
	for (;;) {
		struct kv_range_reply reply;
		int r = kv_key_value_range(it.call, &request, &reply);

		if (r < 0 || !reply.n_pairs)
			return r;
		r = deployment_adopt(&it, reply.pairs);
		if (r < 0)
			return r;
		/* With a zero byte after it, a key is the next one. */
		request.key = copy_of(&it, reply.pairs->key, reply.pairs->n_key, 1);
		request.n_key = reply.pairs->n_key + 1;
	}
}

/* A secret that the program of WANTED needs for its start, and this node lacks; or NULL. */
static const char *missing_secret_find(struct cell_call *call,
				       const struct deploy_deployment *wanted)
{
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	const struct deploy_allowed *allowed;
	struct secret_listing listing;
	struct deploy_grant grant;

	if (!stable || deployment_grant(wanted->release, cell_arena(call), &grant,
					&(struct cell_error){ 0 }))
		return NULL;
	allowed = deployment_allowed(&grant, stable->bundle);
	if (!allowed || !allowed->declarations ||
	    secret_list(cell_to(call, "secret", 0), &listing) < 0)
		return NULL;
	for (size_t i = 0; i < allowed->declarations->n_items; i++) {
		const struct ops_declaration *item = &allowed->declarations->items[i];
		const char *name = text_after(item->name, "secret ");
		bool is_known = false;

		if (!name || strcmp(item->cell, "secret") != 0)
			continue;
		for (size_t k = 0; k < listing.n_secrets; k++)
			is_known |= strcmp(listing.secrets[k].name, name) == 0;
		if (!is_known)
			return name;
	}
	return NULL;
}

/* Whether each node with a share has a complaint. A node may have secrets of its own. */
static bool fails_everywhere(const struct autoscaler_status *status)
{
	for (size_t i = 0; i < status->n_seats; i++)
		if (status->seats[i].count && !status->seats[i].note[0])
			return false;
	return status->ready == 0;
}

const char *cluster_find_unready(struct command *command, const json_t *skipped, bool is_copy,
				 bool *ret_is_stuck)
{
	struct cell_call *call = command_call(command);
	struct autoscaler_list_cursor all = autoscaler_list(call);
	const struct autoscaler_status *status;
	char text[CELL_ERROR_TEXT_MAX] = "", stuck[CELL_ERROR_TEXT_MAX] = "";

	*ret_is_stuck = false;
	while ((status = autoscaler_list_next(&all))) {
		const struct deploy_deployment *wanted = status->deployment;
		const char *secret = NULL;

		if (status->ready >= wanted->count || json_object_get(skipped, wanted->cell))
			continue;
		if (is_copy && fails_everywhere(status))
			secret = missing_secret_find(call, wanted);
		if (secret)
			(void)snprintf(stuck, sizeof stuck,
				       "%s cannot start without the secret %s; on the copy, "
				       "run: cell secret set %s --cell %s",
				       wanted->cell, secret, secret, wanted->cell);
		else
			(void)snprintf(text, sizeof text,
				       "%s has %" PRIu32 " of %" PRIu32
				       " instances; see `cell rollout status %s`",
				       wanted->cell, status->ready, wanted->count,
				       wanted->cell);
	}
	if (autoscaler_list_end(&all) < 0)
		return command_text(command, "the autoscaler: %s", cell_error(call)->text);
	if (*text)
		return command_text(command, "%s", text);
	*ret_is_stuck = *stuck;
	return *stuck ? command_text(command, "%s", stuck) : NULL;
}
