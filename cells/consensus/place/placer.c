#include "placer.h"

#include "../rpc/route.h"
#include "layout.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/region.h>
#include <string.h>

#define REGION_MAX 63
#define LABELS_MS  1000
/* Members often come in groups. Logs move when they have not changed for so long. */
#define CALM_MS 2000
/* A member whose removal was begun, and not asked for again, gets copies after so long. */
#define LEAVING_MS (10 * 60 * 1000)

/* The voters and the placed logs, in memory of a call. */
struct survey {
	struct layout layout;
	struct consensus_member members[RAFT_MEMBERS_MAX];
	struct named_log **logs;
	uint64_t term; /* of the catalog */
};

int placer_check(const char *name, const struct consensus_placement *placement,
		 struct cell_error *err)
{
	const char *const *regions = placement->regions;
	const char *home = catalog_home_of(name);

	if (home && (!placement->copies || placement->n_regions != 1 ||
		     strcmp(regions[0], home) != 0))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "all copies of the log '%s' stay in the region '%s'", name,
				 home);
	if (placement->copies > RAFT_MEMBERS_MAX || placement->n_regions > RAFT_MEMBERS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: a log has at most %d",
				 placement->n_regions > RAFT_MEMBERS_MAX ? "regions"
									 : "copies",
				 RAFT_MEMBERS_MAX);
	for (size_t i = 0; i < placement->n_regions; i++) {
		if (!*regions[i] || strlen(regions[i]) > REGION_MAX)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "regions: a name has 1 to %d bytes", REGION_MAX);
		for (size_t j = 0; j < i; j++)
			if (strcmp(regions[i], regions[j]) == 0)
				return cell_fail(err, CELL_INVALID_ARGUMENT,
						 "regions: '%s' is named twice", regions[i]);
	}
	return 0;
}

/* ---- what there is ---- */

/* A node without a resolver knows only its own labels. */
static int list_labels(struct cell_call *call, struct nucleus_node_list *ret_nodes,
		       const char **ret_own)
{
	struct core_node_status status;
	int err = core_status(call = cell_within_ms(call, LABELS_MS), &status);

	if (err)
		return err;
	*ret_own = region_among(status.labels, cell_arena(call));
	return *status.resolver ? nucleus_nodes(call, ret_nodes) : 0;
}

static const char *region_of(const struct nucleus_node_list *nodes, const char *name)
{
	for (size_t i = 0; i < nodes->n_nodes; i++) {
		const struct nucleus_node *node = &nodes->nodes[i];

		if (strcmp(node->name, name) != 0)
			continue;
		for (size_t j = 0; j < node->n_labels; j++)
			if (strcmp(node->labels[j].key, "region") == 0)
				return node->labels[j].value;
		return node->state == NUCLEUS_NODE_STATE_ALIVE ? "" : NULL;
	}
	return NULL;
}

static bool has_regions(const struct catalog *catalog)
{
	const struct named_log *log;

	list_walk(log, &catalog->logs, struct named_log, node)
		if (log->placement.n_regions)
			return true;
	return false;
}

static bool is_leaving(const struct placer *placer, uint64_t member)
{
	for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++)
		if (placer->leavers[i].member == member &&
		    placer->leavers[i].until_ms > clock_ms(CLOCK_MONOTONIC))
			return true;
	return false;
}

void placer_vacate(struct placer *placer, uint64_t member)
{
	struct placer_leaver *leaver = placer->leavers;

	for (size_t i = 0; i < RAFT_MEMBERS_MAX && leaver->member != member; i++)
		if (placer->leavers[i].member == member ||
		    placer->leavers[i].until_ms < leaver->until_ms)
			leaver = &placer->leavers[i];
	*leaver = (struct placer_leaver){ member, clock_ms(CLOCK_MONOTONIC) + LEAVING_MS };
}

static int survey_members(struct survey *survey, const struct consensus *consensus,
			  struct cell_call *call, bool needs_regions)
{
	struct nucleus_node_list nodes = { 0 };
	struct layout *layout = &survey->layout;
	struct consensus_members all;
	const char *own = NULL;
	int err = needs_regions ? list_labels(call, &nodes, &own) : 0;

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_ABORTED,
				 "the labels of the nodes");
	all = group_status(consensus->store.group).members;
	for (size_t i = 0; i < all.n_members; i++) {
		struct consensus_member member = all.members[i];

		if (!member.votes)
			continue;
		member.node = cell_arena_strdup(cell_arena(call), member.node);
		if (!member.node)
			return no_memory(cell_error_slot(call), "the members");
		survey->members[layout->n_members] = (struct consensus_member){
			.id = member.id, .node = member.node, .votes = true
		};
		layout->members[layout->n_members++] = (struct layout_member){
			.region = member.id == consensus->record->member
					  ? own
					  : region_of(&nodes, member.node),
			.is_leaving = is_leaving(&consensus->placer, member.id),
			.is_silent = !groups_hear(consensus->groups, member.id),
		};
	}
	return 0;
}

/* LOG shall have the copies or regions of DESIRED. NULL: a new log. */
static void survey_add(struct survey *survey, struct named_log *log, const char *name,
		       const struct consensus_placement *desired)
{
	const bool has_home = catalog_home_of(name) && desired->n_regions;
	struct layout *layout = &survey->layout;
	uint32_t holders = 0;

	for (size_t i = 0; log && i < layout->n_members; i++)
		holders |= (uint32_t)catalog_wants(log, survey->members[i].id) << i;
	survey->logs[layout->n_logs] = log;
	layout->logs[layout->n_logs++] = (struct layout_log){ .copies = desired->copies,
							      .regions = desired->regions,
							      .n_regions = desired->n_regions,
							      .holders = holders,
							      .has_home = has_home };
}

/* All placed logs but SKIPPED. There is room for one more. */
static int survey_take(struct survey *survey, struct consensus *consensus,
		       struct cell_call *call, const struct named_log *skipped,
		       bool needs_regions)
{
	const struct catalog *catalog = &consensus->catalog;
	struct cell_arena *arena = cell_arena(call);
	struct named_log *log;
	int err;

	*survey = (struct survey){ .term = group_status(catalog->group).hard.term };
	err = survey_members(survey, consensus, call, needs_regions || has_regions(catalog));
	if (err)
		return err;
	survey->logs = cell_arena_calloc(arena, catalog->by_number.n + 1,
					 sizeof(struct named_log *));
	survey->layout.logs = cell_arena_calloc(arena, catalog->by_number.n + 1,
						sizeof *survey->layout.logs);
	if (!survey->logs || !survey->layout.logs)
		return no_memory(cell_error_slot(call), "a plan");
	list_walk(log, &catalog->logs, struct named_log, node)
		if (log != skipped && !log->is_dropped && catalog_is_placed(&log->placement))
			survey_add(survey, log, log->listing.name, &log->placement);
	return 0;
}

/* ---- entries of the catalog ---- */

/* Write what the plan says of its log I. LISTING has that log's number, or a new name. */
static int record(struct consensus *consensus, struct cell_call *call,
		  const struct survey *survey, size_t i, struct consensus_listing listing)
{
	const struct layout_log *planned = &survey->layout.logs[i];
	const struct named_log *log = survey->logs[i];
	struct consensus_member members[RAFT_MEMBERS_MAX];
	struct consensus_members first = { .members = members };
	uint64_t wanted[RAFT_MEMBERS_MAX], holders[RAFT_MEMBERS_MAX];
	struct consensus_placement placement = { .copies = planned->copies,
						 .n_regions = planned->n_regions,
						 .regions = planned->regions,
						 .wanted = wanted,
						 .holders = holders };

	if (!planned->wanted ||
	    group_status(consensus->catalog.group).hard.term != survey->term)
		return cell_refuse(call, CELL_ABORTED, "a change of members is under way");
	for (size_t m = 0; m < survey->layout.n_members; m++) {
		const struct consensus_member *member = &survey->members[m];
		bool is_wanted = planned->wanted >> m & 1;

		if (is_wanted) {
			wanted[placement.n_wanted++] = member->id;
			members[first.n_members++] = *member;
		}
		if (is_wanted || (log && catalog_holds(log, member->id)))
			holders[placement.n_holders++] = member->id;
	}
	placement.is_moving = log != NULL;
	listing.members = log ? NULL : &first;
	listing.placement = &placement;
	return catalog_propose(&consensus->catalog, call, &listing);
}

/* A member of an older release would bring the log to all members when it leads. */
static int check_releases(const struct survey *survey, struct cell_call *call, bool has_home)
{
	for (size_t i = 0; i < survey->layout.n_members; i++) {
		struct consensus_standing standing;

		if (survey->layout.members[i].is_silent ||
		    route_ask(call, survey->members[i].node, &standing) != 0)
			continue;
		if (has_home && !standing.keeps_homes)
			return cell_refuse(call, CELL_FAILED_PRECONDITION, OLDER_THAN_HOMES,
					   survey->members[i].node);
		if (!standing.places_logs)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s runs an older release, which keeps each named log "
				"on all members: upgrade Cell there",
				survey->members[i].node);
	}
	return 0;
}

static int check_regions(const struct layout *layout, struct cell_call *call,
			 const struct consensus_placement *desired)
{
	for (size_t i = 0; i < desired->n_regions; i++)
		if (layout_members_in(layout, desired->regions[i]))
			return 0;
	if (!desired->n_regions)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"no member of the consensus cluster is in the region '%s'%s: add "
		"region=%s to `labels` in a member's node.conf, and send SIGHUP to the pid in its cellcore.pid",
		desired->regions[0], desired->n_regions > 1 ? " or the others" : "",
		desired->regions[0]);
}

/* LOG is NULL for a new one. */
static int place(struct consensus *consensus, struct cell_call *call, struct named_log *log,
		 const struct consensus_listing *listing)
{
	const struct consensus_placement *desired = listing->placement;
	const char *name = log ? log->listing.name : listing->name;
	const bool has_home = catalog_home_of(name);
	struct survey survey;
	int err = survey_take(&survey, consensus, call, log, desired->n_regions);

	if (!err)
		err = check_regions(&survey.layout, call, desired);
	if (!err &&
	    (!survey.layout.n_logs || (has_home && !groups_have_home(consensus->groups))))
		err = check_releases(&survey, call, has_home);
	if (err)
		return err;
	survey_add(&survey, log, name, desired);
	layout_make(&survey.layout);
	return record(consensus, call, &survey, survey.layout.n_logs - 1, *listing);
}

static int arrive(struct catalog *catalog, struct cell_call *call,
		  const struct named_log *log)
{
	struct consensus_placement placement = log->placement;

	placement.holders = placement.wanted;
	placement.n_holders = placement.n_wanted;
	placement.is_moving = false;
	return catalog_propose(catalog, call,
			       &(struct consensus_listing){ .log = log->number,
							    .placement = &placement });
}

static int arrange(struct consensus *consensus, struct cell_call *call,
		   const struct consensus_listing *listing)
{
	struct catalog *catalog = &consensus->catalog;
	struct named_log *log = catalog_find(catalog, listing->log);
	int err;

	if (listing->log && !log)
		return cell_refuse(call, CELL_NOT_FOUND, "there is no log %" PRIu64,
				   listing->log);
	if (log && listing->arrived)
		return listing->arrived == log->placed_at ? arrive(catalog, call, log) : 0;
	if (!listing->placement)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "placement: it is missing");
	if (log)
		return catalog_is_placed(listing->placement)
			       ? place(consensus, call, log, listing)
			       : catalog_propose(catalog, call, listing);
	if (catalog_find_name(catalog, listing->owner, listing->name))
		return 0;
	err = catalog_check_room(catalog, call);
	return err ? err : place(consensus, call, NULL, listing);
}

int placer_arrange(struct consensus *consensus, struct cell_call *call,
		   const struct consensus_listing *listing, uint64_t *ret_index)
{
	struct group *group = consensus->catalog.group;
	int err = task_lock_take(&consensus->placer.lock, call);

	if (err)
		return err;
	err = catalog_await_own(&consensus->catalog, call);
	if (!err)
		err = arrange(consensus, call, listing);
	task_lock_release(&consensus->placer.lock);
	if (!err)
		*ret_index = group_applied(group);
	return err;
}

/* ---- upkeep ---- */

static void report_regions(const struct survey *survey, struct trouble *trouble)
{
	const struct layout *layout = &survey->layout;

	for (size_t i = 0; i < layout->n_members; i++)
		if (!layout->members[i].region && layout->n_logs)
			return trouble_clear(trouble, TROUBLE_REGION);
	for (size_t i = 0; i < layout->n_logs; i++)
		for (size_t j = 0; j < layout->logs[i].n_regions; j++) {
			const char *region = layout->logs[i].regions[j];

			if (!layout_members_in(layout, region))
				return trouble_set(
					trouble, TROUBLE_REGION,
					"the log '%.40s' has no copy in the region '%s': add a "
					"member whose node.conf has region=%s in `labels`",
					survey->logs[i]->listing.name, region, region);
		}
	trouble_clear(trouble, TROUBLE_REGION);
}

static bool is_calm(struct placer *placer, const struct survey *survey)
{
	uint64_t hash = survey->term, now_ms = clock_ms(CLOCK_MONOTONIC);

	for (size_t i = 0; i < survey->layout.n_members; i++)
		hash = hash_text(hash ^ survey->members[i].id,
				 survey->layout.members[i].region ?: "?");
	if (hash != placer->members_hash)
		placer->changed_ms = now_ms;
	placer->members_hash = hash;
	return now_ms - placer->changed_ms >= CALM_MS;
}

static void replan(struct consensus *consensus, struct cell_call *call, struct survey *survey)
{
	int err = 0;

	layout_make(&survey->layout);
	for (size_t i = 0; !err && i < survey->layout.n_logs; i++) {
		const struct layout_log *planned = &survey->layout.logs[i];
		const struct named_log *log = survey->logs[i];

		if (planned->has_home && !planned->wanted)
			continue;
		/* The second: it wants a member that has left the cluster. */
		if (planned->wanted != planned->holders ||
		    (size_t)__builtin_popcount(planned->holders) != log->placement.n_wanted)
			err = record(consensus, call, survey, i,
				     (struct consensus_listing){ .log = log->number });
	}
}

void placer_look(struct consensus *consensus, struct cell_call *call)
{
	struct catalog *catalog = &consensus->catalog;
	struct placer *placer = &consensus->placer;
	struct survey survey;
	bool leads;

	/* A removed member may be added again. */
	for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++)
		if (!group_find_member(consensus->store.group, placer->leavers[i].member))
			placer->leavers[i].until_ms = 0;
	if (task_lock_take(&placer->lock, call))
		return;
	leads = group_leads(catalog->group) && catalog_is_settled(catalog);
	if (survey_take(&survey, consensus, call, NULL, false) == 0) {
		report_regions(&survey, &consensus->trouble);
		if (is_calm(placer, &survey) && leads)
			replan(consensus, call, &survey);
	}
	task_lock_release(&placer->lock);
}
