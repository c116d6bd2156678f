/* The methods that read or change the catalog of named logs. */
#include "route.h"
#include "rpc.h"

#include <cell/internal/memory.h>
#include <string.h>

static int check_member(const struct consensus *consensus, struct cell_call *call)
{
	if (members_is_active(consensus->members))
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"named logs need a member on this node (run: cell deploy consensus --node %s)",
		consensus->node);
}

static bool needs_placer(const struct consensus_listing *listing)
{
	return listing->placement || listing->log;
}

static int lead_register(struct consensus *consensus, struct cell_call *call, const void *in,
			 void *out)
{
	uint64_t *index = &((struct consensus_listed *)out)->index;

	return needs_placer(in) ? placer_arrange(consensus, call, in, index)
				: catalog_register(&consensus->catalog, call, in, index);
}

/* It is Arrange, too. A leader of an older release lacks that, and so ignores no placement.
 */
int rpc_register(struct cell_call *call, void *self, const struct consensus_listing *in,
		 struct consensus_listed *out)
{
	struct consensus *consensus = self;
	int err = members_check_fellow(call);

	if (!err)
		err = route_check_leader(consensus, consensus->catalog.group, call);
	return err ? err : lead_register(consensus, call, in, out);
}

static int ask_catalog(struct consensus *consensus, struct cell_call *call,
		       struct route route, const void *in)
{
	struct consensus_listed listed = { 0 };
	int err = check_member(consensus, call);

	route.service = &consensus_leader_service;
	route.group = consensus->catalog.group;
	route.is_own = true;
	if (!err)
		err = rpc_advise_upgrade(call,
					 route_call(consensus, call, &route, in, &listed));
	return err ? err : catalog_await(&consensus->catalog, call, listed.index);
}

int rpc_update_catalog(struct consensus *consensus, struct cell_call *call,
		       const struct consensus_listing *listing)
{
	static const struct consensus_listing none = { .owner = "", .name = "" };

	listing = listing ? listing : &none;
	return ask_catalog(consensus, call,
			   (struct route){ .method = needs_placer(listing) ? "Arrange"
									   : "Register",
					   .run = lead_register,
					   .is_change = listing->drop || listing->log },
			   listing);
}

static int lead_vacate(struct consensus *consensus, struct cell_call *, const void *in,
		       void *)
{
	placer_vacate(&consensus->placer, ((const struct consensus_claim *)in)->member);
	return 0;
}

int rpc_vacate(struct cell_call *call, void *self, const struct consensus_claim *in,
	       struct consensus_listed *out)
{
	struct consensus *consensus = self;
	int err = members_check_fellow(call);

	if (!err)
		err = route_check_leader(consensus, consensus->catalog.group, call);
	return err ? err : lead_vacate(consensus, call, in, out);
}

int rpc_ask_vacate(struct consensus *consensus, struct cell_call *call, uint64_t member)
{
	return ask_catalog(consensus, call,
			   (struct route){ .method = "Vacate", .run = lead_vacate },
			   &(struct consensus_claim){ .member = member });
}

static bool is_own(const struct cell_call *call, const struct named_log *log)
{
	return strcmp(cell_call_peer(call)->cell, log->listing.owner) == 0;
}

int rpc_find_log(struct consensus *consensus, struct cell_call *call, uint64_t number,
		 bool may_be_foreign, struct named_log **ret_log)
{
	struct named_log *log;
	int err = check_member(consensus, call);

	if (err && members_is_fellow(call))
		return cell_refuse(call, CELL_ABORTED, "%s does not lead", consensus->node);
	if (!err && consensus->catalog.settled < catalog_index_of(number))
		err = rpc_update_catalog(consensus, call, NULL);
	if (err)
		return err;
	log = catalog_find(&consensus->catalog, number);
	if (!log || !log->group)
		return cell_refuse(call, CELL_NOT_FOUND, "there is no log %" PRIu64, number);
	if (!may_be_foreign && !is_own(call, log))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "log %" PRIu64 " has another owner", number);
	*ret_log = log;
	return 0;
}

/* The owner deletes its state when it hears this, so the catalog must be up to date. */
int rpc_find_held_log(struct consensus *consensus, struct cell_call *call, uint64_t number,
		      struct named_log **ret_log)
{
	int err = rpc_find_log(consensus, call, number, false, ret_log);

	if (!err && !(*ret_log)->is_held)
		err = rpc_update_catalog(consensus, call, NULL);
	if (err || (*ret_log)->is_held)
		return err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"%s does not hold the log '%s' (cell consensus logs lists its nodes)",
		consensus->node, (*ret_log)->listing.name);
}

int rpc_place(struct cell_call *call, void *self, const struct logs_placing *in,
	      struct logs_done *)
{
	const struct consensus_placement placement = { .copies = in->copies,
						       .n_regions = in->n_regions,
						       .regions = in->regions };
	const struct consensus_listing listing = { .log = in->log, .placement = &placement };
	struct named_log *log;
	int err = rpc_find_log(self, call, in->log, cell_call_peer(call)->is_owner, &log);

	if (!err)
		err = placer_check(log->listing.name, &placement, cell_error_slot(call));
	return err ? err : rpc_update_catalog(self, call, &listing);
}

int rpc_drop(struct cell_call *call, void *self, const struct logs_log *in,
	     struct logs_done *)
{
	const struct consensus_listing listing = { .owner = "", .name = "", .drop = in->log };
	struct named_log *log;
	int err = rpc_find_log(self, call, in->log, cell_call_peer(call)->is_owner, &log);

	return err ? err : rpc_update_catalog(self, call, &listing);
}

static struct logs_log_status status_of(const struct named_log *log)
{
	struct consensus_members members = group_status(log->group).members;
	const struct raft_log *entries = group_log(log->group);
	struct logs_log_status status = { .log = log->number,
					  .owner = log->listing.owner,
					  .name = log->listing.name,
					  .leader = group_leader_node(log->group),
					  .followed = !list_is_empty(&log->attendance.all),
					  .is_here = log->is_held,
					  .copies = log->placement.copies,
					  .n_regions = log->placement.n_regions,
					  .regions = log->placement.regions,
					  .is_moving = log->placement.is_moving };

	if (!log->is_held) {
		status.voters = (uint32_t)log->placement.n_wanted;
		return status;
	}
	status.first = entries->first(entries->self);
	status.committed = group_applied(log->group);
	for (size_t i = 0; i < members.n_members; i++)
		status.voters += members.members[i].votes;
	return status;
}

/* This member has all of the catalog that its leader has told it of. */
static bool follows_catalog(const struct catalog *catalog)
{
	return catalog->settled && group_status(catalog->group).leader &&
	       catalog_is_settled(catalog);
}

int rpc_list(struct cell_call *call, void *self, const struct logs_list_request *in,
	     struct logs_log_list *out)
{
	const struct catalog *catalog = &((struct consensus *)self)->catalog;
	const struct named_log *log;
	struct logs_log_status *logs;
	int err;

	if (in->stale && follows_catalog(catalog))
		err = check_member(self, call);
	else
		err = rpc_update_catalog(self, call, NULL);
	if (err && (err != CELL_ABORTED || !catalog->settled))
		return err;
	logs = cell_arena_calloc(cell_arena(call), catalog->by_number.n + 1, sizeof *logs);
	if (!logs)
		return no_memory(cell_error_slot(call), "a list of logs");
	list_walk(log, &catalog->logs, struct named_log, node) {
		struct logs_log_status *status = &logs[out->n_logs];

		if (!log->group || log->is_dropped ||
		    !(is_own(call, log) || cell_call_peer(call)->is_owner))
			continue;
		*status = status_of(log);
		err = catalog_list_nodes(catalog, log, call, &status->nodes,
					 &status->n_nodes);
		if (err)
			return err;
		out->n_logs++;
	}
	out->logs = logs;
	return 0;
}
