#include "envelope.h"

#include <cell/bytes.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <sodium.h>

#define MAGIC       "pii1"
#define MAGIC_LEN   (sizeof MAGIC - 1)
#define HEAD_BYTES  (4 + 8 + ENVELOPE_NONCE_BYTES)
#define HEAD_LEN    (HEAD_BYTES / 3 * 4)
#define BOX_AT      (MAGIC_LEN + 1 + HEAD_LEN)
#define TAG_BYTES   crypto_aead_chacha20poly1305_ietf_ABYTES
#define BASE64      sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define CONTEXT_MAX (1 + 4 + 8 + CELL_PERSONAL_SUBJECT_MAX)

/* The value of each digit of base64url, plus one. */
#define DIGITS_2(c, n)  [c] = (n) + 1, [(c) + 1] = (n) + 2
#define DIGITS_4(c, n)  DIGITS_2(c, n), DIGITS_2((c) + 2, (n) + 2)
#define DIGITS_8(c, n)  DIGITS_4(c, n), DIGITS_4((c) + 4, (n) + 4)
#define DIGITS_10(c, n) DIGITS_8(c, n), DIGITS_2((c) + 8, (n) + 8)
#define DIGITS_26(c, n)                                                                      \
	DIGITS_8(c, n), DIGITS_8((c) + 8, (n) + 8), DIGITS_10((c) + 16, (n) + 16)
static const uint8_t digits[256] = { DIGITS_26('A', 0), DIGITS_26('a', 26),
				     DIGITS_10('0', 52), ['-'] = 63, ['_'] = 64 };

/*
 * Writes LEN * 3 / 4 bytes. The decoder of libsodium runs in constant time, which ciphertext
 * does not need, and takes longer than the decryption.
 */
static bool base64_decode(const uint8_t *text, size_t len, uint8_t *out)
{
	unsigned bits = 0, n_bits = 0;

	for (; len >= 4; len -= 4, text += 4) {
		/* A byte that is no digit sets the high bits. */
		const uint32_t group = (digits[text[0]] - 1u) << 18 |
				       (digits[text[1]] - 1u) << 12 |
				       (digits[text[2]] - 1u) << 6 | (digits[text[3]] - 1u);

		if (group >> 24)
			return false;
		*out++ = (uint8_t)(group >> 16);
		*out++ = (uint8_t)(group >> 8);
		*out++ = (uint8_t)group;
	}
	for (size_t i = 0; i < len; i++) {
		if (!digits[text[i]])
			return false;
		bits = bits << 6 | (digits[text[i]] - 1u);
		n_bits += 6;
		if (n_bits >= 8) {
			n_bits -= 8;
			*out++ = (uint8_t)(bits >> n_bits);
		}
	}
	return n_bits < 6 && (bits & ((1u << n_bits) - 1)) == 0;
}

static char *base64_put(char *out, const uint8_t *bytes, size_t len)
{
	size_t size = sodium_base64_ENCODED_LEN(len, BASE64);

	return sodium_bin2base64(out, size, bytes, len, BASE64) + size - 1;
}

static bool is_subject(const char *text, size_t len)
{
	const char *slash = memchr(text, '/', len), *colon = memchr(text, ':', len);
	size_t at = 0;

	if (len > CELL_PERSONAL_SUBJECT_MAX || !slash || !colon)
		return false;
	if (slash == text || colon <= slash + 1 || colon == text + len - 1)
		return false;
	while (at < len && text[at] >= ' ' && text[at] <= '~')
		at++;
	while (at < len) {
		uint32_t code;
		size_t n = utf8_read(text + at, len - at, &code);

		if (n == 0 || code < ' ' || (code >= 0x7f && code < 0xa0))
			return false;
		at += n;
	}
	return true;
}

bool cell_personal_is_subject(const char *subject)
{
	return subject && is_subject(subject, strlen(subject));
}

bool cell_envelope_parse(struct cell_bytes sealed, struct envelope *ret)
{
	uint8_t head[HEAD_BYTES];
	const uint8_t *colon;
	size_t subject_len;

	if (sealed.len < BOX_AT || memcmp(sealed.at, MAGIC, MAGIC_LEN) != 0)
		return false;
	if (sealed.at[MAGIC_LEN] != 'a' && sealed.at[MAGIC_LEN] != '-')
		return false;
	colon = memchr(sealed.at + BOX_AT, ':', sealed.len - BOX_AT);
	if (!colon || !base64_decode(sealed.at + MAGIC_LEN + 1, HEAD_LEN, head))
		return false;
	subject_len = (size_t)(sealed.at + sealed.len - colon - 1);
	if (!is_subject((const char *)colon + 1, subject_len))
		return false;

	memcpy(ret->label.subject, colon + 1, subject_len);
	ret->label.subject[subject_len] = '\0';
	ret->label.is_audited = sealed.at[MAGIC_LEN] == 'a';
	ret->generation = cell_load_u32(head);
	ret->id = cell_load_u64(head + 4);
	memcpy(ret->nonce, head + 12, sizeof ret->nonce);
	ret->box.at = sealed.at + BOX_AT;
	ret->box.len = (size_t)(colon - ret->box.at);
	return true;
}

bool cell_personal_peek(struct cell_bytes sealed, struct cell_personal_label *ret_label)
{
	struct envelope envelope;

	if (!cell_envelope_parse(sealed, &envelope))
		return false;
	*ret_label = envelope.label;
	return true;
}

/* The additional data of the box. Returns its length. */
static size_t context_write(const struct envelope *envelope, uint8_t out[CONTEXT_MAX])
{
	struct cell_writer writer = cell_writer(out, CONTEXT_MAX);

	cell_write_u8(&writer, envelope->label.is_audited);
	cell_write_u32(&writer, envelope->generation);
	cell_write_u64(&writer, envelope->id);
	cell_write_bytes(&writer, envelope->label.subject, strlen(envelope->label.subject));
	return (size_t)(writer.at - out);
}

void cell_envelope_choose_nonce(struct envelope *envelope, struct cell_bytes text,
				uint8_t seed[static ENVELOPE_KEY_BYTES])
{
	uint8_t context[CONTEXT_MAX + 1] = { 0 }, digest[crypto_generichash_BYTES_MIN];
	const size_t context_len = context_write(envelope, context) + 1; /* with a NUL */
	crypto_generichash_state state;

	sodium_increment(seed, ENVELOPE_KEY_BYTES);
	(void)crypto_generichash_init(&state, seed, ENVELOPE_KEY_BYTES, sizeof digest);
	(void)crypto_generichash_update(&state, context, context_len);
	(void)crypto_generichash_update(&state, text.at, text.len);
	(void)crypto_generichash_final(&state, digest, sizeof digest);
	memcpy(envelope->nonce, digest, sizeof envelope->nonce);
}

int cell_envelope_seal(const struct envelope *envelope, const uint8_t *key,
		       struct cell_bytes text, struct cell_arena *arena,
		       struct cell_bytes *ret_sealed)
{
	const size_t box_len = text.len + TAG_BYTES;
	const size_t size = BOX_AT + sodium_base64_ENCODED_LEN(box_len, BASE64) +
			    strlen(envelope->label.subject) + 1;
	char *sealed = cell_arena_alloc(arena, size), *end;
	uint8_t *box = cell_arena_alloc(arena, box_len);
	uint8_t head[HEAD_BYTES], context[CONTEXT_MAX];
	size_t context_len = context_write(envelope, context);

	if (!sealed || !box)
		return -ENOMEM;
	(void)crypto_aead_chacha20poly1305_ietf_encrypt(box, NULL, text.at, text.len, context,
							context_len, NULL, envelope->nonce,
							key);
	cell_store_u32(head, envelope->generation);
	cell_store_u64(head + 4, envelope->id);
	memcpy(head + 12, envelope->nonce, sizeof envelope->nonce);

	end = stpcpy(sealed, envelope->label.is_audited ? MAGIC "a" : MAGIC "-");
	end = base64_put(end, head, sizeof head);
	end = base64_put(end, box, box_len);
	*end++ = ':';
	end = stpcpy(end, envelope->label.subject);
	*ret_sealed = (struct cell_bytes){ .at = (const uint8_t *)sealed,
					   .len = (size_t)(end - sealed) };
	return 0;
}

int cell_envelope_open(const struct envelope *envelope, const uint8_t *key,
		       struct cell_arena *arena, struct cell_bytes *ret_text)
{
	const size_t len = envelope->box.len * 3 / 4;
	uint8_t context[CONTEXT_MAX], *box;
	size_t context_len = context_write(envelope, context);

	if (len < TAG_BYTES)
		return CELL_DATA_LOSS;
	box = cell_arena_alloc(arena, len);
	if (!box)
		return -ENOMEM;
	if (!base64_decode(envelope->box.at, envelope->box.len, box))
		return CELL_DATA_LOSS;
	if (crypto_aead_chacha20poly1305_ietf_decrypt(box, NULL, NULL, box, len, context,
						      context_len, envelope->nonce, key) != 0)
		return CELL_DATA_LOSS;
	box[len - TAG_BYTES] = '\0';
	*ret_text = (struct cell_bytes){ .at = box, .len = len - TAG_BYTES };
	return 0;
}
