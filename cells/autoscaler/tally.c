#include "tally.h"

#include "place.h"

#include <string.h>

static void tally_node(struct tally *tally, const struct record *record,
		       const struct deploy_revision *revision, const struct node *node)
{
	const struct deploy_revision_report *report =
		report_revision(node_cell(node, record->wanted.cell), revision->number);
	uint32_t share = deployment_share(revision, node->name);
	struct remark refusal;

	tally->placed += share;
	tally->is_unheard |= !report;
	if (node->report && node_would_start_empty(node, &record->wanted))
		tally->refusal = place_refusal(record, revision, node);
	if (!report)
		return;
	tally->ready += report->ready < share ? report->ready : share;
	tally->instances += report->instances;
	tally->is_busy |= report->starting || (report->fetching && share);
	if (report->reason[0] && !tally->failures &&
	    (report->failures || report->ready < share))
		tally->reason = (struct remark){ node->name, .text = report->reason };
	tally->failures += report->failures;
	refusal = place_refusal(record, revision, node);
	if (refusal.node && (!tally->refusal.node || refusal.text == report->refusal ||
			     strcmp(node->name, record->wanted.placement->node) == 0))
		tally->refusal = refusal;
}

struct tally tally_take(const struct record *record, const struct deploy_revision *revision,
			const struct mesh *mesh)
{
	struct tally tally = { 0 };

	for (size_t i = 0; i < mesh->n; i++)
		if (mesh->nodes[i].state != NODE_GONE)
			tally_node(&tally, record, revision, &mesh->nodes[i]);
	return tally;
}

void tally_load(const struct record *record, uint64_t revision, const struct mesh *mesh,
		struct load *load)
{
	for (size_t i = 0; i < mesh->n; i++) {
		const struct deploy_cell_report *cell =
			node_cell(&mesh->nodes[i], record->wanted.cell);

		for (size_t r = 0; cell && r < cell->n_revisions; r++)
			if (cell->revisions[r].load &&
			    (!revision || cell->revisions[r].number == revision))
				load_add(load, cell->revisions[r].load);
	}
}

static bool node_is_settled(const struct record *record, const struct node *node)
{
	const struct deploy_cell_report *cell = node_cell(node, record->wanted.cell);

	if (!cell)
		return record->wanted.ended;
	if (cell->generation != record->wanted.generation || cell->others ||
	    cell->is_declaring)
		return false;
	for (size_t r = 0; r < record->wanted.n_revisions; r++) {
		const struct deploy_revision *revision = &record->revisions[r];
		const struct deploy_revision_report *report =
			report_revision(cell, revision->number);
		uint32_t share = deployment_share(revision, node->name);

		if (!report || report->ready != share || report->instances != share)
			return false;
	}
	return true;
}

bool tally_is_settled(const struct record *record, const struct mesh *mesh)
{
	for (size_t i = 0; i < mesh->n; i++)
		if (mesh->nodes[i].state == NODE_ANSWERS &&
		    !node_is_settled(record, &mesh->nodes[i]))
			return false;
	return true;
}
