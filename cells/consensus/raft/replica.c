/*
 * A leader brings one member's log in line with its own (3.5, 10.2.2).
 *
 * No timer resends entries. A heartbeat names the last entry that was sent: the member
 * refuses it if an append was lost, and its answer replaces any reply that was lost.
 */
#include "inside.h"

/* In one message. It bounds the scratch memory when entries are tiny. */
#define BATCH_ENTRIES_MAX 512

/*
 * The logs seem to match up to INDEX. That entry is sent too, so that the member can compare
 * it: a term is used twice if a member has started from an older copy of its files.
 */
static uint64_t probe_from(const struct raft *raft, uint64_t index)
{
	return MAX(index, raft_first(raft));
}

void raft_replica_init(const struct raft *raft, struct raft_replica *replica)
{
	*replica = (struct raft_replica){ .flow = RAFT_PROBING,
					  .next = probe_from(raft, raft_last(raft)),
					  .since_ns = raft->now_ns };
}

static void set_flow(struct raft_replica *replica, enum raft_flow flow, uint64_t next)
{
	replica->flow = flow;
	replica->next = next;
	replica->is_probe_sent = false;
	replica->sent_commit = 0;
	raft_window_release(&replica->window, UINT64_MAX);
}

static struct raft_replica *find_replica(struct raft *raft, uint64_t member)
{
	struct raft_peer *peer =
		raft->role == RAFT_LEADER ? raft_find_peer(raft, member) : NULL;

	return peer ? &peer->replica : NULL;
}

static void ask_for_snapshot(struct raft *raft, struct raft_replica *replica, uint64_t member)
{
	struct raft_output *out = raft->out;

	set_flow(replica, RAFT_PROBING, raft_first(raft));
	replica->is_probe_sent = true;
	if (raft->now_ns < replica->snapshot_after_ns || out->n_lags == RAFT_MEMBERS_MAX)
		return;
	replica->flow = RAFT_SNAPSHOTTING;
	out->lags[out->n_lags++] = member;
}

static void on_refused(struct raft *raft, struct raft_replica *replica,
		       const struct consensus_message *message)
{
	bool is_current =
		message->index == replica->next - 1 ||
		(replica->flow == RAFT_PIPELINING && message->index > replica->match);
	uint64_t index;

	if (replica->flow == RAFT_SNAPSHOTTING || message->hint >= message->index)
		return;
	/* Compaction can move the probe on faster than the member answers. */
	if (!is_current &&
	    !(message->index > replica->match && message->index < raft_first(raft)))
		return;
	index = raft_last_up_to(raft, message->hint, message->index_term);
	/* A member whose damaged log was cut has less than it acknowledged. */
	replica->match = MIN(replica->match, index);
	if (index + 1 < raft_first(raft))
		ask_for_snapshot(raft, replica, message->from);
	else
		set_flow(replica, RAFT_PROBING,
			 MAX(probe_from(raft, index), replica->match + 1));
}

static void on_accepted(struct raft_replica *replica, uint64_t index)
{
	replica->match = MAX(replica->match, index);
	raft_window_release(&replica->window, index);
	if (replica->flow == RAFT_PIPELINING)
		replica->next = MAX(replica->next, index + 1);
	else if (index + 1 >= replica->next)
		set_flow(replica, RAFT_PIPELINING, replica->match + 1);
}

void raft_on_reply(struct raft *raft, const struct consensus_message *message)
{
	struct raft_replica *replica = find_replica(raft, message->from);

	if (!replica || message->index > raft_last(raft) ||
	    message->round > raft->reads.asked)
		return;
	replica->heard_ns = raft->now_ns;
	replica->round = MAX(replica->round, message->round);
	if (message->refused)
		on_refused(raft, replica, message);
	else
		on_accepted(replica, message->index);
	raft_leader_advance(raft);
}

void raft_on_unreachable(struct raft *raft, uint64_t member)
{
	struct raft_replica *replica = find_replica(raft, member);

	if (!replica)
		return;
	if (replica->flow == RAFT_PIPELINING)
		set_flow(replica, RAFT_PROBING, replica->match + 1);
	if (replica->is_quick)
		raft->reads.sent = raft->reads.done; /* repeat the round with the others */
	replica->is_quick = false;
}

/* The snapshot may be from an earlier term, so INDEX only says where to probe. */
void raft_on_snapshot_sent(struct raft *raft, uint64_t member, uint64_t index)
{
	struct raft_replica *replica = find_replica(raft, member);

	if (!replica || replica->flow != RAFT_SNAPSHOTTING)
		return;
	set_flow(replica, RAFT_PROBING, MIN(index, raft->commit) + 1);
	if (!index)
		replica->snapshot_after_ns = raft->now_ns + raft->config.election_ns;
}

void raft_announce(struct raft *raft, uint64_t member)
{
	raft_each_peer(peer, raft) {
		if (!member || peer->id == member)
			peer->replica.needs_commit = true;
		if (peer->id == member && peer->replica.next <= raft->commit)
			peer->replica.is_awaited = true;
	}
}

static void send_next(struct raft *raft, struct raft_peer *peer,
		      enum consensus_message_kind kind, const struct consensus_entry *entries,
		      size_t n)
{
	uint64_t before = peer->replica.next - 1;

	raft_send(raft, &(struct consensus_message){ .kind = kind,
						     .to = peer->id,
						     .index = before,
						     .index_term = raft_term_at(raft, before),
						     .commit = raft->commit,
						     .round = raft->reads.asked,
						     .n_entries = n,
						     .entries = entries });
	peer->replica.sent_commit = MIN(raft->commit, before + n);
}

/* Send one message of entries. False if there are none, or they cannot be read now. */
static bool send_entries(struct raft *raft, struct raft_peer *peer)
{
	const struct raft_config *config = &raft->config;
	struct raft_replica *replica = &peer->replica;
	uint64_t missing = raft_last(raft) + 1 - replica->next;
	size_t room = MIN(config->batch_bytes, config->window_bytes - replica->window.bytes);
	size_t n = MIN(missing, BATCH_ENTRIES_MAX), bytes = 0;
	struct consensus_entry *entries;

	entries = n ? raft_output_entries(raft->out, n) : NULL;
	if (!entries)
		return false;
	n = config->log.read(config->log.self, replica->next, room, entries, n,
			     &raft->out->arena);
	if (!n)
		return false;
	send_next(raft, peer, CONSENSUS_MESSAGE_KIND_APPEND, entries, n);
	if (replica->flow == RAFT_PIPELINING) {
		for (size_t i = 0; i < n; i++)
			bytes += entries[i].n_data;
		replica->next += n;
		raft_window_add(&replica->window, replica->next - 1, bytes);
	}
	return true;
}

static bool has_room(const struct raft *raft, const struct raft_replica *replica)
{
	return replica->flow == RAFT_PIPELINING &&
	       replica->window.bytes < raft->config.window_bytes &&
	       replica->window.messages < raft->config.window_messages;
}

/* Probe at the start of the log. Only a refusal starts a snapshot: the member is up then. */
static void skip_compacted(const struct raft *raft, struct raft_replica *replica)
{
	uint64_t first = raft_first(raft);

	if (replica->next >= first)
		return;
	if (replica->flow == RAFT_PIPELINING)
		set_flow(replica, RAFT_PROBING, first);
	else
		replica->next = first;
}

static uint64_t batch_ns_of(const struct raft *raft, const struct raft_replica *replica)
{
	if (replica->is_awaited)
		return raft->config.batch_ns;
	return MAX(raft->config.batch_ns, raft->config.unread_batch_ns);
}

/* Whether its new entries wait for more. If so, a tick is due when they must go. */
static bool put_off(struct raft *raft, const struct raft_replica *replica)
{
	struct raft_leading *leading = &raft->leading;
	uint64_t at_ns = replica->sent_ns + batch_ns_of(raft, replica);

	if (!replica->is_spare || leading->transfer_to || raft->now_ns >= at_ns ||
	    replica->next > raft_last(raft))
		return false;
	if (!leading->batch_at_ns || at_ns < leading->batch_at_ns)
		leading->batch_at_ns = at_ns;
	return true;
}

void raft_replica_flush(struct raft *raft, struct raft_peer *peer)
{
	struct raft_replica *replica = &peer->replica;

	skip_compacted(raft, replica);
	if (replica->flow == RAFT_PROBING && !replica->is_probe_sent) {
		replica->is_probe_sent = true;
		if (!send_entries(raft, peer))
			replica->needs_heartbeat = true;
	}
	while (has_room(raft, replica) && !put_off(raft, replica) && send_entries(raft, peer)) {
		if (replica->next <= raft_last(raft))
			continue;
		replica->sent_ns = raft->now_ns;
		replica->is_awaited = false;
	}
	if (replica->needs_heartbeat)
		send_next(raft, peer, CONSENSUS_MESSAGE_KIND_HEARTBEAT, NULL, 0);
	else if (replica->needs_commit &&
		 replica->sent_commit < MIN(raft->commit, replica->next - 1))
		send_next(raft, peer, CONSENSUS_MESSAGE_KIND_APPEND, NULL,
			  0); /* needs no reply */
	replica->needs_heartbeat = false;
	replica->needs_commit = false;
}
