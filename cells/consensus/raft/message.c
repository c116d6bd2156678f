/* Messages in and out: what is well-formed, what a term means, what must wait for the disk.
 */
#include "inside.h"

static bool must_wait_for_disk(const struct raft *raft,
			       const struct consensus_message *message)
{
	switch (message->kind) {
	case CONSENSUS_MESSAGE_KIND_PREVOTE:
	case CONSENSUS_MESSAGE_KIND_PREVOTE_REPLY: return false;
	case CONSENSUS_MESSAGE_KIND_VOTE_REPLY: return true;
	default: return !raft_is_term_durable(raft);
	}
}

void raft_send(struct raft *raft, const struct consensus_message *message)
{
	struct raft_send *send = raft_output_send(raft->out);

	if (!send)
		return;
	send->after_write = must_wait_for_disk(raft, message);
	send->message = *message;
	send->message.group = raft->config.group;
	send->message.from = raft->config.id;
	if (!message->term)
		send->message.term = raft->hard.term;
}

static bool entry_is_valid(const struct consensus_entry *entry, struct cell_arena *arena)
{
	struct consensus_members members;

	if (entry->kind != CONSENSUS_ENTRY_KIND_MEMBERS)
		return entry->kind == CONSENSUS_ENTRY_KIND_DATA ||
		       entry->kind == CONSENSUS_ENTRY_KIND_NOTHING;
	return entry->n_data &&
	       consensus_members_type.decode(&members, entry->data, entry->n_data, 0, arena,
					     NULL) == 0 &&
	       raft_members_are_valid(&members);
}

static bool message_is_valid(const struct raft *raft, const struct consensus_message *message)
{
	uint64_t term = MAX(message->index_term, 1);

	if (message->group != raft->config.group || message->to != raft->config.id ||
	    !message->from || message->from == raft->config.id)
		return false;
	if ((unsigned)message->kind > CONSENSUS_MESSAGE_KIND_REMOVED ||
	    message->term > RAFT_NUMBER_MAX || message->index > RAFT_NUMBER_MAX ||
	    message->index_term > message->term)
		return false;
	for (size_t i = 0; i < message->n_entries; i++) {
		const struct consensus_entry *entry = &message->entries[i];

		if (entry->index != message->index + 1 + i || entry->term < term ||
		    entry->term > message->term || !entry_is_valid(entry, &raft->out->arena))
			return false;
		term = entry->term;
	}
	return true;
}

/* An old leader must learn our term. Pre-votes would never tell it, and we would stay out. */
static void on_older_term(struct raft *raft, const struct consensus_message *message)
{
	if (message->kind == CONSENSUS_MESSAGE_KIND_HEARTBEAT ||
	    message->kind == CONSENSUS_MESSAGE_KIND_APPEND)
		raft_send(raft, &(struct consensus_message){
					.kind = CONSENSUS_MESSAGE_KIND_HEARTBEAT_REPLY,
					.to = message->from });
}

static int on_current_term(struct raft *raft, const struct consensus_message *message)
{
	switch (message->kind) {
	case CONSENSUS_MESSAGE_KIND_HEARTBEAT:
	case CONSENSUS_MESSAGE_KIND_APPEND: return raft_on_append(raft, message);
	case CONSENSUS_MESSAGE_KIND_HEARTBEAT_REPLY:
	case CONSENSUS_MESSAGE_KIND_APPEND_REPLY: raft_on_reply(raft, message); break;
	case CONSENSUS_MESSAGE_KIND_VOTE: raft_on_vote(raft, message); break;
	case CONSENSUS_MESSAGE_KIND_VOTE_REPLY:
		if (raft->role == RAFT_CANDIDATE && !message->refused)
			raft_on_granted(raft, message->from);
		break;
	case CONSENSUS_MESSAGE_KIND_TAKE_OVER:
		if (raft->role != RAFT_LEADER && raft->may_campaign)
			raft_campaign(raft, true);
		break;
	case CONSENSUS_MESSAGE_KIND_REMOVED: raft_on_removed(raft, message); break;
	default: break;
	}
	return 0;
}

int raft_receive(struct raft *raft, const struct consensus_message *message)
{
	if (!message_is_valid(raft, message))
		return CELL_INVALID_ARGUMENT;

	/* A pre-vote and its grant name a term that has not begun. */
	if (message->kind == CONSENSUS_MESSAGE_KIND_PREVOTE) {
		raft_on_prevote(raft, message);
		return 0;
	}
	if (message->kind == CONSENSUS_MESSAGE_KIND_PREVOTE_REPLY && !message->refused) {
		if (raft->role == RAFT_PRECANDIDATE && message->term == raft->hard.term + 1)
			raft_on_granted(raft, message->from);
		return 0;
	}
	/* No candidate may depose a live leader, unless that leader asked for it (4.2.3). */
	if (message->kind == CONSENSUS_MESSAGE_KIND_VOTE && !message->forced &&
	    raft_has_live_leader(raft))
		return 0;

	if (message->term < raft->hard.term) {
		on_older_term(raft, message);
		return 0;
	}
	if (message->term > raft->hard.term)
		raft_become_follower(raft, message->term);
	return on_current_term(raft, message);
}
