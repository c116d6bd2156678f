#include "record.h"

#include <cell/cell.h>
#include <sodium.h>

/* Keeps these signatures apart from anything else that the same key signs. */
#define CONTEXT     "cell.dht.v1"
#define CONTEXT_LEN (sizeof CONTEXT - 1)
/* A writer's clock may be ahead by so much. */
#define SKEW_MAX_MS (UINT64_C(3600) * 1000)

/* Each PURPOSE is a hash function of its own, so that keys of two kinds never meet. */
static void hash_for(const char *purpose, uint8_t *out, size_t size, const void *bytes,
		     size_t len)
{
	uint8_t personal[crypto_generichash_blake2b_PERSONALBYTES] = { 0 };

	memcpy(personal, purpose, strnlen(purpose, sizeof personal));
	(void)crypto_generichash_blake2b_salt_personal(out, size, bytes, len, NULL, 0, NULL,
						       personal);
}

struct kad_id kad_hash(const void *bytes, size_t len)
{
	struct kad_id hash;

	hash_for("", hash.bytes, sizeof hash.bytes, bytes, len);
	return hash;
}

struct kad_id kad_key_of_mutable(const uint8_t owner[KAD_KEY_SIZE], const uint8_t *salt)
{
	uint8_t both[KAD_KEY_SIZE + KAD_ID_SIZE];
	struct kad_id key;

	memcpy(both, owner, KAD_KEY_SIZE);
	memcpy(both + KAD_KEY_SIZE, salt, KAD_ID_SIZE);
	hash_for("cell.dht mutable", key.bytes, sizeof key.bytes, both, sizeof both);
	return key;
}

struct kad_id kad_key_of_announcement(const uint8_t *salt)
{
	struct kad_id key;

	hash_for("cell.dht topic", key.bytes, sizeof key.bytes, salt, KAD_ID_SIZE);
	return key;
}

void kad_shared_keys(const char *name, uint8_t ret_owner[KAD_KEY_SIZE],
		     uint8_t ret_secret[KAD_SECRET_SIZE])
{
	uint8_t seed[crypto_sign_SEEDBYTES];

	hash_for("cell.dht shared", seed, sizeof seed, name, strlen(name));
	(void)crypto_sign_seed_keypair(ret_owner, ret_secret, seed);
	sodium_memzero(seed, sizeof seed);
}

static bool is_well_formed(const struct kad_record *record)
{
	if (record->scope > ENDPOINT_LOOPBACK || record->forget_ms < record->expires_ms)
		return false;
	switch (record->kind) {
	case KAD_IMMUTABLE:
		return record->scope == ENDPOINT_PUBLIC && record->value_len <= KAD_VALUE_MAX;
	case KAD_MUTABLE: return record->sequence && record->value_len <= KAD_VALUE_MAX;
	case KAD_ANNOUNCEMENT:
		return record->sequence && record->value_len <= KAD_ANNOUNCEMENT_MAX;
	}
	return false;
}

bool kad_record_read(struct kad_record *ret_record, struct cell_reader *reader)
{
	struct kad_record record = { .bytes = reader->at };

	record.kind = cell_read_u8(reader);
	record.scope = cell_read_u8(reader);
	record.forget_ms = record.expires_ms = cell_read_u64(reader);
	if (record.kind != KAD_IMMUTABLE) {
		record.forget_ms = cell_read_u64(reader);
		record.sequence = cell_read_u64(reader);
		record.nonce = cell_read_u32(reader);
		record.owner = cell_read_bytes(reader, KAD_KEY_SIZE);
		record.salt = cell_read_bytes(reader, KAD_ID_SIZE);
	}
	record.value_len = cell_read_u16(reader);
	record.value = cell_read_bytes(reader, record.value_len);
	if (record.kind != KAD_IMMUTABLE)
		record.signature = cell_read_bytes(reader, KAD_SIGNATURE_SIZE);
	if (reader->failed || !is_well_formed(&record))
		return false;
	record.len = (size_t)(reader->at - record.bytes);
	*ret_record = record;
	return true;
}

bool kad_record_parse(struct kad_record *ret_record, const uint8_t *bytes, size_t len)
{
	struct cell_reader reader = cell_reader(bytes, len);

	return kad_record_read(ret_record, &reader) && cell_reader_is_done(&reader);
}

/* The bytes that the signature covers; returns their length. */
static size_t signed_text(uint8_t out[CONTEXT_LEN + KAD_RECORD_MAX], const uint8_t *bytes,
			  size_t len)
{
	memcpy(out, CONTEXT, CONTEXT_LEN);
	memcpy(out + CONTEXT_LEN, bytes, len);
	return CONTEXT_LEN + len;
}

struct kad_record kad_record_make(uint8_t out[static KAD_RECORD_MAX],
				  const struct kad_record *fields, const uint8_t *secret)
{
	struct cell_writer writer = cell_writer(out, KAD_RECORD_MAX);
	uint8_t text[CONTEXT_LEN + KAD_RECORD_MAX];
	struct kad_record record = { 0 };

	cell_write_u8(&writer, (uint8_t)fields->kind);
	cell_write_u8(&writer, (uint8_t)fields->scope);
	cell_write_u64(&writer, fields->expires_ms);
	if (fields->kind != KAD_IMMUTABLE) {
		cell_write_u64(&writer, fields->forget_ms);
		cell_write_u64(&writer, fields->sequence);
		cell_write_u32(&writer, fields->nonce);
		cell_write_bytes(&writer, fields->owner, KAD_KEY_SIZE);
		cell_write_bytes(&writer, fields->salt, KAD_ID_SIZE);
	}
	cell_write_u16(&writer, (uint16_t)fields->value_len);
	cell_write_bytes(&writer, fields->value, fields->value_len);
	if (fields->kind != KAD_IMMUTABLE) {
		uint8_t signature[KAD_SIGNATURE_SIZE];

		if (secret)
			(void)crypto_sign_detached(signature, NULL, text,
						   signed_text(text, out,
							       (size_t)(writer.at - out)),
						   secret);
		cell_write_bytes(&writer, secret ? signature : fields->signature,
				 KAD_SIGNATURE_SIZE);
	}
	cell_assert(kad_record_parse(&record, out, (size_t)(writer.at - out)));
	return record;
}

bool kad_record_is_authentic(const struct kad_record *record)
{
	uint8_t text[CONTEXT_LEN + KAD_RECORD_MAX];

	return record->kind == KAD_IMMUTABLE ||
	       crypto_sign_verify_detached(record->signature, text,
					   signed_text(text, record->bytes,
						       record->len - KAD_SIGNATURE_SIZE),
					   record->owner) == 0;
}

bool kad_record_is_current(const struct kad_record *record, uint64_t now_ms)
{
	return now_ms < record->forget_ms &&
	       record->forget_ms - now_ms <= KAD_TTL_MAX_MS + SKEW_MAX_MS;
}

struct kad_slot kad_record_slot(const struct kad_record *record)
{
	struct kad_slot slot = { 0 };

	switch (record->kind) {
	case KAD_IMMUTABLE: slot.key = kad_hash(record->value, record->value_len); break;
	case KAD_MUTABLE: slot.key = kad_key_of_mutable(record->owner, record->salt); break;
	case KAD_ANNOUNCEMENT:
		slot.key = kad_key_of_announcement(record->salt);
		memcpy(slot.owner, record->owner, KAD_KEY_SIZE);
		break;
	}
	return slot;
}

int kad_record_compare(const struct kad_record *a, const struct kad_record *b)
{
	if (a->sequence != b->sequence)
		return a->sequence > b->sequence ? 1 : -1;
	if (a->forget_ms != b->forget_ms)
		return a->forget_ms > b->forget_ms ? 1 : -1;
	if (a->len != b->len)
		return a->len > b->len ? 1 : -1;
	return memcmp(a->bytes, b->bytes, a->len);
}

bool kad_slot_next(struct kad_slot *slot)
{
	uint8_t *bytes = (uint8_t *)slot;

	for (size_t i = sizeof *slot; i-- > 0;)
		if (++bytes[i] != 0)
			return true;
	return false;
}
