/*
 * The file `federation` in the gateway's state folder. It is written whole or not at all, and
 * only its user may read it: on the key's holder it has the private key.
 */
#pragma once

#include "policy.h"

struct cell_call;

/*
 * Without a file, the mesh has no key. Blocks: for the start. 0, or an error that names the
 * file and the line.
 */
int policy_load(struct policy *ret_policy, const char *folder,
		const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err);

/*
 * A thread writes POLICY as it is now; CALL waits, the loop does not. One at a time. 0 or
 * -errno.
 */
int policy_store(const struct policy *policy, const char *folder, struct cell_call *call,
		 struct cell_error *err);
