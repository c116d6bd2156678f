/* Programs register only at their start, so a file keeps their offers. */
#include "catalog.h"

#include "offer.h"
#include "services.h"
#include "storage/rentals.h"

#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/zone.h>
#include <core.cell.h>
#include <cell/internal/text.h>
#include <deploy.cell.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define FILE_MAX_BYTES (4 << 20)

/* A warning may delay only few sales, and not for long. */
#define CANARY_PERIOD_MS 2000
#define CANARY_ASK_MS    200

static const char *file_path(char path[static PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/offers", cell_state_folder());
	return path;
}

static int file_load(struct cell_call *call, struct market_offer_list *ret_list)
{
	char path[PATH_MAX], *bytes;
	size_t len;
	int err = path_read(file_path(path), FILE_MAX_BYTES, cell_arena(call), &bytes, &len,
			    cell_error_slot(call));

	*ret_list = (struct market_offer_list){ 0 };
	if (err)
		return err == -ENOENT ? 0 : err;
	err = market_offer_list_type.decode(ret_list, (const uint8_t *)bytes, len, 0,
					    cell_arena(call), NULL);
	if (err)
		return cell_refuse(
			call, CELL_DATA_LOSS,
			"%s is damaged; remove it, and restart the cells with offers", path);
	return 0;
}

static int file_save(struct cell_call *call, const struct market_offer_list *list)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &market_offer_list_type, list);
	char path[PATH_MAX];
	int err;

	if (!bytes.at || bytes.len > FILE_MAX_BYTES)
		return no_memory(cell_error_slot(call), "%zu offers", list->n_offers);
	err = path_put(file_path(path), bytes.at, bytes.len, 0600,
		       PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	return err ? path_fail(cell_error_slot(call), err, "write", path) : 0;
}

/* ---- instances ---- */

struct instances {
	uint32_t node_pid;
	const struct core_instance_info *items;
	size_t n;
};

static int instances_list(struct cell_call *call, const char *program, struct instances *all)
{
	struct core_list_request request = { .cell = program };
	struct core_instance_page page;
	struct core_node_status node;
	int err = core_status(call, &node);

	if (err)
		return err;
	all->node_pid = node.pid;
	do {
		err = core_list_instances(call, &request, &page);
		for (size_t i = 0; !err && i < page.n_instances; i++) {
			request.after = page.instances[i].instance;
			err = cell_append(call, all->n, all->items, page.instances[i]);
		}
		if (err)
			return err;
	} while (page.more);
	return 0;
}

static const struct core_instance_info *instance_find(const struct instances *all,
						      const char *program, uint64_t id)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->items[i].instance == id && strcmp(all->items[i].cell, program) == 0)
			return &all->items[i];
	return NULL;
}

/* A node numbers its instances anew at each start, so its pid must match, too. */
static enum core_instance_state offer_state(const struct instances *all,
					    const struct market_offer *offer)
{
	const struct core_instance_info *info =
		instance_find(all, offer->program, offer->instance);

	if (!info || all->node_pid != offer->node_pid)
		return CORE_INSTANCE_STATE_GONE;
	return info->state;
}

int catalog_list(struct market *market, struct cell_call *call, const char *program,
		 struct market_offer_list *ret_list)
{
	const int64_t now_s = cell_time_seconds(cell_time_now());
	struct instances instances = { 0 };
	struct market_offer_list stored;
	int err = file_load(call, &stored);

	*ret_list = (struct market_offer_list){ 0 };
	if (!err && stored.n_offers)
		err = instances_list(call, program, &instances);
	for (size_t i = 0; !err && i < stored.n_offers; i++) {
		struct market_offer offer = stored.offers[i];

		if (offer_state(&instances, &offer) != CORE_INSTANCE_STATE_READY)
			continue;
		offer.open =
			hours_contain(offer.hours, now_s + zone_offset(offer.zone, now_s));
		err = cell_append(call, ret_list->n_offers, ret_list->offers, offer);
	}
	if (err || *program)
		return err;
	return rentals_offer(market, call, ret_list);
}

/* ---- rollouts ---- */

/* 0 if it is not deployed, or has ended. */
static uint64_t revision_of(const struct instances *all, const char *program, uint64_t id)
{
	const struct core_instance_info *info = instance_find(all, program, id);

	if (!info || !info->n_labels)
		return 0;
	return strtoull(text_after(info->labels[0], "revision=") ?: "", NULL, 10);
}

static size_t revision_count(const uint64_t *revisions, size_t n, uint64_t revision)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += revisions[i] == revision;
	return count;
}

/* Draw one of the N REVISIONS by their weights. *CHOSEN stays if none has a weight. */
static int revision_draw(struct cell_call *call, const char *program,
			 const uint64_t *revisions, size_t n, uint64_t *chosen)
{
	struct deploy_deployment deployment = { 0 };
	struct deploy_copies copies;
	uint32_t total = 0;
	const int err = deploy_agent_list(call, &copies);

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "the shares of a rollout");
	for (size_t i = 0; i < copies.n_deployments; i++)
		if (strcmp(copies.deployments[i].cell, program) == 0)
			deployment = copies.deployments[i];
	for (size_t i = 0; i < deployment.n_revisions; i++) {
		const struct deploy_revision *it = &deployment.revisions[i];

		if (!revision_count(revisions, n, it->number))
			continue;
		total += it->weight;
		if (randombytes_uniform(total) < it->weight)
			*chosen = it->number;
	}
	return 0;
}

static bool is_canary(const struct deploy_deployment *deployment, uint64_t revision)
{
	const struct deploy_rollout *rollout = deployment->rollout;

	if (!rollout || !rollout->from || rollout->to != revision)
		return false;
	for (size_t i = 0; i < deployment->n_revisions; i++)
		if (deployment->revisions[i].number == revision)
			return deployment->revisions[i].weight < 100;
	return false;
}

/* The instance ID has no rival of another version. Warn if it is a canary. */
static void canary_check(struct market *market, struct cell_call *call, const char *program,
			 uint64_t id)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t *warned = &market->warned_canaries[id % CANARY_SLOTS];
	struct instances instances = { 0 };
	struct deploy_copies copies;
	uint64_t revision;

	if (*warned == id || now_ms < market->canary_check_due_ms)
		return;
	market->canary_check_due_ms = now_ms + CANARY_PERIOD_MS;
	call = cell_within_ms(call, CANARY_ASK_MS);
	if (instances_list(call, program, &instances) < 0)
		return;
	revision = revision_of(&instances, program, id);
	if (!revision || deploy_agent_list(call, &copies) < 0)
		return;
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];

		if (strcmp(it->cell, program) != 0 || !is_canary(it, revision))
			continue;
		*warned = id;
		cell_log(
			CELL_LOG_WARN, MARKET_CELL, "share_exceeded",
			"program=%s reason=\"only the new version sells on this node, so it gets all sales here\"",
			program);
	}
}

int catalog_choose(struct market *market, struct cell_call *call, const char *program,
		   const uint64_t *ids, size_t n, uint64_t *ret_id)
{
	uint64_t *revisions = cell_arena_calloc(cell_arena(call), n, sizeof *revisions);
	struct instances instances = { 0 };
	uint64_t chosen, turn;
	size_t n_chosen;
	int err = 0;

	if (!revisions)
		return no_memory(cell_error_slot(call), "%zu instances", n);
	if (n > 1)
		err = instances_list(call, program, &instances);
	for (size_t i = 0; i < n; i++)
		revisions[i] = revision_of(&instances, program, ids[i]);
	chosen = revisions[0];
	if (!err && revision_count(revisions, n, chosen) < n)
		err = revision_draw(call, program, revisions, n, &chosen);
	if (err)
		return err;
	n_chosen = revision_count(revisions, n, chosen);
	cell_assert(n_chosen > 0);
	if (n_chosen == n)
		canary_check(market, call, program, ids[0]);
	turn = market->n_orders++ % n_chosen;
	for (size_t i = 0; i < n; i++)
		if (revisions[i] == chosen && turn-- == 0)
			*ret_id = ids[i];
	return 0;
}

/* ---- a program starts ---- */

static int offer_add(struct cell_call *call, struct market_offer_list *list,
		     const struct core_instance_info *info, struct market_offer offer)
{
	struct strbuf tag = strbuf_new(cell_arena(call));

	strbuf_put(&tag, "%s", info->cell);
	if (*offer.capability)
		strbuf_put(&tag, ":%s", offer.capability);
	for (size_t i = 0; i < info->n_capabilities; i++)
		strbuf_put(&tag, ":%s", info->capabilities[i]);
	if (tag.failed)
		return no_memory(cell_error_slot(call), "an offer");
	offer.capability = tag.text;
	offer.program = info->cell;
	offer.instance = info->instance;
	return zone_check(offer.zone, cell_error_slot(call))
		       ?: cell_append(call, list->n_offers, list->offers, offer);
}

/* Store the caller's N OFFERS, and drop those of instances that have ended. */
static int offers_replace(struct cell_call *call, struct market_offer *offers, size_t n)
{
	const struct cell_peer *caller = cell_call_peer(call);
	struct market_offer_list stored = { 0 }, next = { 0 };
	struct instances instances = { 0 };
	const struct core_instance_info *info;
	int err = instances_list(call, "", &instances) ?: file_load(call, &stored);

	if (err)
		return err;
	info = instance_find(&instances, caller->cell, caller->instance);
	if (!info)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only a cell of this node can make offers; start it with `cell run`");
	for (size_t i = 0; !err && i < stored.n_offers; i++)
		if (stored.offers[i].instance != info->instance &&
		    offer_state(&instances, &stored.offers[i]) != CORE_INSTANCE_STATE_GONE)
			err = cell_append(call, next.n_offers, next.offers, stored.offers[i]);
	for (size_t i = 0; !err && i < n; i++) {
		offers[i].node_pid = instances.node_pid;
		err = offer_add(call, &next, info, offers[i]);
	}
	return err ?: file_save(call, &next);
}

static int on_register(struct cell_call *call, void *self, const struct ops_schema_report *in)
{
	struct market *market = self;
	struct market_offer *offers = NULL;
	size_t n = 0;
	int err = market_check_local(call)
			  ?: offers_read(in, cell_arena(call), &offers, &n,
					 cell_error_slot(call));

	if (!err)
		err = task_lock_take(&market->catalog_lock, call);
	if (err)
		return err;
	err = offers_replace(call, offers, n);
	task_lock_release(&market->catalog_lock);
	cell_event_set(&market->wake);
	return err ?: market_enable(market, call);
}

const struct deliver_deliverer_handlers market_deliverer = { .register_ = on_register };
