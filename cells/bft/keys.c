#include "keys.h"

#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>

#define MEMBER_KEY_FILE    "member.key"
#define VALIDATOR_KEY_FILE VALIDATOR_FOLDER "/key"

int keys_load(struct keys *keys, struct cell_error *err)
{
	uint8_t seed[IDENTITY_KEY_SIZE];
	int r;

	if (path_exists(CHARTER_FILE) && !path_exists(MEMBER_KEY_FILE))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s/" MEMBER_KEY_FILE
				 " is missing; take it from a backup with keys",
				 cell_state_folder());
	r = identity_load(&keys->member, "./" MEMBER_KEY_FILE, err);
	if (r < 0)
		return r;
	/* Derived, so that the others let a restored node connect. */
	crypto_kdf_derive_from_key(seed, sizeof seed, 1, "bft peer", keys->member.seed);
	identity_from_seed(&keys->peer, seed);
	sodium_memzero(seed, sizeof seed);
	return folder_create(VALIDATOR_FOLDER, err)
		       ?: identity_load(&keys->validator, VALIDATOR_KEY_FILE, err);
}

int keys_renew(struct keys *keys, struct cell_error *err)
{
	return path_remove(VALIDATOR_KEY_FILE, err) ?: keys_load(keys, err);
}

int keys_allow_votes(const struct ledger_id *id, struct cell_error *err)
{
	static const char none[] = "{\"height\":\"0\",\"round\":0,\"step\":0}\n";
	char path[PATH_MAX];
	int r;

	(void)snprintf(path, sizeof path, LAST_VOTE_FILE, id->hex);
	r = path_put(path, none, strlen(none), 0600, PUT_NEW | PUT_SYNC | PUT_SYNC_NAME);
	if (r < 0 && r != -EEXIST)
		return path_fail(err, r, "write", path);
	return 0;
}

bool keys_are_current(const struct bft *bft)
{
	return bft->ledger && memcmp(ledger_self(bft->ledger)->validator,
				     bft->keys.validator.key, IDENTITY_KEY_SIZE) == 0;
}

enum role keys_role(const struct bft *bft, struct cell_call *call)
{
	cell_cleanup(cell_store_abort) struct cell_store_txn txn = { 0 };
	struct machine machine;
	char path[PATH_MAX];
	size_t index;

	(void)snprintf(path, sizeof path, LAST_VOTE_FILE, bft->ledger->id.hex);
	if (!bft->comet.pid && !path_exists(path))
		return ROLE_RESTORED;
	if (keys_are_current(bft))
		return ROLE_VALIDATOR;
	if (ledger_read(bft->ledger, call, &txn, &machine) == 0 &&
	    machine_find_validator(&machine, key_id_of(bft->keys.validator.key), &index) == 0)
		return ROLE_REPLACED;
	return ROLE_CANDIDATE;
}
