/* What handlers ask of a group's leader, and how they wait for it. */
#include "inside.h"

static int refuse_step(struct cell_call *call, int r)
{
	switch (r) {
	case CELL_ABORTED: return cell_refuse(call, r, "this member is not the leader");
	case CELL_RESOURCE_EXHAUSTED:
		return cell_refuse(call, r,
				   "too many changes wait for a majority; try again");
	case CELL_FAILED_PRECONDITION:
		return cell_refuse(call, CELL_ABORTED, "a change of members is under way");
	default: return cell_refuse(call, r, "the log refuses it: %s", cell_status_name(r));
	}
}

static int refuse_unknown(struct cell_call *call)
{
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the leader changed before a majority had the change");
}

static int lead_step(struct group *group, const struct raft_event *event)
{
	return group->leads ? turn_step(group, event) : CELL_ABORTED;
}

/* ---- proposals and reads ---- */

static int request_wait(struct request *request, struct list *list, struct cell_call *call)
{
	int err;

	list_append(list, &request->node);
	err = cell_event_wait(call, &request->ended);
	list_unlink(&request->node);
	return err ? err : request->status;
}

void request_end(struct request *request, int status)
{
	request->status = status;
	list_unlink(&request->node);
	cell_event_set(&request->ended);
}

struct request *request_of(const struct group *group, const struct consensus_entry *entry)
{
	struct request *request = list_first(&group->proposals, struct request, node);

	return request && request->index == entry->index && request->term == entry->term
		       ? request
		       : NULL;
}

void requests_confirm(struct group *group)
{
	struct request *request;

	list_walk(request, &group->reads, struct request, node) {
		if (request->number > group->out.reads_ready)
			break;
		if (request->index == UINT64_MAX)
			request->index = group->out.read_index;
	}
}

static void end_orphans(const struct group *group, struct list *list, int status)
{
	struct request *request;

	while ((request = list_first(list, struct request, node)) &&
	       (!group->leads || request->term != group->term))
		request_end(request, status);
}

void requests_settle(struct group *group)
{
	struct request *request;

	while ((request = list_first(&group->reads, struct request, node)) &&
	       request->index <= group->applied)
		request_end(request, 0);
	end_orphans(group, &group->reads, CELL_ABORTED);
	end_orphans(group, &group->proposals, CELL_UNAVAILABLE);
}

int group_post(struct group *group, const void *data, size_t len)
{
	return lead_step(group,
			 &(struct raft_event){ RAFT_PROPOSE, .data = data, .len = len });
}

int group_propose(struct group *group, struct cell_call *call, const void *data, size_t len,
		  void *asker)
{
	struct request request = { .term = group->term, .asker = asker };
	int err = group_post(group, data, len);

	if (err)
		return refuse_step(call, err);
	request.index = group->out.proposed;
	err = request_wait(&request, &group->proposals, call);
	if (request.status)
		return refuse_unknown(call);
	/* It is in the log: a wait that failed must not read as "not done". */
	return err && !cell_call_is_cancelled(call)
		       ? cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "a change")
		       : err;
}

int group_read(struct group *group, struct cell_call *call)
{
	struct request request = { .term = group->term, .index = UINT64_MAX };
	int err = lead_step(group, &(struct raft_event){ .kind = RAFT_READ });

	if (err)
		return refuse_step(call, err);
	request.number = group->out.reads_asked;
	err = request_wait(&request, &group->reads, call);
	return err == CELL_ABORTED ? refuse_step(call, err) : err;
}

uint64_t group_read_for(struct group *group, uint64_t member, uint64_t term)
{
	if (!group->leads || !raft_confirms_read(group->raft, member, term))
		return 0;
	return group_status(group).commit;
}

void group_announce(struct group *group, uint64_t member)
{
	(void)turn_step(group, &(struct raft_event){ RAFT_ANNOUNCE, .member = member });
}

/* ---- members and leaders ---- */

int group_change(struct group *group, struct cell_call *call,
		 const struct consensus_members *members)
{
	uint64_t term = group->term;
	int err = lead_step(group, &(struct raft_event){ RAFT_CHANGE, .members = members });

	if (err)
		return refuse_step(call, err);
	while (!err) {
		struct raft_status status = group_status(group);

		if (!group->leads || status.hard.term != term)
			return refuse_unknown(call);
		if (!status.is_changing && status.members_index <= group->applied)
			break;
		err = condition_wait(&group->news, call);
	}
	return err;
}

int group_transfer(struct group *group, struct cell_call *call, uint64_t member)
{
	const struct groups_config *config = &group->groups->config;
	struct cell_call *limited = cell_within_ms(call, 2 * group_election_ms(group));
	int err = lead_step(group, &(struct raft_event){ RAFT_TRANSFER, .member = member });

	if (err == CELL_ABORTED)
		return refuse_step(call, err);
	if (err)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no other member can lead");
	while (!err && (!group->leader || group->leader == config->member))
		err = condition_wait(&group->news, limited);
	if (err || (member && group->leader != member))
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED,
				   "the other member did not become leader in time");
	return 0;
}
