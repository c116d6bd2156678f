#include "place.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MIN(a, b) ((a) < (b) ? (a) : (b))

/* One revision on one node. */
struct seat {
	uint32_t share, target;
	uint32_t ready;  /* of its share */
	uint32_t room;   /* the most that it may have */
	bool is_listed;  /* it has a share, be it 0 */
	bool keeps_copy; /* of the bundle */
	bool has_instances;
};

/* One node. The members from `has_files` on order the nodes, the most important first. */
struct row {
	struct node *node;
	struct seat seats[DEPLOYMENT_REVISIONS_MAX];
	uint32_t taken; /* the targets that are set so far */

	bool has_files;  /* true is better; only if that counts */
	int64_t current; /* more is better: its share of the revision, and whether it has one
			  */
	int64_t replacing; /* more is better: older instances, less newer ones */
	uint32_t nearness; /* less is better, as for the rest; only if that counts most */
	uint32_t scarcity; /* of memory, in powers of two */
	uint32_t busy;
	uint32_t distance;
};

const char *remark_text(struct remark remark, struct cell_arena *arena)
{
	if (remark.tied)
		return cell_arena_printf(
			       arena,
			       "the deployment runs only on %s; if that is lost, see cell-servers(7)",
			       remark.tied)
			       ?: remark.text;
	if (!remark.label)
		return remark.text;
	return cell_arena_printf(
		       arena,
		       "it lacks the label %s (set it in `labels` of its node.conf, in place of any other value, and send SIGHUP to the pid in its cellcore.pid)",
		       remark.label)
		       ?: remark.text;
}

/* A drain would start it elsewhere without its files. */
static bool keeps_singleton(const struct record *record, const struct node *node)
{
	const struct deploy_cell_report *report = node_cell(node, record->wanted.cell);

	if (!report || !report->has_files || record->wanted.placement->node[0])
		return false;
	for (size_t r = 0; r < record->wanted.n_revisions; r++)
		if (deployment_share(&record->revisions[r], node->name))
			return record->revisions[0].policy->singleton;
	return false;
}

struct remark place_refusal(const struct record *record,
			    const struct deploy_revision *revision, const struct node *node)
{
	const struct deploy_placement *placement = record->wanted.placement;
	const struct deploy_policy *policy = revision->policy;
	const struct deploy_revision_report *report =
		report_revision(node_cell(node, record->wanted.cell), revision->number);
	const char *label =
		node_missing_label(node, placement->labels, placement->n_labels)
			?: node_missing_label(node, policy->labels, policy->n_labels);
	struct remark refusal = { .node = node->name };

	if (placement->node[0] && strcmp(placement->node, node->name) != 0)
		refusal = (struct remark){ .node = node->name,
					   .text = "the deployment is tied to another node",
					   .tied = placement->node };
	else if (label)
		refusal = (struct remark){ .node = node->name,
					   .text = "it lacks a label",
					   .label = label };
	else if (node->report->drained && !keeps_singleton(record, node))
		refusal.text = "it is drained (`cell drain --undo` ends that)";
	else if (node_would_start_empty(node, &record->wanted))
		refusal.text = "it lacks the cell's local data; see cell-servers(7)";
	else if (!report)
		refusal = (struct remark){ .node = node->name,
					   .text = "it has not heard of the revision yet",
					   .is_unheard = true };
	else if (report->refusal[0])
		refusal.text = report->refusal;
	else
		refusal.node = NULL;
	return refusal;
}

/* ---- what is ---- */

static void seat_read(struct seat *seat, const struct record *record,
		      const struct deploy_revision *revision, const struct node *node)
{
	const struct deploy_revision_report *report =
		report_revision(node_cell(node, record->wanted.cell), revision->number);

	if (node->state == NODE_GONE) {
		*seat = (struct seat){ 0 };
	} else if (node->state == NODE_SILENT) {
		seat->room = seat->share;
		seat->has_instances = seat->is_listed;
	} else if (!place_refusal(record, revision, node).node) {
		seat->room = node->report->memory_free_bytes < PLACE_FREE_MIN_BYTES
				     ? seat->share
				     : revision->policy->node_max;
	} else if (!record->wanted.placement->node[0] &&
		   place_refusal(record, revision, node).is_unheard) {
		/* After a restore, the share tells which node has got the cell's files. */
		seat->room = seat->share;
	}
	if (report) {
		seat->ready = MIN(report->ready, seat->share);
		seat->has_instances = report->instances > 0;
	}
}

static void row_rank(struct row *row, const struct deploy_placement *placement)
{
	const struct deploy_report *report = row->node->report;

	while (row->distance < placement->n_nearest &&
	       strcmp(placement->nearest[row->distance], row->node->name) != 0)
		row->distance++;
	row->nearness = placement->is_near ? row->distance : 0;
	row->scarcity = (uint32_t)__builtin_clzll(report ? report->memory_free_bytes | 1 : 1);
	row->busy = row->node->instances;
}

static void rows_read(struct row *rows, const struct record *record, struct mesh *mesh)
{
	for (size_t r = 0; r < record->wanted.n_revisions; r++) {
		const struct deploy_revision *revision = &record->revisions[r];

		for (size_t i = 0; i < revision->n_shares; i++) {
			struct node *node = mesh_find(mesh, revision->shares[i].node);

			if (!node)
				continue;
			rows[node - mesh->nodes].seats[r] =
				(struct seat){ .share = revision->shares[i].count,
					       .is_listed = true };
			node->instances -= MIN(node->instances, revision->shares[i].count);
		}
	}
	for (size_t i = 0; i < mesh->n; i++) {
		rows[i].node = &mesh->nodes[i];
		row_rank(&rows[i], record->wanted.placement);
		for (size_t r = 0; r < record->wanted.n_revisions; r++)
			seat_read(&rows[i].seats[r], record, &record->revisions[r],
				  rows[i].node);
	}
}

/* ---- what should be ---- */

static int best_first(const void *left, const void *right)
{
	const struct row *a = *(struct row *const *)left, *b = *(struct row *const *)right;

	if (a->has_files != b->has_files)
		return a->has_files ? -1 : 1;
	if (a->current != b->current)
		return a->current > b->current ? -1 : 1;
	if (a->replacing != b->replacing)
		return a->replacing > b->replacing ? -1 : 1;
	if (a->nearness != b->nearness)
		return a->nearness < b->nearness ? -1 : 1;
	if (a->scarcity != b->scarcity)
		return a->scarcity < b->scarcity ? -1 : 1;
	if (a->busy != b->busy)
		return a->busy < b->busy ? -1 : 1;
	if (a->distance != b->distance)
		return a->distance < b->distance ? -1 : 1;
	return a < b ? -1 : 1;
}

/* Let those of the N rows of ORDER come first that have files of CELL, if one says so. */
static void rows_note_files(struct row **order, size_t n, const char *cell, bool counts)
{
	bool is_known = false;

	for (size_t i = 0; i < n; i++) {
		const struct deploy_cell_report *report = node_cell(order[i]->node, cell);

		/* A node without a report has room only if it runs the cell. */
		order[i]->has_files = !report || report->has_files;
		is_known |= report && report->has_files;
	}
	for (size_t i = 0; i < n; i++)
		order[i]->has_files &= counts && is_known;
}

/* The rows with room for WANTED of revision R, the best first, in ORDER. Returns how many. */
static size_t rows_order(struct row *rows, size_t n_rows, const struct record *record,
			 size_t r, uint32_t wanted, struct row **order)
{
	/* In a rollout, the new instances follow the old ones. */
	const bool is_replacing = record->wanted.rollout && record->wanted.stable;
	bool stays = false;
	size_t n = 0;

	for (struct row *row = rows; row < rows + n_rows; row++) {
		if (row->seats[r].room == 0)
			continue;
		/* A singleton that runs may have newer data than the files of another node. */
		stays |= record->revisions[r].policy->singleton && row->seats[r].ready;
		row->current = 2 * (int64_t)row->seats[r].share + row->seats[r].is_listed;
		row->replacing = -(int64_t)row->taken;
		for (size_t older = r + 1; older < DEPLOYMENT_REVISIONS_MAX; older++)
			row->replacing += row->seats[older].share;
		order[n++] = row;
	}
	rows_note_files(order, n, record->wanted.cell, wanted < n && !is_replacing && !stays);
	qsort(order, n, sizeof(struct row *), best_first);
	return n;
}

/* Deal WANTED instances of revision R to the N rows of ORDER, one round after the other. */
static void deal(struct row **order, size_t n, size_t r, uint32_t wanted, uint32_t node_max)
{
	for (bool has_room = true; has_room && wanted > 0;) {
		has_room = false;
		for (size_t i = 0; i < n && wanted > 0; i++) {
			struct seat *seat = &order[i]->seats[r];

			if (seat->target == seat->room || order[i]->taken >= node_max)
				continue;
			seat->target++;
			order[i]->taken++;
			wanted--;
			has_room = true;
		}
	}
}

/* As deal(), but by the goals of revision R. 0 or -ENOMEM. */
static int deal_by_goals(struct row **order, size_t n, size_t r, uint32_t wanted,
			 uint32_t node_max, const struct record *record,
			 struct place_memory *memory, uint64_t now_ms,
			 struct cell_arena *arena)
{
	struct choice choice = {
		.goals = goals_of(&record->revisions[r]),
		.placement = record->wanted.placement,
		.locality = &memory->locality,
		.candidates = cell_arena_calloc(arena, n + 1, sizeof(struct candidate)),
		.n = n,
	};

	if (!choice.candidates)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		choice.candidates[i] = (struct candidate){
			.node = order[i]->node,
			.share = order[i]->seats[r].share,
			.room = MIN(order[i]->seats[r].room, node_max - order[i]->taken),
			.newer = order[i]->taken,
		};
	choose_nodes(&choice, wanted);
	if (!record->wanted.rollout && !memory->locality.failure)
		choose_moves(&choice, &memory->plans, now_ms);
	for (size_t i = 0; i < n; i++) {
		order[i]->seats[r].target = choice.candidates[i].target;
		order[i]->taken += choice.candidates[i].target;
	}
	return 0;
}

static bool is_in_use(const struct record *record, size_t r)
{
	const struct deploy_rollout *rollout = record->wanted.rollout;
	uint64_t number = record->revisions[r].number;

	return number == record->wanted.stable ||
	       (rollout && rollout->to == number &&
		rollout->phase != DEPLOY_PHASE_ROLLING_BACK);
}

/* ---- the way there ---- */

/* Raise ROW's shares. Where the node is full, surplus instances go first: in place. */
static void row_raise(struct row *row, size_t n_revisions, uint32_t node_max)
{
	uint32_t sum = 0;

	for (struct seat *seat = row->seats; seat < row->seats + n_revisions; seat++) {
		if (seat->share < seat->target)
			seat->share = seat->target;
		sum += seat->share;
	}
	for (struct seat *seat = row->seats; seat < row->seats + n_revisions; seat++) {
		uint32_t over =
			sum > node_max ? MIN(sum - node_max, seat->share - seat->target) : 0;

		seat->share -= over;
		seat->ready = MIN(seat->ready, seat->share);
		sum -= over;
	}
}

/* Retire what is not ready, and up to *SPARE ready ones. */
static void seat_lower(struct seat *seat, uint32_t *spare)
{
	uint32_t surplus = seat->ready > seat->target ? seat->ready - seat->target : 0;
	uint32_t retired = MIN(surplus, *spare);

	*spare -= retired;
	seat->share = seat->target + surplus - retired;
}

static bool awaits_instance(const struct row *rows, size_t n_rows, size_t n_revisions)
{
	for (const struct row *row = rows; row < rows + n_rows; row++)
		for (size_t r = 0; r < n_revisions; r++)
			if (row->seats[r].target && !row->seats[r].ready)
				return true;
	return false;
}

static void rows_lower(struct row *rows, size_t n_rows, const struct record *record,
		       const uint32_t *wanted)
{
	size_t n_revisions = record->wanted.n_revisions;
	uint32_t ready = 0, spare, all = UINT32_MAX;
	bool is_unused[DEPLOYMENT_REVISIONS_MAX];

	for (size_t r = 0; r < n_revisions; r++) {
		is_unused[r] = wanted[r] == 0 && record->revisions[r].weight == 0;
		for (size_t i = 0; !is_unused[r] && i < n_rows; i++)
			ready += rows[i].seats[r].ready;
	}
	spare = ready > record->wanted.count ? ready - record->wanted.count : 0;
	/* With goals, an instance on one node does not stand in for the first on another. */
	if (goals_choose_nodes(goals_wanted(&record->wanted)) &&
	    awaits_instance(rows, n_rows, n_revisions))
		spare = 0;
	for (size_t r = n_revisions; r-- > 0;) {
		/* A revision without weight gets calls only while no other is ready. */
		bool is_free = is_unused[r] && (ready > 0 || record->wanted.count == 0);

		for (size_t i = 0; i < n_rows; i++)
			seat_lower(&rows[i].seats[r], is_free ? &all : &spare);
	}
}

/* Whether ROW has an instance, and is to keep none. */
static bool row_must_leave(const struct row *row, size_t n_revisions)
{
	bool has_instance = false;

	for (const struct seat *seat = row->seats; seat < row->seats + n_revisions; seat++) {
		if (seat->target || (seat->room && row->node->state == NODE_SILENT))
			return false;
		has_instance |= seat->share || (seat->is_listed && seat->has_instances);
	}
	return has_instance;
}

/*
 * A singleton cannot start beside itself. So if another node will take it, it ends first.
 * Returns whether the start must wait for that.
 */
static bool singleton_vacate(struct row *rows, size_t n_rows, size_t n_revisions)
{
	bool has_new_place = false, must_wait = false;

	for (const struct row *row = rows; row < rows + n_rows; row++)
		for (size_t r = 0; r < n_revisions; r++)
			has_new_place |= row->seats[r].target > row->seats[r].ready;
	for (struct row *row = rows; has_new_place && row < rows + n_rows; row++) {
		if (!row_must_leave(row, n_revisions))
			continue;
		for (size_t r = 0; r < n_revisions; r++)
			row->seats[r].share = 0;
		must_wait = true;
	}
	return must_wait;
}

static int shares_write(struct deploy_revision *revision, const struct row *rows,
			size_t n_rows, size_t r, struct cell_arena *arena)
{
	struct deploy_share *shares = cell_arena_alloc(arena, n_rows * sizeof *shares);

	if (!shares)
		return -ENOMEM;
	revision->shares = shares;
	revision->n_shares = 0;
	for (const struct row *row = rows; row < rows + n_rows; row++) {
		const struct seat *seat = &row->seats[r];

		if (seat->share || seat->keeps_copy ||
		    (seat->is_listed && seat->has_instances))
			shares[revision->n_shares++] =
				(struct deploy_share){ row->node->name, seat->share };
		row->node->instances += seat->share;
	}
	return 0;
}

int place(struct record *record, struct mesh *mesh, struct place_memory *memory,
	  uint64_t now_ms, const uint32_t *wanted, uint32_t *ret_room,
	  struct cell_arena *arena)
{
	struct row *rows = cell_arena_calloc(arena, mesh->n + 1, sizeof *rows);
	struct row **order = cell_arena_alloc(arena, (mesh->n + 1) * sizeof(struct row *));
	size_t n_revisions = record->wanted.n_revisions;
	uint32_t node_max = UINT32_MAX;
	int err = 0;

	if (!rows || !order)
		return -ENOMEM;
	if (record->wanted.rollout || !record->wanted.count)
		memory->plans.n = 0;
	rows_read(rows, record, mesh);
	for (size_t r = 0; r < n_revisions; r++)
		if (wanted[r] > 0)
			node_max = MIN(node_max, record->revisions[r].policy->node_max);
	for (size_t r = 0; r < n_revisions; r++) {
		size_t n = rows_order(rows, mesh->n, record, r, wanted[r], order);

		if (wanted[r] && goals_choose_nodes(goals_of(&record->revisions[r])))
			err = deal_by_goals(order, n, r, wanted[r], node_max, record, memory,
					    now_ms, arena);
		else
			deal(order, n, r, wanted[r], node_max);
		if (err)
			return err;
		ret_room[r] = 0;
		for (size_t i = 0; i < n; i++) {
			ret_room[r] += order[i]->seats[r].room;
			order[i]->seats[r].keeps_copy =
				i < PLACE_COPIES && is_in_use(record, r);
		}
	}
	if (!n_revisions || !record->revisions[0].policy->singleton ||
	    !singleton_vacate(rows, mesh->n, n_revisions)) {
		for (size_t i = 0; i < mesh->n; i++)
			row_raise(&rows[i], n_revisions, node_max);
		rows_lower(rows, mesh->n, record, wanted);
	}
	for (size_t r = 0; !err && r < n_revisions; r++)
		err = shares_write(&record->revisions[r], rows, mesh->n, r, arena);
	return err;
}
