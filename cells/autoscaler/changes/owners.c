#include "owners.h"

#include <cell/internal/text.h>
#include <string.h>

static bool is_on(const struct claim *claim, const char *name)
{
	return strcmp(claim->name, name) == 0;
}

bool party_uses(const struct claims *claims, const struct party *party, const char *name)
{
	for (const struct claim *it = claims->at; it < claims->at + claims->n; it++)
		if (it->party == party && it->is_used && is_on(it, name))
			return true;
	return false;
}

bool party_shares_with(const struct party *party, const struct party *other)
{
	return strings_have(party->shares, party->n_shares, other->name);
}

/* The last claim that found NAME free; or NULL. */
static const struct claim *taker_find(const struct claims *claims, const char *name)
{
	const struct claim *last = NULL;

	for (const struct claim *it = claims->at; it < claims->at + claims->n; it++)
		if (is_on(it, name) && !it->is_guest &&
		    (!last || it->since_ms > last->since_ms))
			last = it;
	return last;
}

static const struct claim *oldest_user_find(const struct claims *claims, const char *name)
{
	const struct claim *oldest = NULL;

	for (const struct claim *it = claims->at; it < claims->at + claims->n; it++)
		if (is_on(it, name) && it->is_used &&
		    (!oldest || it->since_ms < oldest->since_ms))
			oldest = it;
	return oldest;
}

/* The oldest claim on NAME that has data; or NULL. */
static const struct claim *leftover_find(const struct claims *claims, const char *name)
{
	const struct claim *oldest = NULL;

	for (const struct claim *it = claims->at; it < claims->at + claims->n; it++)
		if (is_on(it, name) && (!oldest || it->since_ms < oldest->since_ms) &&
		    claims->has_data(claims->userdata, it))
			oldest = it;
	return oldest;
}

const struct claim *owner_find(const struct claims *claims, const char *name)
{
	const struct claim *taker = taker_find(claims, name);
	const struct claim *user = oldest_user_find(claims, name);

	if (user)
		return taker && taker->party->is_deployed ? taker : user;
	if (taker && claims->has_data(claims->userdata, taker))
		return taker;
	return leftover_find(claims, name);
}

struct claim claim_next(const struct claims *claims, const struct party *party,
			const char *name, uint64_t now_ms)
{
	const struct claim *owner = owner_find(claims, name),
			   *taker = taker_find(claims, name);
	struct claim next = { .name = name, .party = party, .since_ms = now_ms };

	if (owner && owner->party != party) {
		next.is_guest = true;
		for (const struct claim *it = claims->at; it < claims->at + claims->n; it++)
			if (it->party == party && is_on(it, name) && it->is_used)
				next.since_ms = it->since_ms;
		return next;
	}
	if (owner)
		next.since_ms = owner->since_ms;
	/* It must come after the last taker, also if their clocks differ. */
	if (taker && taker != owner && next.since_ms <= taker->since_ms)
		next.since_ms = taker->since_ms + 1;
	return next;
}

enum sharing sharing_judge(const struct party *owner, const struct party *guest, bool is_new)
{
	if (!owner->is_application && !guest->is_application)
		return SHARING_AGREED;
	if (party_shares_with(owner, guest))
		return SHARING_AGREED;
	if (owner->is_private || (owner->may_be_private && is_new))
		return SHARING_OWNER_REFUSES;
	if (party_shares_with(guest, owner))
		return SHARING_AGREED;
	return guest->is_private && is_new ? SHARING_GUEST_REFUSES : SHARING_UNAGREED;
}
