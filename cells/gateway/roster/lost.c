/*
 * A server gives up members that are lost for good, when no majority is left to sign.
 *
 * It signs their removal with the last version, which no statement can follow. So those keys
 * never come back. Such a vote decides alone if its signer is a server (vote.c), so the other
 * members follow. A node that hears it of itself trusts nobody any more. That keeps two lost
 * servers from making a majority of their own.
 */
#include "inside.h"

#include <cell/internal/memory.h>

bool roster_is_given_up(const struct roster_member *member)
{
	return member && member->statement.is_removed &&
	       member->statement.version == ROSTER_VERSION_MAX;
}

static struct roster_member last_vote(const struct roster *roster,
				      const struct roster_member *member, uint64_t now_ms)
{
	struct roster_member said = *member;

	said.statement.version = ROSTER_VERSION_MAX;
	return vote_sign(roster, &said, now_ms);
}

/* Votes are counted last: in a mesh of two, an earlier and weaker one would decide. */
int roster_give_up(struct roster *roster, const char *const *names, size_t n, uint64_t now_ms,
		   struct cell_error *err)
{
	struct roster_member *member, said;
	int r = 0;

	if (!roster_is_server(roster, roster->identity->key))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "only a server may give up a member");
	for (size_t i = 0; r == 0 && i < n; i++) {
		r = roster_find_other(roster, names[i], &member, err);
		if (r < 0)
			break;
		said = last_vote(roster, member, now_ms);
		if (!vote_put(roster, member, &said))
			r = no_memory(err, "a signature");
	}
	(void)votes_count(roster);
	for (size_t i = 0; i < roster->n; i++)
		if (roster_is_given_up(roster->members[i]))
			roster_vouch_instead(roster, roster->members[i]);
	return r;
}

size_t roster_dismissal(const struct roster *roster, const struct roster_member *member,
			uint64_t now_ms, uint8_t out[ROSTER_RECORD_MAX])
{
	struct roster_member said = *member;

	/* Only a server's word counts. So another member passes on the one that it has. */
	if (!roster_is_given_up(member) || roster_is_server(roster, roster->identity->key))
		said = last_vote(roster, member, now_ms);
	return statement_record(&said, out);
}
