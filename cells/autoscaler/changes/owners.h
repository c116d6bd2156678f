/*
 * Which application owns a name that holds in the whole mesh. See cell-app(5). Pure.
 *
 * No list of owners is stored. Each cell's release has its claims, so an owner follows the
 * deployments through an undo, a rename and a restore.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An application, or a cell that is deployed alone. */
struct party {
	const char *name;
	bool is_application;
	bool is_deployed; /* some cell of it has not ended */
	bool is_private;
	bool may_be_private; /* that cannot be learned now */
	const char *const *shares;
	size_t n_shares;
};

struct claim {
	const char *name; /* "topic orders" */
	const char *cell;
	const struct party *party;
	uint64_t since_ms;
	bool is_guest; /* the name had another owner, or the release is older than claims */
	bool is_used;  /* by a version that runs */
};

/* Whether the mesh still has what CLAIM has left behind. */
typedef bool claim_has_data_fn(void *userdata, const struct claim *claim);

struct claims {
	struct claim *at;
	size_t n;
	claim_has_data_fn *has_data;
	void *userdata;
};

/*
 * The claim that owns NAME; NULL if the name is free.
 *
 * The last party that found the name free owns it, while it uses it or has data under it.
 * Guests keep that party the owner while it is deployed. Otherwise the oldest guest takes
 * over. Of two equal claims, the first in the list wins.
 */
const struct claim *owner_find(const struct claims *claims, const char *name);

/* Whether a running version of PARTY uses NAME. */
bool party_uses(const struct claims *claims, const struct party *party, const char *name);

bool party_shares_with(const struct party *party, const struct party *other);

/* The claim on NAME that the next release of PARTY makes. Its cell is not set. */
struct claim claim_next(const struct claims *claims, const struct party *party,
			const char *name, uint64_t now_ms);

enum sharing {
	SHARING_AGREED,
	SHARING_UNAGREED,
	SHARING_OWNER_REFUSES,
	SHARING_GUEST_REFUSES, /* the guest is private, and begins to use the name */
};

/* What holds if GUEST uses a name of OWNER. IS_NEW: it does not use the name yet. */
enum sharing sharing_judge(const struct party *owner, const struct party *guest, bool is_new);
