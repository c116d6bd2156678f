/* Signatures and public keys. An input is tried as text, and as the bytes inside the base64.
 */
#include "registry/base/memory.h"
#include "registry/trust/key.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_text(const char *text)
{
	const char *key, *again;
	struct cell_error err;

	/* Nothing in the corpus has signed these bytes. */
	if (sshsig_verify(text, "git", "unsigned", 8, &key, &err) != CELL_UNAUTHENTICATED)
		abort();
	if (public_key_parse(text, &key, &err) == 0 &&
	    (!trust_key_is_valid(key) || public_key_parse(key, &again, &err) != 0 ||
	     strcmp(key, again) != 0))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t room = sodium_base64_encoded_len(size, sodium_base64_VARIANT_ORIGINAL);
	const char *base64 = sodium_bin2base64(memory_alloc(room), room, data, size,
					       sodium_base64_VARIANT_ORIGINAL);
	char *text = strndup((const char *)data, size);

	try_text(text);
	try_text(string_format("ssh-ed25519 %s", base64));
	try_text(string_format(
		"-----BEGIN SSH SIGNATURE-----\n%s\n-----END SSH SIGNATURE-----", base64));
	free(text);
	memory_release();
	return 0;
}
