/*
 * What becomes of another member's word.
 *
 * All members must come to the same list in whatever order they hear things, also when the
 * owner has changed it in two places at once. So entries only ever grow: in their version,
 * within one version towards removal, and else towards the older of two. Whose signer is not
 * (or no longer) a member is not believed. But it cannot simply be left out, as then two
 * members might differ for good: it is answered by a removal.
 *
 * Nothing here removes or renames a node that is a member in our list: a statement that it is
 * removed is one vote (vote.c).
 *
 * No node signs here that another belongs: only its owner's word does that. Otherwise a
 * removed node could have its friends vouched for by a member that has not heard yet.
 *
 * A member may fill the list with invented keys. It has no share of its own, and its guests
 * do not go with it: in most meshes one node has let in all others. The owners then begin a
 * new mesh (roster_leave()).
 *
 * Of what comes together, nodes that are let in have the first turn, as one of them may be
 * who signed the rest, or have been let in by one that is removed next. Then come removals,
 * which may free a name. What is doubtful after that is judged, if all has come.
 */
#include "inside.h"

#include <errno.h>
#include <string.h>

static bool speaks_of_itself(const struct roster_member *member)
{
	return keys_are_equal(member->key, member->statement.by);
}

/* Of two nodes that claim one name, who has it. */
static bool is_older(const struct roster_member *a, const struct roster_member *b)
{
	if (a->statement.changed_ms != b->statement.changed_ms)
		return a->statement.changed_ms < b->statement.changed_ms;
	return memcmp(a->key, b->key, sizeof a->key) < 0;
}

static bool is_newer(const struct roster_member *said, const struct roster_member *held)
{
	const struct roster_statement *a = &said->statement, *b = &held->statement;

	if (a->version != b->version)
		return a->version > b->version;
	if (a->is_removed || b->is_removed)
		return a->is_removed && !b->is_removed;
	/* The same node let in at two places at once, or one that began alone. */
	if (speaks_of_itself(said) != speaks_of_itself(held))
		return speaks_of_itself(held);
	if (a->changed_ms != b->changed_ms)
		return a->changed_ms < b->changed_ms;
	return strcmp(said->name, held->name) < 0;
}

/* What we are called our node.conf says: a gateway whose members say otherwise does not
 * start. */
static bool renames_us(const struct roster *roster, const struct roster_member *said)
{
	return keys_are_equal(said->key, roster->identity->key) &&
	       strcmp(said->name, roster_self(roster)->name) != 0;
}

/* ---- accepted ------------------------------------------------------------------- */

static void accept(struct roster *roster, struct roster_member *held,
		   const struct roster_member *said)
{
	bool was_active = member_is_active(held), is_active = member_is_active(said);
	bool has_rejoined = held->statement.changed_ms != said->statement.changed_ms;

	memcpy(held->name, said->name, sizeof held->name);
	held->statement = said->statement;
	if (!has_rejoined)
		vote_renew(roster, held);
	if (was_active == is_active)
		roster->revision++;
	else
		roster_changed(roster, is_active ? ROSTER_ADDED : ROSTER_REMOVED, held);
}

/* Nobody who belongs has let SAID in, or it has another's name: so it is removed. */
static int refuse(struct roster *roster, const struct roster_member *said, uint64_t now_ms,
		  struct cell_error *err)
{
	struct roster_member *held = roster_get(roster, said->key, err);

	if (held) {
		memcpy(held->name, said->name, sizeof held->name);
		roster_state(roster, held, said->statement.version, true,
			     time_next(said, now_ms));
	}
	return HEARD;
}

static int take_in(struct roster *roster, const struct roster_member *said, enum turn turn,
		   uint64_t now_ms, struct cell_error *err)
{
	struct roster_member *same_name = roster_named(roster, said->name), *held;

	if (member_is_active(said) && same_name &&
	    !keys_are_equal(same_name->key, said->key)) {
		/* It may get the name when a majority has removed the holder. */
		if (turn != TURN_DOUBTS || roster_signed(same_name) ||
		    !is_older(same_name, said))
			return HEARD_LATER;
		return refuse(roster, said, now_ms, err);
	}
	held = roster_get(roster, said->key, err);
	if (held && renames_us(roster, said))
		roster_state(roster, held, said->statement.version, true, now_ms);
	else if (held)
		accept(roster, held, said);
	return HEARD;
}

/* ---- heard ---------------------------------------------------------------------- */

/* Then we may lack members: the guests of a blocked one, or the next holder of a name. */
static bool has_dispute(const struct roster *roster)
{
	for (size_t i = 0; i < roster->n; i++)
		if (roster->members[i]->is_blocked || roster_signed(roster->members[i]))
			return true;
	return false;
}

/* We do not believe who signed SAID. If that is no member, the node it lets in is out. */
static int disown(struct roster *roster, const struct roster_member *said, uint64_t now_ms,
		  struct cell_error *err)
{
	const struct roster_member *by = roster_entry(roster, said->statement.by);

	if (said->statement.is_removed || member_is_active(roster_entry(roster, said->key)) ||
	    member_is_active(by) || (!by && has_dispute(roster)))
		return HEARD;
	return refuse(roster, said, now_ms, err);
}

static bool is_believed(const struct roster *roster, const struct roster_member *said)
{
	const uint8_t *by = said->statement.by, *self = roster->identity->key;

	if (!said->statement.is_removed) {
		/* That we belong is good news from anybody; else nobody lets itself in. */
		if (roster->is_joining || keys_are_equal(said->key, self))
			return true;
		if (speaks_of_itself(said))
			return false;
	}
	return keys_are_equal(by, self) || roster_trusts(roster, by);
}

/*
 * Only who is let in may not leap. What one node has heard step by step others hear at once,
 * and if they passed over that, or over a removal, the lists would differ for good.
 */
static bool is_leap(const struct roster *roster, const struct roster_member *said,
		    const struct roster_member *held)
{
	uint32_t version = held ? held->statement.version : 0;

	return !roster->is_joining && !said->statement.is_removed &&
	       !member_is_active(held) &&
	       said->statement.version > (uint64_t)version + ROSTER_LEAP_MAX;
}

static int wrong_signature(const struct roster_member *said, struct cell_error *err)
{
	return cell_fail(err, -EPROTO, "its entry for '%s' has a wrong signature",
			 said->name);
}

int roster_hear_vote(struct roster *roster, const struct roster_member *said, enum turn turn,
		     struct cell_error *err)
{
	struct roster_member *held = roster_entry(roster, said->key);

	if (turn == TURN_ADDED || !member_is_active(roster_entry(roster, said->statement.by)))
		return HEARD_LATER;
	if (!vote_is_news(held, said))
		return HEARD;
	if (!statement_verify(said))
		return wrong_signature(said, err);
	(void)vote_put(roster, held, said);
	return HEARD;
}

int roster_hear(struct roster *roster, const struct roster_member *said, enum turn turn,
		uint64_t now_ms, struct cell_error *err)
{
	const struct roster_member *held = roster_entry(roster, said->key);
	bool is_welcome;

	if ((held && !is_newer(said, held)) ||
	    (!said->statement.is_removed && renames_us(roster, said)))
		return HEARD;
	if (member_is_active(held) && said->statement.is_removed)
		return roster_hear_vote(roster, said, turn, err);
	/* A key gets another name only after its removal, which may still come. */
	if (member_is_active(held) && strcmp(held->name, said->name) != 0)
		return HEARD_LATER;
	is_welcome = is_believed(roster, said);
	if (is_welcome && is_leap(roster, said, held))
		return HEARD;
	if ((turn == TURN_ADDED && said->statement.is_removed) ||
	    (turn != TURN_DOUBTS && !is_welcome))
		return HEARD_LATER;
	if (!statement_verify(said))
		return wrong_signature(said, err);
	return is_welcome ? take_in(roster, said, turn, now_ms, err)
			  : disown(roster, said, now_ms, err);
}

int roster_hear_card(struct roster *roster, const struct roster_member *said,
		     struct cell_error *err)
{
	struct roster_member *held = roster_entry(roster, said->key);

	if (!member_is_active(held) || said->card.version <= held->card.version)
		return 0;
	if (!card_verify(said))
		return cell_fail(err, -EPROTO, "the addresses of '%s' have a wrong signature",
				 held->name);
	/* Our own word, from before our state folder was lost: what we say now is newer. */
	if (keys_are_equal(held->key, roster->identity->key)) {
		held->card.version = said->card.version + 1;
		card_sign(held, roster->identity);
		roster->revision++;
		return 0;
	}
	held->card = said->card;
	roster_changed(roster, ROSTER_MOVED, held);
	return 0;
}
