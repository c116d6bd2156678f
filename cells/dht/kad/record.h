/*
 * A record: a value as it travels and is stored. Numbers are little-endian.
 *
 *	immutable   kind, scope, expires_ms (8), length (2), value
 *	the others  kind, scope, expires_ms (8), forget_ms (8), sequence (8), nonce (4),
 *	            owner (32), salt (20), length (2), value, signature (64)
 *
 * Both times are signed and absolute, so nobody can give an old version a new life. A value
 * is visible until expires_ms. Its record stays until forget_ms, when all earlier versions
 * have expired too, and hides them meanwhile. A deletion is a record that has expired
 *already.
 */
#pragma once

#include "id.h"

#include <cell/bytes.h>
#include <cell/internal/endpoint.h>

/* The largest record fits into one packet. */
#define KAD_VALUE_MAX        1000
#define KAD_ANNOUNCEMENT_MAX 400
#define KAD_SIGNATURE_SIZE   64
#define KAD_SECRET_SIZE      64
#define KAD_RECORD_MAX       (84 + KAD_VALUE_MAX + KAD_SIGNATURE_SIZE)

#define KAD_TTL_MAX_MS (UINT64_C(7) * 24 * 3600 * 1000)

enum kad_kind {
	KAD_IMMUTABLE = 1,    /* its key is the hash of its value */
	KAD_MUTABLE = 2,      /* of its owner and salt */
	KAD_ANNOUNCEMENT = 3, /* of its salt alone: many owners share the key */
};

/* The pointers lead into BYTES, which the record does not own. */
struct kad_record {
	enum kad_kind kind;
	enum endpoint_scope scope;
	uint64_t expires_ms, forget_ms; /* since 1970 */
	uint64_t sequence;
	uint32_t nonce;              /* tells racing writers of the same value apart */
	const uint8_t *owner, *salt; /* NULL if it is immutable */
	const uint8_t *value;
	size_t value_len;
	const uint8_t *signature;
	const uint8_t *bytes;
	size_t len;
};

/* Where a record is stored. Slots are ordered by their bytes. */
struct kad_slot {
	struct kad_id key;
	uint8_t owner[KAD_KEY_SIZE]; /* of an announcement; else zeros */
};

/* BLAKE2b-160: the key of an immutable value, and the salt of a name. */
struct kad_id kad_hash(const void *bytes, size_t len);
struct kad_id kad_key_of_mutable(const uint8_t owner[KAD_KEY_SIZE], const uint8_t *salt);
struct kad_id kad_key_of_announcement(const uint8_t *salt);

/* The key pair of a shared name. Whoever knows the name has it. */
void kad_shared_keys(const char *name, uint8_t ret_owner[KAD_KEY_SIZE],
		     uint8_t ret_secret[KAD_SECRET_SIZE]);

/* Take one record from READER. False if it is malformed. The signature is not checked. */
bool kad_record_read(struct kad_record *ret_record, struct cell_reader *reader);
/* The same for exactly LEN bytes. */
bool kad_record_parse(struct kad_record *ret_record, const uint8_t *bytes, size_t len);

/*
 * Encode FIELDS, which are within their limits, into OUT. SECRET makes
 * the signature; if that is NULL, FIELDS has it. Returns the record in OUT.
 */
struct kad_record kad_record_make(uint8_t out[static KAD_RECORD_MAX],
				  const struct kad_record *fields, const uint8_t *secret)
	__attribute__((nonnull(1)));

/* Checks the signature: about 60 us. */
bool kad_record_is_authentic(const struct kad_record *record);

/* Whether it is still to be kept, and will be forgotten within the longest lifetime. */
bool kad_record_is_current(const struct kad_record *record, uint64_t now_ms);

static inline bool kad_record_is_visible(const struct kad_record *record, uint64_t now_ms)
{
	return now_ms < record->expires_ms;
}

struct kad_slot kad_record_slot(const struct kad_record *record);

/*
 * Of two records in one slot: positive if A replaces B, 0 if they are the same. Every node
 * breaks a tie of sequence numbers in the same way.
 */
int kad_record_compare(const struct kad_record *a, const struct kad_record *b);

/* Move SLOT to the next possible one. False after the last. */
bool kad_slot_next(struct kad_slot *slot);
