/* The service Logs, and what it asks of a log's leader. */
#include "route.h"
#include "rpc.h"

#include <cell/internal/memory.h>
#include <string.h>

#define ENTRY_MAX ((size_t)2 << 20)

/* ---- the catalog ---- */

static int check_member(const struct consensus *consensus, struct cell_call *call)
{
	if (members_is_active(consensus->members))
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"named logs need a member on this node (run: cell deploy consensus --node %s)",
		consensus->node);
}

static int lead_register(struct consensus *consensus, struct cell_call *call, const void *in,
			 void *out)
{
	return catalog_register(&consensus->catalog, call, in,
				&((struct consensus_listed *)out)->index);
}

static int route_register(struct consensus *consensus, struct cell_call *call,
			  const struct consensus_listing *in, struct consensus_listed *out,
			  bool is_forwarded)
{
	const struct route route = { &consensus_leader_service,
				     "Register",
				     lead_register,
				     .group = consensus->catalog.group,
				     .is_change = in->drop != 0,
				     .is_own = !is_forwarded };

	return route_call(consensus, call, &route, in, out);
}

int rpc_register(struct cell_call *call, void *self, const struct consensus_listing *in,
		 struct consensus_listed *out)
{
	int err = members_check_fellow(call);

	return err ? err : route_register(self, call, in, out, true);
}

int rpc_update_catalog(struct consensus *consensus, struct cell_call *call,
		       const struct consensus_listing *listing)
{
	static const struct consensus_listing none = { .owner = "", .name = "" };
	struct consensus_listed listed = { 0 };
	int err = check_member(consensus, call);

	if (!err)
		err = route_register(consensus, call, listing ? listing : &none, &listed,
				     false);
	return err ? err : catalog_await(&consensus->catalog, call, listed.index);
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

static int drop(struct cell_call *call, void *self, const struct logs_log *in,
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
					  .first = entries->first(entries->self),
					  .committed = group_applied(log->group),
					  .followed = log->n_followers > 0,
					  .is_here = true };

	for (size_t i = 0; i < members.n_members; i++)
		status.voters += members.members[i].votes;
	return status;
}

static int list(struct cell_call *call, void *self, const struct logs_list_request *,
		struct logs_log_list *out)
{
	const struct catalog *catalog = &((struct consensus *)self)->catalog;
	const struct named_log *log;
	struct logs_log_status *logs;
	int err = rpc_update_catalog(self, call, NULL);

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

/* ---- leading ---- */

static int lead_yield(struct consensus *consensus, struct cell_call *call, const void *in,
		      void *)
{
	const struct consensus_claim *claim = in;
	const struct named_log *log = catalog_find(&consensus->catalog, claim->group);

	/* If the transfer fails, the caller hears who leads, and may ask again. */
	if (log && !log->n_followers && claim->member != consensus->record->member)
		(void)group_transfer(log->group, call, claim->member);
	return 0;
}

static int route_yield(struct consensus *consensus, struct cell_call *call,
		       const struct named_log *log, uint64_t member)
{
	const struct route route = { &consensus_leader_service, "Yield", lead_yield,
				     .group = log->group };
	struct consensus_yielded yielded;

	return route_call(consensus, call, &route,
			  &(struct consensus_claim){ .group = log->number, .member = member },
			  &yielded);
}

int rpc_yield(struct cell_call *call, void *self, const struct consensus_claim *in,
	      struct consensus_yielded *)
{
	struct named_log *log;
	int err = members_check_fellow(call);

	if (!err)
		err = rpc_find_log(self, call, in->group, true, &log);
	return err ? err : route_yield(self, call, log, in->member);
}

static uint64_t last_of(const struct named_log *log)
{
	const struct raft_log *entries = group_log(log->group);

	return entries->last(entries->self);
}

static int lead(struct cell_call *call, void *self, const struct logs_log *in,
		struct logs_leadership *out)
{
	struct consensus *consensus = self;
	struct named_log *log;
	int err = rpc_find_log(consensus, call, in->log, false, &log);

	if (!err)
		err = route_yield(consensus, call, log, consensus->record->member);
	if (err)
		return err;
	out->node = group_leader_node(log->group);
	if (!group_leads(log->group) || !group_status(log->group).is_ready)
		return 0;
	out->term = log->lead_term = group_status(log->group).hard.term;
	out->last = last_of(log);
	log->lead_instance = cell_call_peer(call)->instance;
	return 0;
}

static int hand_over(struct cell_call *call, void *self, const struct logs_log *in,
		     struct logs_done *)
{
	struct named_log *log;
	int err = rpc_find_log(self, call, in->log, false, &log);

	return err || !group_leads(log->group) ? err : group_transfer(log->group, call, 0);
}

static int check_proposal(const struct named_log *log, struct cell_call *call,
			  const struct logs_proposal *in)
{
	if (in->n_data > ENTRY_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "data: %zu bytes; an entry has at most %zu", in->n_data,
				   ENTRY_MAX);
	if (in->term != group_status(log->group).hard.term)
		return cell_refuse(call, CELL_ABORTED, "term %" PRIu64 " is over", in->term);
	if (in->previous != last_of(log))
		return cell_refuse(call, CELL_ABORTED,
				   "previous: %" PRIu64 ", but the last entry is %" PRIu64,
				   in->previous, last_of(log));
	return 0;
}

static int append(struct cell_call *call, void *self, const struct logs_proposal *in,
		  struct logs_position *out)
{
	struct named_log *log;
	int err = rpc_find_log(self, call, in->log, false, &log);

	if (err)
		return err;
	if (!in->term || in->term != log->lead_term ||
	    cell_call_peer(call)->instance != log->lead_instance)
		return cell_refuse(call, CELL_ABORTED,
				   "the caller does not lead in term %" PRIu64 ": call Lead",
				   in->term);
	err = check_proposal(log, call, in);
	if (!err)
		err = group_propose(log->group, call, in->data, in->n_data, NULL);
	/* Later appends build on this one. They must not fit by chance. */
	if (err && err != CELL_UNAVAILABLE && !cell_call_is_cancelled(call))
		log->lead_term = 0;
	*out = (struct logs_position){ .log = in->log, .index = in->previous + 1 };
	return err;
}

/* ---- reading and releasing ---- */

static int lead_barrier(struct consensus *consensus, struct cell_call *call, const void *in,
			void *out)
{
	uint64_t number = ((const struct logs_log *)in)->log;
	struct group *group = groups_find(consensus->groups, number);
	int err = group_read(group, call);

	*(struct logs_position *)out =
		(struct logs_position){ .log = number, .index = group_applied(group) };
	return err;
}

static int barrier(struct cell_call *call, void *self, const struct logs_log *in,
		   struct logs_position *out)
{
	struct route route = { &logs_service, "Barrier", .run = lead_barrier };
	struct named_log *log;
	int err = rpc_find_log(self, call, in->log, members_is_fellow(call), &log);

	if (err)
		return err;
	route.group = log->group;
	return route_call(self, call, &route, in, out);
}

static int release(struct cell_call *call, void *self, const struct logs_position *in,
		   struct logs_done *)
{
	struct named_log *log;
	int err = rpc_find_log(self, call, in->log, false, &log);

	if (err)
		return err;
	log->released = in->index;
	condition_wake(group_news(log->group));
	return 0;
}

const struct logs_handlers rpc_logs_handlers = {
	.open = rpc_open,
	.locate = rpc_locate,
	.find = rpc_find,
	.follow = rpc_follow,
	.lead = lead,
	.hand_over = hand_over,
	.append = append,
	.barrier = barrier,
	.release = release,
	.list = list,
	.drop = drop,
};
