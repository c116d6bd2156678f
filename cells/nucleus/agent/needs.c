#include "needs.h"

#include "holding.h"
#include "instances.h"
#include "match.h"

#include "gateway.cell.h"

#include <cell/internal/release.h>

#define ASK_MS 1000

/* The mesh has servers, and this node shares no data with them. */
static bool is_plain_member(const struct nucleus *nucleus, struct cell_call *call)
{
	struct gateway_member_list list;
	struct core_replicas replicas;

	if (nucleus->server.is_server || core_get_replicas(call, &replicas) < 0 ||
	    replicas.n_nodes || gateway_list_members(call, &list) < 0)
		return false;
	for (size_t i = 0; i < list.n_members; i++)
		if (list.members[i].server)
			return true;
	return false;
}

static bool needs_bucket(const struct ops_declaration *item)
{
	const char *word = facts_get(facts_shipped(item->cell), "deploy", "buckets");

	return word && starts_with(item->name, word) && item->name[strlen(word)] == ' ';
}

/* NULL also if a question fails: no instance should move for that. */
static const char *need_find(const struct nucleus *nucleus, struct cell_call *call,
			     const struct ops_declarations *all)
{
	bool has_bucket = false, has_variant = false;
	struct core_cell_info image;

	for (size_t i = 0; i < all->n_items; i++) {
		has_bucket |= needs_bucket(&all->items[i]);
		has_variant |= strcmp(all->items[i].cell, "image") == 0 &&
			       starts_with(all->items[i].name, "variant ");
	}
	if (has_bucket && is_plain_member(nucleus, call))
		return "it is no server, and only servers keep buckets";
	if (has_variant && cell_look_up(call, "image", &image) == 0 && !image.name)
		return "it lacks the cell image; install the package cell-image there";
	return NULL;
}

void needs_check(struct holding *holding, struct cell_call *call)
{
	for (size_t i = 0; i < holding->wanted.n_revisions; i++) {
		struct slot *slot = &holding->slots[i];
		const struct deploy_allowed *allowed = holding_allowed(holding, slot->bundle);
		const char *before = slot->unmet_need;

		if (!allowed || !allowed->declarations)
			continue;
		slot->unmet_need = need_find(holding->nucleus, cell_within_ms(call, ASK_MS),
					     allowed->declarations);
		if (slot->unmet_need != before)
			match_wake(holding);
	}
}
