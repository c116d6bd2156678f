/*
 * A follower takes the leader's entries (3.5). Each reply says how far its log is durable and
 * equal to the leader's. So a heartbeat is answered at once, and one reply acknowledges all
 * appends that shared a write.
 */
#include "inside.h"

#include <string.h>

/* The hint lets the leader skip a whole term with each probe. */
static void refuse(struct raft *raft, const struct consensus_message *message)
{
	uint64_t hint = raft_last_up_to(raft, message->index - 1, message->index_term);

	raft_send(raft,
		  &(struct consensus_message){ .kind = CONSENSUS_MESSAGE_KIND_APPEND_REPLY,
					       .to = message->from,
					       .refused = true,
					       .index = message->index,
					       .hint = hint,
					       .index_term = raft_term_at(raft, hint),
					       .round = raft->following.round });
}

static int take_entries(struct raft *raft, const struct consensus_entry *entries, size_t n)
{
	while (n && raft_has_entry(raft, entries->index, entries->term)) {
		entries++;
		n--;
	}
	if (!n)
		return 0;
	/* No leader contradicts a committed entry, or itself. */
	if (entries->index <= MAX(raft->commit, raft->following.match))
		return CELL_INVALID_ARGUMENT;
	if (entries->index <= raft_last(raft))
		raft_truncate(raft, entries->index);
	return raft_append(raft, entries, n);
}

/* Members that have forgotten a term use it again, for other entries. */
static bool has_other_data(struct raft *raft, const struct consensus_entry *entry)
{
	const struct raft_log *log = &raft->config.log;
	struct consensus_entry own;

	if (entry->index <= raft->following.match || entry->index < raft_first(raft) ||
	    !raft_has_entry(raft, entry->index, entry->term) ||
	    !log->read(log->self, entry->index, 1, &own, 1, &raft->out->arena))
		return false;
	return own.kind != entry->kind || own.n_data != entry->n_data ||
	       (own.n_data && memcmp(own.data, entry->data, own.n_data) != 0);
}

/*
 * An index of MESSAGE that shows the loss of a committed entry; 0 = none. After a crash, the
 * owner may have applied entries of a term that we have not written. An older leader may lack
 * those, so they count only as far as this one has committed.
 */
static uint64_t find_contradiction(struct raft *raft, const struct consensus_message *message)
{
	uint64_t known = MAX(raft->settled, MIN(raft->commit, message->commit));

	if (raft_excludes(raft, known, message->index, message->index_term))
		return message->index;
	for (size_t i = 0; i < message->n_entries; i++) {
		const struct consensus_entry *entry = &message->entries[i];

		if (raft_excludes(raft, known, entry->index, entry->term) ||
		    has_other_data(raft, entry))
			return entry->index;
	}
	return 0;
}

int raft_on_append(struct raft *raft, const struct consensus_message *message)
{
	struct raft_following *following = &raft->following;
	uint64_t end = message->index + message->n_entries;
	uint64_t contradicted;
	int r;

	if (raft->role == RAFT_LEADER)
		return CELL_INVALID_ARGUMENT;
	contradicted = find_contradiction(raft, message);
	if (contradicted) {
		raft->out->contradicted = contradicted;
		return CELL_INVALID_ARGUMENT;
	}
	raft->role = RAFT_FOLLOWER;
	raft->leader = message->from;
	raft->is_removed = false;
	raft_reset_election_timer(raft);
	following->heard_ns = raft->now_ns;
	following->round = MAX(following->round, message->round);

	if (!raft_has_entry(raft, message->index, message->index_term)) {
		refuse(raft, message);
		return 0;
	}
	r = take_entries(raft, message->entries, message->n_entries);
	if (r < 0)
		return r;
	following->match = MAX(following->match, end);
	raft_commit_to(raft, MIN(message->commit, following->match));
	if (message->kind == CONSENSUS_MESSAGE_KIND_HEARTBEAT)
		following->owes_heartbeat_reply = true;
	else if (message->n_entries && end <= following->acknowledged)
		following->owes_append_reply = true; /* the first reply was lost */
	return 0;
}

void raft_on_removed(struct raft *raft, const struct consensus_message *message)
{
	/* A late message: the leader has sent more since, so we were added again. */
	if (raft->role == RAFT_LEADER || raft->commit > message->index)
		return;
	raft_become_follower(raft, message->term);
	if (raft_has_entry(raft, message->index, message->index_term))
		raft_commit_to(raft, message->index);
	raft->is_removed = true;
}

void raft_on_installed(struct raft *raft)
{
	uint64_t index = raft_first(raft) - 1, term = raft_term_at(raft, index);

	cell_assert(raft->role != RAFT_LEADER && index > raft->commit);
	if (raft->role != RAFT_FOLLOWER || term > raft->hard.term)
		raft_become_follower(raft, MAX(term, raft->hard.term));
	raft->cuts++;
	raft->durable_index = index;
	raft->commit = index;
	raft->following.match = 0;
	raft->following.acknowledged = 0;
	raft_load_members(raft);
}

void raft_follower_flush(struct raft *raft)
{
	struct raft_following *following = &raft->following;
	uint64_t index = MIN(following->match, raft->durable_index);
	bool acknowledges = index > following->acknowledged || following->owes_append_reply;

	if (!raft->leader || !(acknowledges || following->owes_heartbeat_reply))
		return;
	raft_send(raft, &(struct consensus_message){
				.kind = acknowledges ? CONSENSUS_MESSAGE_KIND_APPEND_REPLY
						     : CONSENSUS_MESSAGE_KIND_HEARTBEAT_REPLY,
				.to = raft->leader,
				.index = index,
				.round = following->round });
	following->acknowledged = index;
	following->owes_append_reply = false;
	following->owes_heartbeat_reply = false;
}
