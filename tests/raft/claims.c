#include "claims.h"

#include <cell/internal/hash.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TERMS_MAX   1024
#define ENTRIES_MAX 8192
#define READS_MAX   4096

/* Its leader's entries follow one of TERM_BEFORE. So a log's last entry tells all of the log.
 */
struct term {
	unsigned leader;
	bool has_spoken; /* its leader has sent something */
	uint64_t first;
	uint64_t term_before;
	size_t n_entries;
	uint64_t *hashes; /* of the log up to each of them */
	uint64_t votes[CLUSTER_MAX + 1];
};

/* Of one member, since it started. */
struct watch {
	uint64_t term;
	uint64_t commit;
	uint64_t reads_asked;
	uint64_t reads_done;
	uint64_t told_at[CLUSTER_MAX +
			 1]; /* the step in which each other member last sent to it */
};

struct disk {
	struct raft_hard hard;
	uint64_t last;
	uint64_t last_term;
	struct member_sets sets;
};

static struct {
	struct term terms[TERMS_MAX];
	struct watch watches[CLUSTER_MAX + 1];
	struct disk disks[CLUSTER_MAX + 1];
	uint64_t commit;
} seen;

static struct {
	uint64_t term;
	uint64_t in_term; /* of the leader that committed it */
} committed[ENTRIES_MAX];

/* How things stood when each read began. */
static struct read {
	uint64_t step;
	uint64_t commit;
} reads[CLUSTER_MAX + 1][READS_MAX];

void claims_reset(void)
{
	for (size_t i = 0; i < TERMS_MAX; i++)
		free(seen.terms[i].hashes);
	memset(&seen, 0, sizeof seen);
}

uint64_t claims_committed(void)
{
	return seen.commit;
}

uint64_t claims_n_leaders(void)
{
	uint64_t n = 0;

	for (size_t i = 0; i < TERMS_MAX; i++)
		n += seen.terms[i].leader != 0;
	return n;
}

uint64_t claims_hash(uint64_t before, const struct consensus_entry *entry)
{
	const uint64_t head[] = { before, entry->index, entry->term, entry->kind };
	uint64_t hash = hash_bytes(0, head, sizeof head);

	return entry->n_data ? hash_bytes(hash, entry->data, entry->n_data) : hash;
}

static struct term *term_of(uint64_t number)
{
	claim(number < TERMS_MAX, "terms do not run away");
	return &seen.terms[number];
}

static uint64_t hash_at(uint64_t index, uint64_t number)
{
	const struct term *term = term_of(number);

	if (!index)
		return 0;
	claim(index - term->first < term->n_entries,
	      "each entry comes from its term's leader");
	return term->hashes[index - term->first];
}

/* Whether the log that ends with LAST, of TERM, has the committed entry INDEX. */
static bool has_committed(uint64_t last, uint64_t term, uint64_t index)
{
	if (last < index)
		return false;
	while (term_of(term)->first > index)
		term = term_of(term)->term_before;
	return term == committed[index].term;
}

static bool log_has_committed(const struct member *member, uint64_t index)
{
	return has_committed(member_last(member), member_term_at(member, member_last(member)),
			     index);
}

static const struct member *owner_of(const void *memory)
{
	cluster_each(member)
		if (member->memory == memory)
			return member;
	abort();
}

static void check_entry(const struct member *member, const struct consensus_entry *entry)
{
	uint64_t term_before = member_term_at(member, entry->index - 1);
	uint64_t hash = claims_hash(hash_at(entry->index - 1, term_before), entry);
	struct term *term = term_of(entry->term);

	claim(entry->term >= term_before, "terms rise along a log");
	if (!term->leader) {
		term->leader = member->id;
		term->first = entry->index;
		term->term_before = term_before;
	}
	if (term->leader == member->id && entry->index == term->first + term->n_entries) {
		term->hashes = reallocarray(term->hashes, term->n_entries + 1, sizeof hash);
		claim(term->hashes, "the test has memory");
		term->hashes[term->n_entries++] = hash;
	}
	claim(hash_at(entry->index, entry->term) == hash, "log matching");
}

static int watch_append(void *self, const struct consensus_entry *entries, size_t n)
{
	const struct member *member = owner_of(self);
	int r;

	claim(entries->index == member_last(member) + 1, "indices rise by one");
	r = member->log.append(self, entries, n);
	for (size_t i = 0; r == 0 && i < n; i++)
		check_entry(member, &entries[i]);
	return r;
}

/* A late message may replace a spare copy, on a member that missed the committing term. */
static void watch_truncate(void *self, uint64_t from)
{
	const struct member *member = owner_of(self);
	struct raft_status status;

	raft_get_status(member->raft, &status);
	claim(status.role != RAFT_LEADER, "a leader only appends");
	claim(from > status.commit &&
		      (from > seen.commit || !log_has_committed(member, from) ||
		       status.hard.term < committed[from].in_term),
	      "committed entries are never dropped");
	member->log.truncate(self, from);
}

struct raft_log claims_watch_log(const struct member *member)
{
	struct raft_log log = member->log;

	log.append = watch_append;
	log.truncate = watch_truncate;
	claims_on_disk(member);
	return log;
}

static bool is_majority(unsigned some, unsigned all)
{
	return 2 * __builtin_popcount(some & all) > __builtin_popcount(all);
}

static bool is_quorum(unsigned some, struct member_sets sets)
{
	return is_majority(some, sets.voters) &&
	       (!sets.outgoing || is_majority(some, sets.outgoing));
}

static bool could_win(const struct disk *candidate)
{
	unsigned votes = 0;

	cluster_each(member) {
		const struct disk *disk = &seen.disks[member->id];

		if (disk->last_term < candidate->last_term ||
		    (disk->last_term == candidate->last_term &&
		     disk->last <= candidate->last))
			votes |= ONLY(member->id);
	}
	return is_quorum(votes, candidate->sets);
}

/* Looks ahead, so that a run need not also have the power loss and the unlucky election. */
static void check_durability(void)
{
	cluster_each(member) {
		const struct disk *disk = &seen.disks[member->id];

		claim(has_committed(disk->last, disk->last_term, seen.commit) ||
			      !could_win(disk),
		      "after a power loss, only a member with all committed entries can win");
	}
}

static void check_leader(const struct member *member)
{
	uint64_t term = member->status.hard.term, index = seen.commit;

	claim(term_of(term)->leader == member->id, "election safety");
	while (committed[index].in_term > term)
		index--;
	claim(log_has_committed(member, index), "leader completeness");
	claim(!member->has_failed, "a member whose disk failed does not lead");
}

static void check_commit(const struct member *member)
{
	const struct raft_status *status = &member->status;

	claim(status->commit <= MIN(member_last(member), ENTRIES_MAX - 1),
	      "the commit index is in the log");
	claim(log_has_committed(member, MIN(status->commit, seen.commit)),
	      "all members commit the same entries");
	while (seen.commit < status->commit) {
		seen.commit++;
		committed[seen.commit].term = member_term_at(member, seen.commit);
		committed[seen.commit].in_term = status->hard.term;
	}
}

static void check_read(const struct member *leader, const struct read *read)
{
	unsigned answered = ONLY(leader->id);

	cluster_each(member)
		if (seen.watches[leader->id].told_at[member->id] > read->step)
			answered |= ONLY(member->id);
	claim(leader->out.read_index >= read->commit,
	      "a read sees all that was committed before it");
	claim(is_quorum(answered, member_sets(&leader->status.members)),
	      "a majority answers after a read begins");
}

static void check_members(const struct member *member)
{
	const struct raft_log *log = &member->log;
	struct consensus_members members;
	uint64_t index = member->status.members_index;

	claim(log->members(log->self, member_last(member), &members) ==
		      (index < log->first(log->self) ? 0 : index),
	      "the latest configuration in the log counts");
}

static void check_reads(struct member *member, struct watch *watch)
{
	const struct raft_output *out = &member->out;
	struct read *own = reads[member->id];

	while (watch->reads_asked < out->reads_asked)
		own[watch->reads_asked++ % READS_MAX] =
			(struct read){ sim.step, seen.commit };
	for (; watch->reads_done < out->reads_ready; member->reads_served++)
		check_read(member, &own[watch->reads_done++ % READS_MAX]);
	for (; watch->reads_done < out->reads_failed; member->reads_failed++)
		watch->reads_done++;
	claim(out->read_index <= seen.commit, "a read sees only what is committed");
	claim(member->status.role == RAFT_LEADER || watch->reads_done == watch->reads_asked,
	      "no read outlives its leader");
}

void claims_on_step(struct member *member)
{
	struct watch *watch = &seen.watches[member->id];

	claim(member->status.hard.term >= watch->term, "a member's term never falls");
	claim(member->status.commit >= watch->commit, "a member's commit index never falls");
	watch->term = member->status.hard.term;
	watch->commit = member->status.commit;
	claim(watch->term >= member_term_at(member, member_last(member)),
	      "no entry is newer than its member's term");
	check_commit(member);
	check_members(member);
	check_reads(member, watch);
	check_durability();
	cluster_each(other)
		if (other->status.role == RAFT_LEADER)
			check_leader(other);
}

static void check_vote(const struct member *member, uint64_t term, uint64_t candidate)
{
	const struct raft_hard *hard = &seen.disks[member->id].hard;
	uint64_t *vote = &term_of(term)->votes[member->id];

	claim(!*vote || *vote == candidate, "a member votes once in a term");
	claim(hard->term > term || hard->vote == candidate,
	      "a vote is durable before it is sent");
	*vote = candidate;
}

void claims_on_send(const struct member *member, const struct consensus_message *message)
{
	struct term *term = term_of(message->term);

	if (message->kind == CONSENSUS_MESSAGE_KIND_PREVOTE ||
	    message->kind == CONSENSUS_MESSAGE_KIND_PREVOTE_REPLY)
		return;
	claim(seen.disks[member->id].hard.term >= message->term,
	      "a term is durable before it is used");
	seen.watches[message->to].told_at[member->id] = sim.step;
	term->has_spoken |= term->leader == member->id;
	if (message->kind == CONSENSUS_MESSAGE_KIND_VOTE)
		check_vote(member, message->term, member->id);
	if (message->kind == CONSENSUS_MESSAGE_KIND_VOTE_REPLY && !message->refused)
		check_vote(member, message->term, message->to);
}

void claims_on_apply(const struct member *member)
{
	const struct disk *disk = &seen.disks[member->id];
	uint64_t index = member->applied;

	claim(index <= seen.commit && member->state == hash_at(index, committed[index].term),
	      "state-machine safety");
	claim(has_committed(disk->last, disk->last_term, index),
	      "an entry is durable before it is applied");
}

void claims_on_snapshot(const struct member *member, uint64_t index)
{
	claim(index == seen.commit || !log_has_committed(member, index + 1),
	      "a snapshot drops no committed entry");
}

void claims_on_disk(const struct member *member)
{
	struct raft_durable durable = raft_memory_durable(member->memory);

	seen.disks[member->id] = (struct disk){ durable.hard, durable.last, durable.last_term,
						member_sets(&durable.members) };
	check_durability();
}

void claims_on_crash(const struct member *member)
{
	const struct disk *disk = &seen.disks[member->id];
	struct watch *watch = &seen.watches[member->id];

	claims_on_disk(member);
	/* A sole voter's term that reached neither its disk nor the network never happened.
	 */
	for (uint64_t lost = watch->term; lost > MAX(disk->hard.term, disk->last_term);
	     lost--) {
		struct term *term = term_of(lost);

		if (term->leader == member->id && !term->has_spoken) {
			term->leader = 0;
			term->n_entries = 0;
		}
	}
	*watch = (struct watch){ 0 };
}
