/* Terms and votes (3.4). A member starts a term only after it has won a pre-vote (9.6). */
#include "inside.h"

#include <cell/internal/random.h>

void raft_reset_election_timer(struct raft *raft)
{
	uint64_t election_ns = raft->config.election_ns;

	raft->election_at_ns =
		raft->now_ns + election_ns + random_next(&raft->random) % election_ns;
}

static void vote_for(struct raft *raft, uint64_t member)
{
	cell_assert(!raft->hard.vote || raft->hard.vote == member);
	raft->must_write_hard |= raft->hard.vote != member;
	raft->hard.vote = member;
	raft_reset_election_timer(raft);
}

void raft_become_follower(struct raft *raft, uint64_t term)
{
	cell_assert(term >= raft->hard.term);
	if (raft->role == RAFT_LEADER) {
		raft->is_removed = !raft_find_peer(raft, raft->config.id);
		raft->leading = (struct raft_leading){ 0 };
		raft_reads_fail(raft);
		raft_reset_election_timer(raft);
	}
	if (term > raft->hard.term) {
		raft->hard = (struct raft_hard){ .term = term };
		raft->must_write_hard = true;
		raft->following = (struct raft_following){ 0 };
	}
	raft->role = RAFT_FOLLOWER;
	raft->leader = 0;
}

static uint64_t measure_self(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer);
}

static uint64_t measure_granted(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer) || peer->has_granted;
}

bool raft_is_sole_voter(const struct raft *raft)
{
	return raft_quorum(raft, measure_self);
}

bool raft_has_live_leader(const struct raft *raft)
{
	return raft->role == RAFT_LEADER ||
	       (raft->leader &&
		raft->now_ns < raft->following.heard_ns + raft->config.election_ns);
}

static void ask_voters(struct raft *raft, enum consensus_message_kind kind, uint64_t term,
		       bool is_forced)
{
	struct consensus_message request = { .kind = kind,
					     .term = term,
					     .forced = is_forced };

	request.index = raft_last(raft);
	request.index_term = raft_term_at(raft, request.index);
	raft_each_peer(peer, raft) {
		peer->has_granted = false;
		request.to = peer->id;
		if ((peer->votes || peer->voted) && !raft_is_self(raft, peer))
			raft_send(raft, &request);
	}
}

void raft_campaign(struct raft *raft, bool is_forced)
{
	raft_become_follower(raft, raft->hard.term + 1);
	raft->role = RAFT_CANDIDATE;
	vote_for(raft, raft->config.id);
	if (raft_is_sole_voter(raft))
		raft_become_leader(raft);
	else
		ask_voters(raft, CONSENSUS_MESSAGE_KIND_VOTE, raft->hard.term, is_forced);
}

void raft_on_election_timeout(struct raft *raft)
{
	raft_reset_election_timer(raft);
	raft->leader = 0;
	/* Another term would only queue up behind the one that waits for the disk. */
	if (!raft_is_term_durable(raft))
		return;
	if (raft_is_sole_voter(raft)) {
		raft_campaign(raft, false);
		return;
	}
	/* A learner asks too, but ignores grants: a leader tells it if it was removed. */
	raft->role = raft->may_campaign ? RAFT_PRECANDIDATE : RAFT_FOLLOWER;
	if (raft->may_campaign || !raft->is_removed)
		ask_voters(raft, CONSENSUS_MESSAGE_KIND_PREVOTE, raft->hard.term + 1, false);
}

/* Whether the candidate's log has all that ours may have committed (3.6.1). */
static bool is_up_to_date(const struct raft *raft, const struct consensus_message *message)
{
	uint64_t last = raft_last(raft), term = raft_term_at(raft, last);

	return message->index_term == term ? message->index >= last
					   : message->index_term > term;
}

/* A candidate with another history would put all members that share ours out of service. */
static bool is_fit(const struct raft *raft, const struct consensus_message *message)
{
	return is_up_to_date(raft, message) &&
	       !raft_excludes(raft, raft->settled, message->index, message->index_term);
}

/*
 * A follower can tell, too: the sender may not know the leader. A follower that lags can be
 * wrong about a new member that still catches up. The leader's next message corrects that.
 */
static bool was_removed(struct raft *raft, const struct consensus_message *message)
{
	if (raft_find_peer(raft, message->from))
		return false;
	if (raft->role == RAFT_LEADER)
		return raft_is_ready(raft);
	return raft_has_live_leader(raft) && !raft_is_changing(raft) &&
	       raft_term_at(raft, raft->commit) == raft->hard.term &&
	       !is_up_to_date(raft, message);
}

/*
 * A member that gets batches often lacks the last entries, so it cannot win. If its time-out
 * comes first, those that refuse it do not wait for their own. Several of them must not start
 * at once, or they would split the votes.
 */
static void hasten_election(struct raft *raft)
{
	uint64_t at_ns = raft->now_ns;

	if (raft->n_peers > 3)
		at_ns += random_next(&raft->random) % raft->config.heartbeat_ns;
	raft->election_at_ns = MIN(raft->election_at_ns, at_ns);
}

void raft_on_prevote(struct raft *raft, const struct consensus_message *message)
{
	bool is_open = message->term > raft->hard.term && !raft_has_live_leader(raft);
	bool grants = is_open && is_fit(raft, message);

	if (was_removed(raft, message)) {
		raft_tell_removed(raft, message->from);
		return;
	}
	if (is_open && raft->leader && !is_up_to_date(raft, message))
		hasten_election(raft);
	raft_send(raft, &(struct consensus_message){
				.kind = CONSENSUS_MESSAGE_KIND_PREVOTE_REPLY,
				.to = message->from,
				.term = grants ? message->term : raft->hard.term,
				.refused = !grants });
}

/* Learners and strangers vote too: the candidate may know a later configuration (4.1). */
void raft_on_vote(struct raft *raft, const struct consensus_message *message)
{
	bool is_free = !raft->hard.vote || raft->hard.vote == message->from;
	bool grants = is_free && is_fit(raft, message);

	if (grants) {
		raft_become_follower(raft, message->term);
		vote_for(raft, message->from);
	}
	raft_send(raft,
		  &(struct consensus_message){ .kind = CONSENSUS_MESSAGE_KIND_VOTE_REPLY,
					       .to = message->from,
					       .refused = !grants });
}

void raft_on_granted(struct raft *raft, uint64_t member)
{
	struct raft_peer *peer = raft_find_peer(raft, member);

	if (!peer)
		return;
	peer->has_granted = true;
	if (!raft_quorum(raft, measure_granted))
		return;
	if (raft->role == RAFT_PRECANDIDATE)
		raft_campaign(raft, false);
	else
		raft_become_leader(raft);
}
