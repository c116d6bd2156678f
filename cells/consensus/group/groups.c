/* The set of groups, and what comes to them from other members. */
#include "inside.h"

#include <cell/internal/memory.h>
#include <stdlib.h>

struct group *groups_find(const struct groups *groups, uint64_t number)
{
	struct hash_link *link = hash_first(&groups->by_number, number);

	return link ? cell_container_of(link, struct group, link) : NULL;
}

void groups_drop(struct groups *groups, uint64_t number)
{
	struct group *group = groups_find(groups, number);
	struct wal *wal = groups->config.wal;
	struct wal_group *kept;

	if (group)
		group_close(group);
	beat_set_pace(groups, NULL);
	if (wal_next_group(wal, number - 1) == number &&
	    wal_get_group(wal, number, &kept, NULL) == 0)
		wal_drop_group(kept);
}

void groups_list_peers(struct groups *groups)
{
	struct group *group;

	groups->must_list_peers = false;
	peers_unlist(groups->peers);
	/* The store's group is the first: it knows best on which node a member is. */
	list_walk(group, &groups->all, struct group, in_all)
		if (!groups->is_halted && !group->is_asleep)
			peers_list(groups->peers, group_status(group).members);
	condition_wake(groups->config.news);
}

/* All named logs change at about the same time. One heartbeat lets their former members go.
 */
void groups_note_members(struct groups *groups, const struct group *group)
{
	groups->must_list_peers = true;
	if (group->number <= GROUP_CATALOG)
		groups_list_peers(groups);
	else if (!groups->is_halted)
		peers_list(groups->peers, group_status(group).members);
}

/* A member without a leader may have missed a change of members: it listens to strangers. */
static bool listens_to(const struct groups *groups, uint64_t member)
{
	return member == groups->store->leader || groups->is_dormant ||
	       !beat_hears_leader(groups);
}

/* A pre-vote changes nothing. Its answer tells a removed member that it is one. */
static bool has_only_prevotes(const struct consensus_packet *packet)
{
	for (size_t i = 0; i < packet->n_messages; i++)
		if (packet->messages[i].kind != CONSENSUS_MESSAGE_KIND_PREVOTE)
			return false;
	return true;
}

int groups_check_sender(struct groups *groups, struct cell_call *call,
			const struct consensus_packet *packet, bool is_harmless)
{
	return peers_hear(groups->peers, cell_call_peer(call)->node, packet,
			  is_harmless || listens_to(groups, packet->from),
			  cell_error_slot(call));
}

int groups_receive(struct groups *groups, struct cell_call *call,
		   const struct consensus_packet *packet)
{
	int err;

	if (groups->is_contradicted)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this member has changes that the cluster has lost; run "
				   "`cell health` on its node");
	err = groups_check_sender(groups, call, packet, has_only_prevotes(packet));
	for (size_t i = 0; !err && !groups->is_contradicted && i < packet->n_messages; i++) {
		const struct consensus_message *message = &packet->messages[i];
		struct group *group = groups_find(groups, message->group);

		if (message->from != packet->from)
			return cell_refuse(
				call, CELL_PERMISSION_DENIED,
				"a member may not send messages for another member");
		if (group == groups->store)
			beat_hear(groups, message);
		if (!group || lead_hear(group, message))
			continue;
		(void)turn_step(group,
				&(struct raft_event){ RAFT_RECEIVE, .message = message });
		history_check(group, message);
	}
	if (!err && groups->is_cut_off && !groups->is_contradicted)
		beat_check_contact(groups);
	return err;
}

static void on_unreachable(void *userdata, uint64_t member)
{
	struct groups *groups = userdata;
	struct group *group;

	list_walk(group, &groups->all, struct group, in_all)
		(void)turn_step(group,
				&(struct raft_event){ RAFT_UNREACHABLE, .member = member });
}

void groups_halt(struct groups *groups)
{
	struct group *group;

	if (groups->is_halted)
		return;
	groups->is_halted = true;
	peers_unlist(groups->peers);
	list_walk(group, &groups->all, struct group, in_all)
		(void)turn_step(group, &(struct raft_event){ .kind = RAFT_WRITE_FAILED });
}

/* A successor needs this member's vote, so the wait is for its election. */
static struct group *handing_over(const struct groups *groups)
{
	struct group *group;

	list_walk(group, &groups->all, struct group, in_all) {
		struct raft_status status = group_status(group);

		if (group->is_resigning && (status.transfer_to || !status.leader))
			return group;
	}
	return NULL;
}

void groups_resign(struct groups *groups, struct cell_call *call)
{
	struct cell_call *limited = cell_within_ms(call, groups->config.election_ms);
	struct group *group;

	groups->has_resigned = true;
	list_walk(group, &groups->all, struct group, in_all)
		group->is_resigning = lead_hand_over(group, group_successor(group)) == 0;
	while ((group = handing_over(groups)) && condition_wait(&group->news, limited) == 0)
		;
}

int groups_new(struct groups **ret_groups, const struct groups_config *config,
	       struct cell_error *err)
{
	struct groups *groups = calloc(1, sizeof *groups);
	int r;

	if (!groups)
		return no_memory(err, "the groups");
	groups->config = *config;
	groups->ev = cell_loop_ev(config->call);
	list_init(&groups->all);
	list_init(&groups->dropped);
	r = peers_new(&groups->peers,
		      &(struct peers_config){ .call = config->call,
					      .cluster = groups->config.cluster,
					      .member = config->member,
					      .userdata = groups,
					      .on_unreachable = on_unreachable },
		      err);
	if (r < 0) {
		free(groups);
		return r;
	}
	beat_init(groups);
	turn_start(groups);
	*ret_groups = groups;
	return 0;
}

void groups_free(struct groups *groups)
{
	struct group *group;

	if (!groups)
		return;
	list_walk(group, &groups->all, struct group, in_all)
		history_save(group);
	list_move_all(&groups->all, &groups->dropped);
	list_walk(group, &groups->all, struct group, in_all)
		group_free(group);
	hash_deinit(&groups->by_number);
	peers_free(groups->peers);
	cell_arena_deinit(&groups->scratch);
	free(groups->held);
	free(groups);
}
