/*
 * Signing through ssh-keygen, so agents and passphrases work and we never see a private key.
 * A KEY is what git's user.signingKey takes: a key file, or "key::" and a public key.
 */
#pragma once

#include <cell/error.h>

/* The key that git signs with in FOLDER if that is an ssh key, else ~/.ssh/id_ed25519. */
const char *sign_default_key(const char *folder);

/* Check that KEY can sign, without asking for its passphrase. Returns as sign_text(). */
int sign_check_key(const char *key, const char **ret_fingerprint, struct cell_error *err);

/*
 * Sign TEXT for the namespace SPACE. May wait for the user.
 * Returns 0, CELL_UNAUTHENTICATED if KEY is not Ed25519, or an error of process_call().
 */
int sign_text(const char *key, const char *space, const char *text,
	      const char **ret_signature, const char **ret_signer, struct cell_error *err);
