#include "message.h"

#include <cell/internal/encode.h>
#include <sodium.h>

uint8_t *message_bytes(struct cell_arena *arena, const struct cell_message_type *type,
		       const void *message, size_t *ret_len)
{
	struct cell_bytes bytes = message_encode(arena, type, message);

	*ret_len = bytes.len;
	return (uint8_t *)bytes.at;
}

void message_digest(const uint8_t *bytes, size_t len, uint8_t digest[static MESSAGE_DIGEST_SIZE])
{
	(void)crypto_generichash(digest, MESSAGE_DIGEST_SIZE, bytes, len, NULL, 0);
}
