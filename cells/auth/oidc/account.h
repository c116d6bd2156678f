/* The user of a login, from the reply of the issuer's token endpoint. */
#pragma once

#include "inside.h"

/* All of it lives in the call. */
struct account {
	const char *user;
	struct grants roles;
	struct profile profile;
	bool has_factor;
};

/* NONCE is that of the login. Waits. Returns 0, or an error in CALL. */
int account_read(struct auth *auth, struct cell_call *call, struct issuer *issuer,
		 const json_t *reply, const char *nonce, struct account *account);
