/*
 * The records of the key-value store: its format, version 1. A key starts with a prefix: a
 * letter for its type, and a 32-bit number. Numbers in keys are big-endian, so that they
 *sort. Structs are stored in the machine's byte order, as LMDB's own pages are.
 *
 *	S 0                      struct kv_state
 *	k generation key         struct kv_head, then the value
 *	l generation lease       struct kv_lease_record
 *	o generation lease key   empty: the lease owns the key
 *	c 0 revision             a block of changes that ends with this revision (change.c)
 *	C 0                      the block that is being filled
 *	r epoch id               the answer to a request (request.c)
 *
 * The state says which prefixes are live. So one change to it replaces all keys by those of a
 * backup, or forgets all answers of an epoch. Each member deletes dead records later.
 */
#pragma once

#include <cell/store.h>

#define KV_VERSION 1

/* Limits of proto/kv.proto. */
#define KV_KEY_MAX       400
#define KV_VALUE_MAX     ((size_t)1 << 20)
#define KV_REQUEST_BYTES 16
#define KV_TTL_MIN_MS    1000
#define KV_TTL_MAX_MS    UINT64_C(86400000)

/* An answer stays for the rest of its epoch and three more: at least 5 minutes. */
#define KV_EPOCH_MS UINT64_C(100000)
#define KV_EPOCHS   4

#define KV_PREFIX_BYTES 5

enum kv_type {
	KV_TYPE_STATE = 'S',
	KV_TYPE_PAIR = 'k',
	KV_TYPE_LEASE = 'l',
	KV_TYPE_OWNED = 'o',
	KV_TYPE_CHANGES = 'c',
	KV_TYPE_OPEN_CHANGES = 'C',
	KV_TYPE_ANSWER = 'r'
};

/* Of a set of records: the sums of their hashes and of their sizes. */
struct kv_sum {
	uint64_t hash, bytes;
};

struct kv_generation {
	uint64_t number; /* 0 = none */
	uint64_t keys;
	struct kv_sum sum;
};

struct kv_epoch {
	uint64_t top; /* the first 8 bytes of its highest id */
	struct kv_sum sum;
};

struct kv_history {
	uint64_t compacted;     /* a watch may start after this revision, or later */
	uint64_t dropped, last; /* the blocks hold the revisions after DROPPED, up to LAST */
	uint64_t changes;       /* in the blocks */
	struct kv_sum sum;
};

struct kv_state {
	uint64_t version;
	uint64_t applied, term;
	uint64_t revision;             /* of the latest change; 1 = there was none */
	uint64_t clock_ms, clock_term; /* the leader's clock in the latest command */
	uint64_t passed_ms;            /* the time that all leaders have counted */
	uint64_t generations;          /* the highest number that was used */
	struct kv_generation present;
	struct kv_generation restored; /* a backup that is partly there */
	uint64_t restored_revision, restored_sum;
	struct kv_epoch epochs[KV_EPOCHS]; /* by their number, modulo KV_EPOCHS */
	/* Members agree on all of the above, but may keep more or less history. */
	struct kv_history history;
};

struct kv_head {
	uint64_t created, modified, version, lease;
};

struct kv_lease_record {
	uint64_t ttl_ms;
	uint64_t granted; /* the index of the latest grant; 0 = its keys are being deleted */
	uint64_t keys;
};

struct kv_prefix {
	enum kv_type type;
	uint32_t number;
};

struct kv_prefixes {
	size_t n;
	struct kv_prefix items[8 + KV_EPOCHS];
};

struct kv_key {
	size_t len;
	uint8_t at[CELL_STORE_KEY_MAX];
};

extern const struct cell_store_bytes kv_state_key, kv_open_changes_key;

/* A prefix, then LEN BYTES. */
void kv_key_set(struct kv_key *key, enum kv_type type, uint64_t number, const void *bytes,
		size_t len);
/* A prefix, then ID (a lease or a revision), then LEN BYTES. */
void kv_key_set_id(struct kv_key *key, enum kv_type type, uint64_t number, uint64_t id,
		   const void *bytes, size_t len);
struct kv_prefix kv_key_prefix(struct cell_store_bytes key);
uint64_t kv_key_id(struct cell_store_bytes key);

static inline struct cell_store_bytes kv_key_bytes(const struct kv_key *key)
{
	return (struct cell_store_bytes){ key->at, key->len };
}

/* BYTES without the first N. */
static inline struct cell_store_bytes kv_bytes_after(struct cell_store_bytes bytes, size_t n)
{
	return (struct cell_store_bytes){ (const uint8_t *)bytes.at + n, bytes.len - n };
}

uint64_t kv_record_hash(struct cell_store_bytes key, struct cell_store_bytes value);
/* Whether a record has the type and the sizes of one that this store writes. */
bool kv_record_is_good(struct cell_store_bytes key, struct cell_store_bytes value);

/* The sum in STATE that covers PREFIX. NULL: it is dead, or of the types S and C. */
struct kv_sum *kv_state_sum(struct kv_state *state, struct kv_prefix prefix);
/* The live prefixes, but for S. */
struct kv_prefixes kv_state_prefixes(const struct kv_state *state);
