/* The cell auth: what its parts share. Handlers get a struct auth as SELF. */
#pragma once

#include "conf.h"
#include "password.h"
#include "profile.h"

#include <cell/call.h>
#include <cell/internal/condition.h>
#include <cell/time.h>

struct auth {
	struct cell_call *root;
	const char *node;
	const char *resolver; /* "" if the node has none */
	struct conf conf;
	struct hashers hashers;
	struct cell_error store_trouble; /* of the last probe of the tables */
	bool is_probing;
	struct task_lock restoring;       /* restored.c's */
	cell_time up_since;               /* the start, or the last restore */
	bool awaits_review;               /* review.c's */
	struct cell_error demand_trouble; /* factor/demand.c's */

	/* Each part's own state. */
	struct signer *signer;
	struct spread *spread;
	struct tokens *tokens;
	struct users *users;
	struct signup *signup;
	struct oidc *oidc;
};

/* What a user lacks for want of a second factor. */
struct withheld {
	bool needs_factor; /* the user was given one of the demands */
	size_t n_demands;  /* a role of a program may give more of them */
	const char *const *demands;
};

/* The user that a good credential names. Its texts live in the call. */
struct identity {
	const char *user;
	const char *session; /* revoke_session() with this text ends its tickets; or "" */
	size_t n_grants;
	const char *const *grants;
	cell_time ends; /* of the credential; 0 = never. No ticket lasts longer. */
	struct profile profile;
	struct withheld withheld;
};

/*
 * The whole mesh can reach this cell, so each handler begins with a check of its caller.
 * These return 0 or CELL_PERMISSION_DENIED.
 */
int caller_must_be_owner(const struct auth *auth, struct cell_call *call);
/* The cell `http` of this node, or the node's owner. */
int caller_must_be_door(const struct auth *auth, struct cell_call *call);
/* The cell `auth` of any node. */
int caller_must_be_peer(struct cell_call *call);
/* Any cell of this node, or the node's owner. */
int caller_must_be_local(const struct auth *auth, struct cell_call *call);
