#include "own_files.h"

#include "instances.h"

#include <cell/internal/deployment.h>
#include <stdio.h>
#include <sys/param.h>

bool own_files_exist(struct cell_call *call, const struct deploy_deployment *wanted)
{
	struct core_cell_info cell;

	if (wanted->ended || !wanted->n_revisions)
		return false;
	if (wanted->revisions[0].policy->has_cache ||
	    wanted->revisions[0].policy->is_stateless)
		return false;
	return cell_look_up(call, wanted->cell, &cell) == 0 && cell.has_files;
}

struct whereabouts {
	bool is_here, is_elsewhere;
};

static struct whereabouts whereabouts_of(const struct deploy_deployment *wanted,
					 const char *node)
{
	struct whereabouts it = { 0 };

	for (size_t r = 0; r < wanted->n_revisions; r++) {
		const struct deploy_revision *revision = &wanted->revisions[r];

		it.is_here |= deployment_share(revision, node) > 0;
		for (size_t i = 0; i < revision->n_shares; i++)
			it.is_elsewhere |= revision->shares[i].count > 0 &&
					   strcmp(revision->shares[i].node, node) != 0;
	}
	return it;
}

const char *own_files_trouble(const struct deploy_deployment *wanted, const char *node,
			      bool is_drained, struct cell_arena *arena)
{
	const char *tied = wanted->placement->node, *text;
	const struct whereabouts runs = whereabouts_of(wanted, node);
	char count[16] = "auto";

	/* A tied cell runs on two nodes only while it moves. */
	if (!runs.is_elsewhere || (runs.is_here && tied[0]))
		return NULL;
	if (!wanted->scaling)
		(void)snprintf(count, sizeof count, "%u",
			       MIN(wanted->count, wanted->revisions[0].policy->node_max));
	if (tied[0])
		text = cell_arena_printf(
			arena,
			"it is tied to %s, and does not see its files on %s. Copy what it needs, "
			"and empty the folder %s in the state directory of %s",
			tied, node, wanted->cell, node);
	else
		text = cell_arena_printf(
			arena,
			"%s its files on %s. To use them, run `%s%s%s"
			"cell scale %s %s --node %s`. If they are only a cache, add `labels = "
			"state=cache` under [cell] in its manifest, and deploy again",
			runs.is_here ? "its instances on other nodes do not see"
				     : "it runs elsewhere, without",
			node, is_drained ? "cell drain --undo " : "", is_drained ? node : "",
			is_drained ? " && " : "", wanted->cell, count, node);
	return text ?: "it does not see its files on this node";
}
