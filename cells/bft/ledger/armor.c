#include "armor.h"

#include <bft_ledger.cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <sodium.h>

#define SPACE    " \t\r\n"
#define BASE64   sodium_base64_VARIANT_ORIGINAL
#define SUM_SIZE 18 /* a multiple of 3, so that its base64 has no padding */

const struct armor card_armor = {
	.label = "cell-bft-card-1:",
	.noun = "a card from `cell bft init`",
	.type = &bft_card_type,
};
const struct armor charter_armor = {
	.label = "cell-bft-charter-1:",
	.noun = "a charter from `cell bft found`",
	.type = &bft_charter_type,
};

const char *base64_text(struct cell_arena *arena, const void *bytes, size_t len)
{
	const size_t size = sodium_base64_encoded_len(len, BASE64);
	char *text = cell_arena_alloc(arena, size);

	return text ? sodium_bin2base64(text, size, bytes, len, BASE64) : NULL;
}

const char *armor_encode(const struct armor *armor, const void *message,
			 struct cell_arena *arena)
{
	const struct cell_bytes bytes = message_encode(arena, armor->type, message);
	const char *head, *body;
	uint8_t sum[SUM_SIZE];

	if (!bytes.at)
		return NULL;
	crypto_generichash(sum, sizeof sum, bytes.at, bytes.len, NULL, 0);
	head = base64_text(arena, sum, sizeof sum);
	body = base64_text(arena, bytes.at, bytes.len);
	if (!head || !body)
		return NULL;
	return cell_arena_printf(arena, "%s%s%s\n", armor->label, head, body);
}

static bool sum_matches(const uint8_t *bytes, size_t len)
{
	uint8_t sum[SUM_SIZE];

	if (len < SUM_SIZE)
		return false;
	crypto_generichash(sum, sizeof sum, bytes + SUM_SIZE, len - SUM_SIZE, NULL, 0);
	return memcmp(sum, bytes, sizeof sum) == 0;
}

int armor_decode(const struct armor *armor, const char *text, struct cell_arena *arena,
		 void *ret_message, struct cell_error *err)
{
	const char *body = text_after(text + strspn(text, SPACE), armor->label);
	uint8_t *bytes;
	size_t len;

	if (!body)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it is not %s", armor->noun);
	len = strlen(body);
	bytes = cell_arena_alloc(arena, len + 1);
	if (!bytes)
		return no_memory(err, "%s", armor->noun);
	if (sodium_base642bin(bytes, len, body, len, SPACE, &len, NULL, BASE64) < 0 ||
	    !sum_matches(bytes, len) ||
	    armor->type->decode(ret_message, bytes + SUM_SIZE, len - SUM_SIZE, 0, arena,
				NULL) < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it is cut short or changed");
	return 0;
}
