/*
 * Removing a member takes the signatures of a majority.
 *
 * A vote is one member's signed statement that a node is removed. Each gateway counts the
 * votes against its own list of members. A vote names a version and a time, so it does not
 * count against a node that has joined again since.
 *
 * The votes that removed a node are kept as proof for gateways that were away.
 */
#include "inside.h"

#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

/* ---- the votes on one node ------------------------------------------------------ */

struct roster_member roster_vote_said(const struct roster_member *member,
				      const struct roster_vote *vote)
{
	struct roster_member said = { .statement = vote->statement };

	memcpy(said.key, member->key, sizeof said.key);
	memcpy(said.name, vote->name, sizeof said.name);
	return said;
}

static struct roster_vote *vote_by(const struct roster_member *member, const uint8_t *key)
{
	struct roster_vote *vote = member->votes;

	while (vote && !keys_are_equal(vote->statement.by, key))
		vote = vote->next;
	return vote;
}

static struct roster_vote *pending_by(const struct roster_member *member, const uint8_t *key)
{
	struct roster_vote *vote = vote_by(member, key);

	return vote && !vote->is_proof ? vote : NULL;
}

size_t roster_signed(const struct roster_member *member)
{
	size_t n = 0;

	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next)
		n += !vote->is_proof;
	return n;
}

size_t roster_count_votes(const struct roster *roster)
{
	return roster->n_votes;
}

static void vote_drop(struct roster *roster, struct roster_vote **at)
{
	struct roster_vote *vote = *at;

	*at = vote->next;
	free(vote);
	roster->n_votes--;
	roster->revision++;
}

void votes_free(struct roster *roster, struct roster_member *member)
{
	while (member->votes)
		vote_drop(roster, &member->votes);
}

/* Proofs go first. Only then, and only for a vote that IS_URGENT, does a pending one go. */
static bool make_room(struct roster *roster, bool is_urgent)
{
	struct roster_vote **spare = NULL;

	if (roster->n_votes < ROSTER_VOTES_MAX)
		return true;
	for (size_t i = 0; i < roster->n; i++)
		for (struct roster_vote **at = &roster->members[i]->votes; *at;
		     at = &(*at)->next)
			if ((*at)->is_proof ||
			    (is_urgent && !spare &&
			     !keys_are_equal((*at)->statement.by, roster->identity->key)))
				spare = at;
	if (spare)
		vote_drop(roster, spare);
	return spare;
}

struct roster_vote *vote_put(struct roster *roster, struct roster_member *member,
			     const struct roster_member *said)
{
	const uint8_t *by = said->statement.by;
	struct roster_vote *vote = vote_by(member, by), **last = &member->votes;

	if (!vote) {
		if (!make_room(roster, keys_are_equal(by, roster->identity->key) ||
					       keys_are_equal(by, member->key)))
			return NULL;
		vote = calloc(1, sizeof *vote);
		if (!vote)
			return NULL;
		while (*last)
			last = &(*last)->next;
		*last = vote;
		roster->n_votes++;
	}
	memcpy(vote->name, said->name, sizeof vote->name);
	vote->statement = said->statement;
	vote->is_proof = false;
	roster->revision++;
	return vote;
}

/* Versions begin at 1 in each mesh, so the time has to fit as well. */
static bool is_current(const struct roster_statement *vote,
		       const struct roster_member *member)
{
	return member_is_active(member) && vote->version >= member->statement.version &&
	       vote->changed_ms >= member->statement.changed_ms;
}

bool vote_is_news(const struct roster_member *member, const struct roster_member *said)
{
	const struct roster_vote *held;

	if (!is_current(&said->statement, member))
		return false;
	held = pending_by(member, said->statement.by);
	return !held || !is_current(&held->statement, member) ||
	       said->statement.version > held->statement.version;
}

struct roster_member vote_sign(const struct roster *roster,
			       const struct roster_member *member, uint64_t now_ms)
{
	struct roster_member said = *member;

	said.statement.version = version_next(member);
	said.statement.is_removed = true;
	said.statement.changed_ms = time_next(member, now_ms);
	statement_sign(&said, roster->identity);
	return said;
}

void vote_renew(struct roster *roster, struct roster_member *member)
{
	const struct roster_vote *own = pending_by(member, roster->identity->key);
	struct roster_member said;

	if (!own || !member->is_blocked || is_current(&own->statement, member))
		return;
	said = vote_sign(roster, member, own->statement.changed_ms);
	(void)vote_put(roster, member, &said);
}

/* ---- counting ------------------------------------------------------------------- */

static size_t count_members(const struct roster *roster)
{
	return roster_others(roster) + member_is_active(roster_self(roster));
}

size_t roster_majority(const struct roster *roster)
{
	return count_members(roster) / 2 + 1;
}

static void drop_stale(struct roster *roster, struct roster_member *member)
{
	for (struct roster_vote **at = &member->votes; *at;) {
		const struct roster_statement *vote = &(*at)->statement;

		if ((*at)->is_proof || (is_current(vote, member) &&
					member_is_active(roster_entry(roster, vote->by))))
			at = &(*at)->next;
		else
			vote_drop(roster, at);
	}
}

static bool is_later(const struct roster_statement *a, const struct roster_statement *b)
{
	return a->version != b->version ? a->version > b->version
					: a->changed_ms >= b->changed_ms;
}

/* The vote that completes MEMBER's removal; NULL if some are missing. */
static const struct roster_vote *deciding_vote(const struct roster *roster,
					       const struct roster_member *member,
					       size_t n_members)
{
	const struct roster_vote *last = pending_by(member, member->key);

	if (last)
		return last; /* it leaves */
	/* A server has given it up: lost.c. */
	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next)
		if (!vote->is_proof && vote->statement.version == ROSTER_VERSION_MAX &&
		    roster_is_server(roster, vote->statement.by))
			return vote;
	/* In a mesh of two, our owner decides for the only node that is left. */
	if (n_members == 2)
		return pending_by(member, roster->identity->key);
	if (roster_signed(member) <= n_members / 2)
		return NULL;
	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next)
		if (!vote->is_proof &&
		    (!last || is_later(&vote->statement, &last->statement)))
			last = vote;
	return last;
}

static void carry_out(struct roster *roster, struct roster_member *member,
		      const struct roster_vote *deciding)
{
	for (struct roster_vote **at = &member->votes; *at;) {
		if ((*at)->is_proof) {
			vote_drop(roster, at); /* of an earlier removal */
		} else {
			(*at)->is_proof = true;
			at = &(*at)->next;
		}
	}
	member->is_blocked = false;
	member->statement = deciding->statement;
	/* Cells hear of the removal by name: a vote must not choose that name. */
	if (strcmp(member->name, deciding->name) != 0)
		statement_sign(member, roster->identity);
	roster_changed(roster, ROSTER_REMOVED, member);
}

static uint64_t first_signed_ms(const struct roster_member *member)
{
	uint64_t first_ms = UINT64_MAX;

	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next)
		if (!vote->is_proof && vote->statement.changed_ms < first_ms)
			first_ms = vote->statement.changed_ms;
	return first_ms;
}

/* The earliest goes first, as a node that was removed later may have signed it. */
static bool carry_out_one(struct roster *roster)
{
	size_t n_members = count_members(roster);
	const struct roster_vote *first = NULL;
	struct roster_member *target = NULL;

	for (size_t i = 0; i < roster->n; i++) {
		const struct roster_vote *vote;

		drop_stale(roster, roster->members[i]);
		vote = deciding_vote(roster, roster->members[i], n_members);
		if (vote && (!first ||
			     first_signed_ms(roster->members[i]) < first_signed_ms(target))) {
			first = vote;
			target = roster->members[i];
		}
	}
	if (first)
		carry_out(roster, target, first);
	return first;
}

bool votes_count(struct roster *roster)
{
	bool has_removed = false;

	while (roster->n_votes && carry_out_one(roster))
		has_removed = true;
	return has_removed;
}

/* ---- the owner's decisions ------------------------------------------------------ */

int roster_find_other(struct roster *roster, const char *name,
		      struct roster_member **ret_member, struct cell_error *err)
{
	*ret_member = roster_named(roster, name);
	if (!*ret_member)
		return cell_fail(err, CELL_NOT_FOUND, "no node '%.80s' belongs to the mesh",
				 name);
	if (*ret_member == roster_self(roster))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"'%s' is this node; `cell gateway leave` takes it out of the mesh",
			name);
	return 0;
}

void roster_vouch_instead(struct roster *roster, const struct roster_member *removed)
{
	for (size_t i = 0; i < roster->n; i++) {
		struct roster_member *member = roster->members[i];

		if (roster_trusts(roster, member->key) &&
		    keys_are_equal(member->statement.by, removed->key))
			roster_state(roster, member, version_next(member), false,
				     member->statement.changed_ms);
	}
	servers_vouch_instead(roster, removed);
}

int roster_remove(struct roster *roster, const char *name, uint64_t now_ms,
		  const struct roster_member **ret_member, struct cell_error *err)
{
	struct roster_member *member, said;
	int r = roster_find_other(roster, name, &member, err);

	if (r < 0)
		return r;
	said = vote_sign(roster, member, now_ms);
	if (!vote_put(roster, member, &said))
		return no_memory(err, "a signature");
	member->is_blocked = true;
	(void)votes_count(roster);
	if (!member_is_active(member))
		roster_vouch_instead(roster, member);
	if (ret_member)
		*ret_member = member;
	return 0;
}

int roster_block(struct roster *roster, const char *name,
		 const struct roster_member **ret_member, struct cell_error *err)
{
	struct roster_member *member;
	int r = roster_find_other(roster, name, &member, err);

	if (r < 0)
		return r;
	member->is_blocked = true;
	roster->revision++;
	if (ret_member)
		*ret_member = member;
	return 0;
}

/*
 * Others have copies of our vote, so deleting it is not enough. A newer statement that the
 * node belongs outdates all votes, and the other signers renew theirs: vote_renew().
 */
int vote_withdraw(struct roster *roster, struct roster_member *member, struct cell_error *err)
{
	const struct roster_vote *own = pending_by(member, roster->identity->key);

	if (own && own->statement.version == ROSTER_VERSION_MAX)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the entry of %s was changed too often to withdraw a signature",
			member->name);
	if (own)
		roster_state(roster, member, own->statement.version + 1, false,
			     member->statement.changed_ms);
	drop_stale(roster, member);
	roster->revision += member->is_blocked;
	member->is_blocked = false;
	return 0;
}

int roster_keep(struct roster *roster, const char *name,
		const struct roster_member **ret_member, struct cell_error *err)
{
	struct roster_member *member;
	int r = roster_find_other(roster, name, &member, err);

	r = r ? r : vote_withdraw(roster, member, err);
	if (r == 0 && ret_member)
		*ret_member = member;
	return r;
}
