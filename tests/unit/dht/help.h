/* For the tests of the DHT: endpoints from text, and records of one owner. */
#pragma once

#include "dht/kad/record.h"
#include "test.h"

#include <cell/internal/address.h>
#include <sodium.h>

#define NOW_MS UINT64_C(1800000000000)

static inline struct endpoint endpoint(const char *text)
{
	struct endpoint at;

	ck_assert_int_eq(endpoint_parse(&at, text, NULL), 0);
	return at;
}

struct made {
	struct kad_record record;
	struct kad_slot slot;
	uint8_t bytes[KAD_RECORD_MAX];
};

/* FIELDS, signed with the key of the shared name OWNER. Unset fields get usual values. */
static inline void make(struct made *made, const char *owner, struct kad_record fields)
{
	uint8_t key[KAD_KEY_SIZE], secret[KAD_SECRET_SIZE];
	struct kad_id salt = kad_hash("name", 4);

	ck_assert_int_ge(sodium_init(), 0);
	kad_shared_keys(owner, key, secret);
	fields.kind = fields.kind ? fields.kind : KAD_MUTABLE;
	fields.sequence = fields.sequence ? fields.sequence : 1;
	if (!fields.expires_ms && !fields.forget_ms)
		fields.expires_ms = NOW_MS + 3600000;
	fields.forget_ms = fields.forget_ms ? fields.forget_ms : fields.expires_ms;
	fields.owner = key;
	fields.salt = salt.bytes;
	made->record = kad_record_make(made->bytes, &fields, secret);
	made->slot = kad_record_slot(&made->record);
}

#define VALUE(text) .value = (const uint8_t *)(text), .value_len = sizeof(text) - 1
