/*
 * What the parts of the key-value store share: its state, and the records in libcellstore's
 * map. The first byte of a key says what it is; numbers in keys are big-endian, so that they
 * are in order.
 *
 *	S                     struct kv_state
 *	k generation key      a pair: struct kv_head, then the value
 *	l generation lease    struct kv_lease_record
 *	o generation lease key   the lease owns the key
 *	c revision            a block of changes, see log.h; C is the one being filled
 *	r id                  when a request was answered, and how
 *	q index               a block of such ids, oldest first; Q is the one being filled
 *
 * All but S, C and Q are summed up in the state's hashes. A backup is restored under another
 * generation, which takes the place of the present one at once; what is left of that each
 * member clears away when it has time.
 */
#pragma once

#include "kv.h"

#include <cell/store.h>

#include "log.h"
#include "place.h"
#include "lease_clock.h"

/* Limits of proto/kv.proto. */
#define KV_KEY_MAX         400
#define KV_VALUE_MAX       ((size_t)1 << 20)
#define KV_STEPS_MAX       128
#define KV_TRANSACTION_MAX ((size_t)3 << 19)
#define KV_REQUEST_BYTES   16
#define KV_REPLY_MAX       ((size_t)1 << 20)
#define KV_OUTCOME_MAX     ((size_t)4 << 20)
/* Keys that one entry deletes, so that applying it takes milliseconds. */
#define KV_DELETES_MAX 10000
#define KV_TTL_MIN_MS  1000
#define KV_TTL_MAX_MS  UINT64_C(86400000)

/* What all members agree on beside the records. All uint64_t: it is kept as they are. */
struct kv_state {
	uint64_t version; /* of these records: KV_VERSION */
	uint64_t applied, term;
	uint64_t revision; /* of the latest change; 1 = there was none */
	uint64_t compacted;
	/*
	 * Of the entries: as the last one had it, and how much passed, of which each entry
	 * counts for KV_STEP_MS at most. So no clock that jumps ends anything early.
	 */
	uint64_t wall_ms, passed_ms;
	uint64_t hash; /* of what is of no generation */
	struct kv_generation {
		uint64_t number; /* from 1 on; 0 = none */
		uint64_t hash;
		uint64_t keys;
	} present, restored;
	uint64_t restored_revision;
	uint64_t restored_sum;          /* as the backup's last piece must say */
	uint64_t changes, change_bytes; /* in whole blocks */
	uint64_t answer_bytes;
};
#define KV_VERSION 1
extern const struct cell_store_bytes kv_state_key;
#define KV_STEP_MS 1000

struct kv {
	struct kv_place *place;
	struct cell_store *store; /* its */
	struct kv_options options;
	struct kv_state state;
	struct kv_log changes, requests;
	/* Entries wait in it to be committed together; its handle is NULL if none do. */
	struct cell_store_txn txn;
	uint64_t waiting_bytes, waiting_since_ns;
	uint64_t durable, durable_term;
	uint64_t room, room_at_ns; /* bytes that the store may take; when that was so */
	uint64_t promised_bytes;   /* to entries since */
	/* What is known of the first block, so that it is seldom read. */
	uint64_t first_changes, first_last; /* how many; the last revision; 0 = look */
	uint64_t answers_ms;                /* when its last one was; 0 = look */
	struct cell_arena scratch; /* of one entry */
	uint8_t *pair;             /* a record that is being made: KV_VALUE_MAX and its head */
	struct lease_clock leases;
	bool leads;
	bool has_old; /* there may be records of a generation that is over */
};

/* In front of each value. */
struct kv_head {
	uint64_t created, modified, version, lease;
};

struct kv_lease_record {
	uint64_t ttl_ms;
	uint64_t granted; /* the index of the entry that did it last; 0 = it is ending */
	uint64_t keys;
};

/* --- records: record.c ------------------------------------------------------------------
 */

struct kv_key {
	size_t len;
	uint8_t at[CELL_STORE_KEY_MAX];
};

void kv_key_set(struct kv_key *key, char type, uint64_t generation, const void *bytes,
		size_t len);
/* Of a NUMBER, and what comes behind it. */
void kv_key_number(struct kv_key *key, char type, uint64_t generation, uint64_t number,
		   const void *bytes, size_t len);

static inline struct cell_store_bytes kv_key_bytes(const struct kv_key *key)
{
	return (struct cell_store_bytes){ key->at, key->len };
}

/* As cell_store_get(), in the entries that wait, too. */
int kv_get(struct kv *kv, const struct kv_key *key, struct cell_store_bytes *ret_value,
	   struct cell_error *err);
/*
 * Put VALUE under KEY, or delete it (NULL). OLD: what it has; NULL = nothing. The hash
 * follows.
 */
int kv_set(struct kv *kv, const struct kv_key *key, const struct cell_store_bytes *old,
	   const struct cell_store_bytes *value, struct cell_error *err);
uint64_t kv_record_hash(struct cell_store_bytes key, struct cell_store_bytes value);
/* Whether a record that came from elsewhere is one that this store could have written. */
bool kv_record_is_good(struct cell_store_bytes key, struct cell_store_bytes value);
enum kv_record_part {
	KV_PART_STATE,
	KV_PART_REST,
	KV_PART_PRESENT,
	KV_PART_RESTORED,
	KV_PART_OLD
};
/* What a record belongs to, as STATE has it. */
enum kv_record_part kv_record_part(const struct kv_state *state, struct cell_store_bytes key);

/* A transaction to read in: the one that is under way, or MINE, begun. End it with _end(). */
int kv_look(struct kv *kv, struct cell_store_txn *mine, struct cell_store_txn **ret_txn,
	    struct cell_error *err);
void kv_look_end(struct cell_store_txn *mine);

/* --- pairs and ranges: range.c ----------------------------------------------------------
 */

struct kv_span {
	struct cell_store_bytes key, end;
	bool is_prefix;
};

/*
 * What a request names: KEY alone, up to END, or all that begin with it (PREFIX).
 * CELL_INVALID_ARGUMENT.
 */
int kv_span_check(const uint8_t *key, size_t n_key, const uint8_t *end, size_t n_end,
		  bool prefix, struct kv_span *ret_span, struct cell_error *err);
/* 0: KEY is in SPAN; 1: it is behind it; -1: before it. */
int kv_span_compare(const struct kv_span *span, struct cell_store_bytes key);

/* *RET_PAIR of a record's bytes, pointing into them. False: it is none. */
bool kv_pair_of(struct cell_store_bytes key, struct cell_store_bytes record,
		struct kv_pair *ret_pair);

int kv_bytes_order(struct cell_store_bytes a, struct cell_store_bytes b);

/* What a range was read into, in an arena. */
struct kv_pairs {
	struct cell_arena *arena;
	struct kv_pair *items;
	size_t n, room;
	size_t bytes, max_bytes; /* more do not fit; but one that is alone always does */
	bool more;
};
/* A copy of PAIR, or MORE if it does not fit. 0 or -ENOMEM. */
int kv_pairs_add(struct kv_pairs *pairs, const struct kv_pair *pair, bool keys_only);
int kv_pairs_read(struct kv *kv, const struct kv_span *span, uint32_t limit, bool keys_only,
		  struct kv_pairs *pairs, struct cell_error *err);

/* --- entries: entry.c -------------------------------------------------------------------
 */

struct kv_entry {
	enum kv_command_kind kind;
	uint64_t wall_ms;
	union {
		struct kv_transaction commit;
		struct kv_grant_request grant;
		struct {
			uint64_t lease, granted; /* EXPIRE: as it was when that was decided */
		} end;
		struct kv_compact_request compact;
		struct {
			bool anyway;
			struct cell_store_bytes piece;
		} replace;
	};
};

/* The limits of proto/kv.proto. *ret_bytes: of keys and values. CELL_INVALID_ARGUMENT. */
int kv_transaction_check(const struct kv_transaction *in, size_t *ret_bytes,
			 struct cell_error *err);
int kv_grant_check(const struct kv_grant_request *in, struct cell_error *err);

/* What points into DATA stays there. CELL_DATA_LOSS: kv_encode() did not write it. */
int kv_entry_parse(const void *data, size_t len, struct cell_arena *arena,
		   struct kv_entry *ret_entry, struct cell_error *err);

/* --- what entries do. 0; other statuses are answers, in ANSWER; or the store's errors ------
 */

int kv_commit(struct kv *kv, const struct kv_transaction *in, struct cell_arena *arena,
	      struct kv_answer *answer, struct cell_error *err);
/*
 * Delete KEY, whose record is OLD, which ends with it. The lease that owns it, if it has one,
 * is told, but for ENDING, which goes itself.
 */
int kv_delete(struct kv *kv, const struct kv_key *key, struct cell_store_bytes old,
	      uint64_t revision, uint64_t ending, struct cell_error *err);

/* Has the request ID been answered? 0: then ANSWER is that; CELL_STORE_ABSENT. */
int kv_request_find(struct kv *kv, const uint8_t *id, struct cell_arena *arena,
		    struct kv_answer *answer, struct cell_error *err);
int kv_request_keep(struct kv *kv, const uint8_t *id, const struct kv_answer *answer,
		    struct cell_error *err);
/* Forget some of those that are too old. */
int kv_requests_trim(struct kv *kv, struct cell_error *err);

int kv_lease_get(struct kv *kv, uint64_t lease, struct kv_lease_record *ret_record,
		 struct cell_error *err);
/* RECORD in place of BEFORE; either may be NULL. */
int kv_lease_set(struct kv *kv, uint64_t generation, uint64_t lease,
		 const struct kv_lease_record *before, const struct kv_lease_record *record,
		 struct cell_error *err);
/* LEASE owns KEY, or does no longer. CELL_STORE_ABSENT: there is no such lease. */
int kv_lease_own(struct kv *kv, uint64_t generation, uint64_t lease,
		 struct cell_store_bytes key, bool owns, struct cell_error *err);
int kv_lease_grant(struct kv *kv, const struct kv_grant_request *in, struct kv_answer *answer,
		   struct cell_error *err);
/* ENTRY revokes it, or says that its time is over. */
int kv_lease_end(struct kv *kv, const struct kv_entry *entry, struct kv_answer *answer,
		 struct cell_error *err);

/* A piece of a backup. */
int kv_restore(struct kv *kv, const struct kv_entry *entry, struct kv_answer *answer,
	       struct cell_error *err);
/* Clear away some of what restoring left, with the entries that wait. */
int kv_old_clear(struct kv *kv, struct cell_error *err);

int kv_change_add(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes record,
		  bool deleted, struct cell_error *err);
/* Forget changes that are too many, or compacted: some blocks at a time. */
int kv_changes_trim(struct kv *kv, struct cell_error *err);
void kv_compact(struct kv *kv, const struct kv_compact_request *in, struct kv_answer *answer);

/* ---- the whole: kv.c ----------------------------------------------------------------------
 */

/* Read the state of what is in its place. */
int kv_load(struct kv *kv, struct cell_error *err);
/* Commit the entries that wait. */
int kv_flush(struct kv *kv, struct cell_error *err);
/* CELL_RESOURCE_EXHAUSTED: what needs room for BYTES must not become an entry now. */
int kv_room_check(struct kv *kv, size_t bytes, struct cell_error *err);
