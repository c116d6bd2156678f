/* The service Logs, and what it asks of a log's leader. */
#include "route.h"
#include "rpc.h"

#include <string.h>

#define ENTRY_MAX ((size_t)2 << 20)

/* ---- leading ---- */

static int lead_yield(struct consensus *consensus, struct cell_call *call, const void *in,
		      void *)
{
	const struct consensus_claim *claim = in;
	const struct named_log *log = catalog_find(&consensus->catalog, claim->group);
	uint64_t index;

	/* If the transfer fails, the caller hears who leads, and may ask again. */
	if (log && attendance_state(&log->attendance, &index) == CONSENSUS_OWNER_ABSENT &&
	    claim->member != consensus->record->member)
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
	int err = rpc_find_held_log(consensus, call, in->log, &log);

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
	uint64_t successor;
	int err = rpc_find_log(self, call, in->log, false, &log);

	if (err || !group_leads(log->group))
		return err;
	successor = group_successor(log->group);
	if (!successor)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"no other holder of the log '%s' has an owner that follows it",
			log->listing.name);
	attendance_rest(&log->attendance);
	return group_transfer(log->group, call, successor);
}

static int steer(struct cell_call *call, void *self, const struct logs_steering *in,
		 struct logs_done *)
{
	struct named_log *log;
	uint64_t successor;
	int err = rpc_find_log(self, call, in->log, false, &log);

	if (err || !group_leads(log->group))
		return err;
	successor = group_fit_voter(log->group, in->node);
	if (!successor)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%.64s is not ready to lead the log '%s'", in->node,
				   log->listing.name);
	return group_transfer(log->group, call, successor);
}

static int report_room(struct cell_call *call, void *self, const struct logs_room *in,
		       struct logs_outlook *out)
{
	struct named_log *log;
	int err = rpc_find_held_log(self, call, in->log, &log);

	if (err)
		return err;
	group_set_owner_full(log->group, in->is_full);
	out->has_other_leader = !group_leads(log->group) || group_next_leader(log->group);
	return 0;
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
	const struct logs_log *request = in;
	struct group *group = groups_find(consensus->groups, request->log);
	struct logs_position *position = out;
	int err = 0;

	*position = (struct logs_position){
		.log = request->log,
		.index = group_read_for(group, request->member, request->term),
	};
	if (!position->index) {
		err = group_read(group, call);
		position->index = group_applied(group);
	}
	if (!err && request->member)
		group_announce(group, request->member);
	return err;
}

/* Only a member speaks for itself. What other callers say of a term is dropped. */
static struct logs_log barrier_request(const struct consensus *consensus,
				       const struct cell_call *call,
				       const struct group *group, const struct logs_log *in)
{
	const struct consensus_member *sender = group_find_member(group, in->member);
	const struct raft_status status = group_status(group);
	struct logs_log request = { .log = in->log, .incarnation = in->incarnation };

	if (members_is_fellow(call)) {
		if (sender && strcmp(sender->node, cell_call_peer(call)->node) == 0)
			return *in;
	} else if (status.role == RAFT_FOLLOWER && status.leader) {
		request.member = consensus->record->member;
		request.term = status.hard.term;
	}
	return request;
}

static int barrier(struct cell_call *call, void *self, const struct logs_log *in,
		   struct logs_position *out)
{
	struct route route = { &logs_service, "Barrier", .run = lead_barrier };
	struct logs_log request;
	struct named_log *log;
	uint64_t seen;
	int err = rpc_find_log(self, call, in->log, members_is_fellow(call), &log);

	if (err)
		return err;
	route.group = log->group;
	seen = group_seen_committed(log->group);
	request = barrier_request(self, call, log->group, in);
	err = route_call(self, call, &route, &request, out);
	/* An owner would take its own state for wrong, and drop the only copy of those
	 * entries. */
	if (!err && out->index < seen)
		return cell_refuse(call, CELL_ABORTED,
				   "the leader lacks committed entries of the log '%s'",
				   log->listing.name);
	return err;
}

static int release(struct cell_call *call, void *self, const struct logs_position *in,
		   struct logs_done *)
{
	struct named_log *log;
	int err = rpc_find_held_log(self, call, in->log, &log);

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
	.steer = steer,
	.append = append,
	.barrier = barrier,
	.release = release,
	.place = rpc_place,
	.list = rpc_list,
	.drop = rpc_drop,
	.report_room = report_room,
};
