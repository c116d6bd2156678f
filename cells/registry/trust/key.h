/*
 * Ed25519 keys and signatures in the formats of OpenSSH. Keys are spelled "ed25519:HEX".
 * Pure. Results live in the memory of base/memory.h.
 */
#pragma once

#include <cell/internal/trust.h>

/* TEXT is a key in either letter case, or a line of a .pub file. 0 or CELL_INVALID_ARGUMENT.
 */
int public_key_parse(const char *text, const char **ret_key, struct cell_error *err);

/* "SHA256:…", as ssh-keygen -l shows it. KEY is valid by trust_key_is_valid(). */
const char *public_key_fingerprint(const char *key);

/*
 * Verify the armored SSHSIG signature ARMOR over the LEN BYTES, made for the namespace SPACE.
 * Nothing but one line end may follow it. Returns 0 and the signer, or CELL_UNAUTHENTICATED.
 */
int sshsig_verify(const char *armor, const char *space, const void *bytes, size_t len,
		  const char **ret_key, struct cell_error *err);
