#include "holding.h"

#include <cell/internal/memory.h>
#include <cell/internal/state_file.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct holding *holding_find(const struct agent *agent, const char *cell)
{
	struct holding *holding;

	list_walk(holding, &agent->holdings, struct holding, in_agent)
		if (strcmp(holding->cell, cell) == 0)
			return holding;
	return NULL;
}

struct slot *holding_slot(struct holding *holding, uint64_t number)
{
	for (size_t i = 0; number && i < DEPLOYMENT_REVISIONS_MAX; i++)
		if (holding->slots[i].number == number)
			return &holding->slots[i];
	return NULL;
}

static struct holding *holding_add(struct agent *agent, const char *cell)
{
	struct holding *holding = calloc(1, sizeof *holding), *other;
	struct list *before = &agent->holdings;

	if (!holding)
		return NULL;
	(void)snprintf(holding->cell, sizeof holding->cell, "%s", cell);
	trouble_set(
		&holding->lost_data, CELL_DATA_LOSS,
		"a lost node may have had its data. Restore its backup before the invitation "
		"(cell-servers(7)). Or start empty: `cell forget %s`, and deploy again",
		cell);
	list_init(&holding->samples);
	list_walk(other, &agent->holdings, struct holding, in_agent)
		if (before == &agent->holdings && strcmp(other->cell, cell) > 0)
			before = &other->in_agent;
	list_append(before, &holding->in_agent);
	return holding;
}

/* Slot I becomes that of revision I. One that has the same number and bundle stays. */
static void slots_follow(struct holding *holding, bool is_new_attempt)
{
	struct slot slots[DEPLOYMENT_REVISIONS_MAX] = { 0 };

	for (size_t i = 0; i < holding->wanted.n_revisions; i++) {
		const struct deploy_revision *revision = &holding->wanted.revisions[i];
		const struct slot *old = holding_slot(holding, revision->number);

		if (old && strcmp(old->bundle, revision->bundle) == 0)
			slots[i] = *old;
		slots[i].number = revision->number;
		(void)snprintf(slots[i].bundle, sizeof slots[i].bundle, "%s",
			       revision->bundle);
		if (!is_new_attempt)
			continue;
		slots[i].refusal[0] = '\0';
		slots[i].pause_ms = slots[i].retry_ms = 0;
	}
	memcpy(holding->slots, slots, sizeof slots);
}

/* Read the encoded Kept BYTES into the zeroed FRESH. */
static int parse(struct holding *fresh, struct cell_bytes bytes, struct cell_error *err)
{
	const struct deploy_kept *kept = &fresh->kept;
	int r = message_decode(&fresh->arena, &deploy_kept_type, bytes, &fresh->kept, err);

	r = r ? r
	      : deployment_decode(&fresh->arena,
				  (struct cell_bytes){ kept->n_deployment, kept->deployment },
				  &fresh->wanted, err);
	return r || !kept->accepted
		       ? r
		       : deployment_grant(kept->accepted, &fresh->arena, &fresh->grant, err);
}

/* Whether the history of FRESH has the newest revision of HELD. */
static bool is_continued(const struct deploy_deployment *held,
			 const struct deploy_deployment *fresh)
{
	for (size_t i = 0; held->n_history && i < fresh->n_history; i++)
		if (fresh->history[i].at_ms == held->history[0].at_ms)
			return true;
	return false;
}

static int take(struct agent *agent, struct cell_bytes bytes, struct holding **ret_holding,
		struct cell_error *err)
{
	struct holding fresh = { 0 }, *holding = NULL;
	int r = parse(&fresh, bytes, err);
	bool is_new_attempt;

	if (r == 0)
		holding = holding_find(agent, fresh.wanted.cell)
				  ?: holding_add(agent, fresh.wanted.cell);
	if (!holding) {
		cell_arena_deinit(&fresh.arena);
		return r ? r : no_memory(err, "a deployment");
	}
	is_new_attempt = holding->wanted.attempt != fresh.wanted.attempt;
	if (fresh.wanted.n_history && !is_continued(&holding->wanted, &fresh.wanted))
		holding->first_seen = fresh.wanted.history[0].revision->number;
	cell_arena_deinit(&holding->arena);
	holding->arena = fresh.arena;
	holding->kept = fresh.kept;
	holding->wanted = fresh.wanted;
	holding->grant = fresh.grant;
	holding->must_tell = true;
	slots_follow(holding, is_new_attempt);
	*ret_holding = holding;
	return 0;
}

int holding_put(struct agent *agent, const struct deploy_kept *kept,
		struct holding **ret_holding, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct cell_bytes bytes = message_encode(&arena, &deploy_kept_type, kept);

	return bytes.at ? take(agent, bytes, ret_holding, err)
			: no_memory(err, "a deployment");
}

struct cell_bytes holding_encode(const struct holding *holding, struct cell_arena *arena)
{
	struct deploy_loaded loaded[DEPLOYMENT_REVISIONS_MAX];
	struct deploy_kept kept = holding->kept;

	kept.loaded = loaded;
	kept.n_loaded = 0;
	for (const struct slot *slot = holding->slots;
	     slot < holding->slots + DEPLOYMENT_REVISIONS_MAX; slot++)
		if (slot->manifest[0])
			loaded[kept.n_loaded++] =
				(struct deploy_loaded){ slot->number, slot->bundle,
							slot->manifest };
	return state_file_encode(arena, DEPLOYMENT_FILE_HEAD,
				 message_encode(arena, &deploy_kept_type, &kept));
}

int holding_decode(struct agent *agent, struct cell_bytes file, struct holding **ret_holding,
		   struct cell_error *err)
{
	struct cell_bytes body;
	int r = state_file_body(DEPLOYMENT_FILE_HEAD, file.at, file.len, &body, err);

	if (r < 0)
		return r;
	r = take(agent, body, ret_holding, err);
	for (size_t i = 0; r == 0 && i < (*ret_holding)->kept.n_loaded; i++) {
		const struct deploy_loaded *loaded = &(*ret_holding)->kept.loaded[i];
		struct slot *slot = holding_slot(*ret_holding, loaded->revision);

		if (slot && strcmp(slot->bundle, loaded->bundle) == 0)
			(void)snprintf(slot->manifest, sizeof slot->manifest, "%s",
				       loaded->manifest);
	}
	return r;
}

void trouble_set(struct trouble *trouble, int code, const char *format, ...)
{
	va_list args;

	trouble->code = code;
	va_start(args, format);
	(void)vsnprintf(trouble->text, sizeof trouble->text, format, args);
	va_end(args);
}

void holdings_free(struct agent *agent)
{
	struct holding *holding;

	list_walk(holding, &agent->holdings, struct holding, in_agent) {
		list_unlink(&holding->in_agent);
		cell_arena_deinit(&holding->arena);
		picker_deinit(&holding->picker);
		free(holding);
	}
}

/* ---- rights ---- */

bool holding_is_accepted(const struct holding *holding)
{
	const struct deploy_release *a = holding->kept.accepted, *b = holding->wanted.release;

	return a && a->n_grant == b->n_grant && memcmp(a->grant, b->grant, a->n_grant) == 0;
}

int holding_check_release(const struct holding *holding, struct cell_arena *arena,
			  struct cell_error *err)
{
	struct deploy_grant grant;
	int r = deployment_grant(holding->wanted.release, arena, &grant, err);

	if (r == 0 && strcmp(grant.cell, holding->cell) != 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "the release is for the cell '%.63s'", grant.cell);
	if (r == 0 && holding->kept.accepted && grant.serial <= holding->grant.serial)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "the release has the serial %" PRIu64
				 ", and the node has run %" PRIu64 " already",
				 grant.serial, holding->grant.serial);
	return r;
}

const char *holding_settled(const struct holding *holding)
{
	const struct deploy_deployment *wanted = &holding->wanted;
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);

	if (holding->kept.settled[0] || !holding_is_accepted(holding))
		return holding->kept.settled;
	/* No bundle has this hash, so nothing of an ended deployment starts again. */
	if (wanted->ended)
		return "ended";
	return stable && (!wanted->rollout || wanted->rollout->phase > DEPLOY_PHASE_WATCHING)
		       ? stable->bundle
		       : "";
}

const struct deploy_allowed *holding_allowed(const struct holding *holding,
					     const char *bundle)
{
	if (holding->kept.settled[0] && strcmp(holding->kept.settled, bundle) != 0)
		return NULL;
	return deployment_allowed(&holding->grant, bundle);
}

bool holding_is_active(const struct holding *holding)
{
	for (size_t i = 0; i < holding->wanted.n_revisions; i++)
		if (holding_allowed(holding, holding->slots[i].bundle))
			return true;
	return false;
}

/* ---- the tie to a node ---- */

bool holding_is_tied_here(const struct holding *holding, const char *node)
{
	const char *known_as = holding->kept.node[0] ? holding->kept.node : node;

	return !holding->kept.lacks_data &&
	       strcmp(holding->wanted.placement->node, known_as) == 0;
}

/*
 * A deployment gets `has_local_data` only after its node has confirmed the tie. So a node
 * that learns of both at once has never had that data. A backup has the tie beside the data,
 * and the restore sets `lacks_data` where it has not.
 */
bool holding_lacks_data(const struct holding *holding, const struct deploy_deployment *wanted,
			const char *node)
{
	const char *tied = wanted->placement->node;

	if (!tied[0])
		return false;
	if (holding && holding->kept.lacks_data) {
		if (strcmp(tied, node) != 0 && strcmp(tied, holding->kept.node) != 0)
			return false;
		/* An older autoscaler drops the flag. A new deployment has nothing stable. */
		return wanted->has_local_data || wanted->stable;
	}
	if (strcmp(tied, node) != 0)
		return false;
	if (holding)
		return wanted->has_local_data && !holding_is_tied_here(holding, node);
	/* An older autoscaler sets no flag. But each node hears of each deployment. */
	return wanted->has_local_data || (wanted->stable && deployment_may_have_data(wanted));
}

const char *holding_refusal(const struct holding *holding, const struct slot *slot)
{
	if (holding->kept.lacks_data)
		return holding->lost_data.text;
	if (!holding_allowed(holding, slot->bundle))
		return holding->unaccepted.code
			       ? holding->unaccepted.text
			       : "no release lets this version start any more";
	if (holding->untold.code)
		return holding->untold.text;
	return slot->refusal[0] ? slot->refusal : slot->unmet_need;
}
