/* The service Consensus: what the consensus cells of other nodes ask. */
#include "inside.h"

#include <cell/internal/node.h>
#include <string.h>

bool members_is_fellow(const struct cell_call *call)
{
	return strcmp(cell_call_peer(call)->cell, "consensus") == 0;
}

int members_check_fellow(struct cell_call *call)
{
	return members_is_fellow(call)
		       ? 0
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "only consensus cells may call this method");
}

static int check_member(const struct members *members, struct cell_call *call)
{
	int err = members_check_fellow(call);

	if (!err && !members->groups)
		err = cell_refuse(call, CELL_FAILED_PRECONDITION, "%s is not a member",
				  members->config.node);
	return err;
}

static int exchange(struct cell_call *call, void *self, struct consensus_packet_source *in,
		    struct consensus_exchanged *)
{
	struct members *members = self;
	const struct consensus_packet *packet;
	int err = check_member(members, call);

	cell_idle_begin(call);
	while (!err && (packet = consensus_packet_recv(in)))
		err = groups_receive(members->groups, call, packet);
	cell_idle_end(call);
	return err;
}

static int install(struct cell_call *call, void *self, struct consensus_chunk_source *in,
		   struct consensus_installed *)
{
	struct members *members = self;
	const struct consensus_chunk *first;
	int err = check_member(members, call);

	if (err)
		return err;
	cell_idle_begin(call);
	first = consensus_chunk_recv(in);
	err = first ? groups_install(members->groups, call, first, in)
		    : cell_refuse(call, CELL_INVALID_ARGUMENT, "the snapshot is empty");
	cell_idle_end(call);
	return err;
}

/* Others hear only what is on the disk. */
static int answer(struct members *members, struct cell_call *call,
		  struct consensus_standing *out)
{
	int err = members->groups ? 0 : members_settle(members, cell_error_slot(call));

	found_standing(&members->found, out);
	out->places_logs = true;
	out->keeps_homes = true;
	out->wants_five = true;
	out->instance = members->instance;
	if (members->store) {
		const struct raft_log *log = group_log(members->store);

		out->last_index = log->last(log->self);
		out->last_term = log->term(log->self, out->last_index);
	}
	if (err || !members_is_active(members))
		return err;
	out->leader_node = leader_node(members);
	out->term = group_status(members->store).hard.term;
	out->in_contact = !groups_are_cut_off(members->groups);
	return 0;
}

/* The same, after what may have changed this node's next step. */
static int answer_change(struct members *members, struct cell_call *call,
			 struct consensus_standing *out)
{
	condition_wake(&members->asked);
	condition_wake(members->config.news);
	return answer(members, call, out);
}

static int ask(struct cell_call *call, void *self, const struct consensus_question *in,
	       struct consensus_standing *out)
{
	struct members *members = self;
	int err = members_check_fellow(call);

	if (err)
		return err;
	if (in->seeks)
		admit_seeker(members, cell_call_peer(call)->node);
	/* If the voters are gone, this node keeps the seeker waiting, and must say so. */
	if (in->seeks && found_lacks_vote(&members->found.record))
		leader_doubt(members);
	return answer(members, call, out);
}

static int survey(struct cell_call *call, void *self, const struct consensus_question *,
		  struct consensus_answers *out)
{
	struct members *members = self;
	struct consensus_standing *standings;
	size_t n;
	int err;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the owner of a node may do this");
	err = round_survey(call, members->config.call, members->config.node, &standings, &n);
	if (err)
		return err;
	out->doubt = contact_doubt(members, call) ?: "";
	err = answer(members, call, &standings[n]);
	standings[n].node = members->config.node;
	out->standings = standings;
	out->n_standings = n + 1;
	return err;
}

static int promise(struct cell_call *call, void *self, const struct consensus_founding *in,
		   struct consensus_standing *out)
{
	struct members *members = self;
	int err = members_check_fellow(call);

	if (err)
		return err;
	found_serve_promise(&members->found, cell_call_peer(call)->node, in);
	return answer_change(members, call, out);
}

static int release(struct cell_call *call, void *self, const struct consensus_founding *in,
		   struct consensus_standing *out)
{
	struct members *members = self;
	int err = members_check_fellow(call);

	if (err)
		return err;
	found_serve_release(&members->found, in);
	return answer_change(members, call, out);
}

static int invite(struct cell_call *call, void *self, const struct consensus_invitation *in,
		  struct consensus_standing *out)
{
	struct members *members = self;
	int err = members_check_fellow(call);

	if (!err && in->n_cluster != 16)
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "a cluster without a name");
	if (!err)
		err = found_serve_invite(&members->found, in->cluster, cell_error_slot(call));
	if (!err)
		err = members_set_wanted(members, true, cell_error_slot(call));
	return err ? err : answer_change(members, call, out);
}

const struct consensus_handlers members_handlers = {
	.exchange = exchange,
	.install = install,
	.ask = ask,
	.promise = promise,
	.release = release,
	.invite = invite,
	.survey = survey,
};
