/*
 * What the files of the key-value store share.
 *
 * A function that applies an entry returns 0, or an error after which the member must stop.
 * If it only refuses the command, it returns 0 and says so in the answer.
 */
#pragma once

#include "kv.h"

#include <cell/internal/list.h>

#include "buffer.h"
#include "lease_clock.h"
#include "map.h"

/* Limits of proto/kv.proto; record.h has the others. */
#define KV_STEPS_MAX       128
#define KV_TRANSACTION_MAX ((size_t)3 << 19)
#define KV_REPLY_MAX       ((size_t)1 << 20)
#define KV_OUTCOME_MAX     ((size_t)4 << 20)
/* Keys that one entry deletes, so that applying it takes milliseconds. */
#define KV_DELETES_MAX 10000

struct kv {
	char *dir;
	uint64_t folder; /* its number in DIR */
	struct kv_options options;
	struct kv_map *map;
	struct kv_view *view; /* the map's */
	struct kv_state state;
	struct cell_error failed; /* an entry is half applied: the state must not be saved */

	struct kv_mark loaded;         /* what the file had when it was opened */
	uint64_t frozen, frozen_at_ns; /* the last entry that was handed to the thread */
	struct kv_epoch frozen_epochs[KV_EPOCHS]; /* as of that entry */

	struct kv_buffer changes; /* the block that is being filled */
	struct kv_block {
		uint64_t changes, last;
	} oldest; /* of the oldest block; zeros = not known */

	struct cell_arena scratch; /* for one entry */
	struct lease_clock leases;
	bool leads;
	struct list snapshots; /* that are being read */
	bool is_installing;
};

/* ---- kv.c ---- */

/* Read the state from a map that was just opened. */
int kv_load(struct kv *kv, struct cell_error *err);
/* Hand all applied entries to the map's thread. */
int kv_freeze(struct kv *kv, struct cell_error *err);
/* Whether a generation of USED bytes may grow. 0 or CELL_RESOURCE_EXHAUSTED. */
int kv_room_check(struct kv *kv, uint64_t used, struct cell_error *err);

/* As kv_view_get(). */
int kv_get(struct kv *kv, const struct kv_key *key, struct cell_store_bytes *ret_value,
	   struct cell_error *err);
/* Replace OLD by VALUE, and update the state's sums. NULL stands for no record. */
int kv_set(struct kv *kv, struct cell_store_bytes key, const struct cell_store_bytes *old,
	   const struct cell_store_bytes *value, struct cell_error *err);

/* ---- range.c ---- */

/* KEY alone, the keys from it up to END, or all that start with it. */
struct kv_span {
	struct cell_store_bytes key, end;
	bool is_prefix;
};

/* The span that a request names. 0 or CELL_INVALID_ARGUMENT. */
int kv_span_check(const uint8_t *key, size_t n_key, const uint8_t *end, size_t n_end,
		  bool prefix, struct kv_span *ret_span, struct cell_error *err);
/* 0: KEY is in SPAN; 1: after it; -1: before it. */
int kv_span_compare(const struct kv_span *span, struct cell_store_bytes key);

enum { KV_STOP = 2 };
/* Gets the record of a pair, and may delete it. Returns 0, KV_STOP or an error. */
typedef int kv_visit_fn(void *userdata, struct cell_store_bytes key,
			struct cell_store_bytes record, struct cell_error *err);
/* Visit the pairs of SPAN in order. 0 or an error. */
int kv_span_each(struct kv *kv, const struct kv_span *span, kv_visit_fn *visit,
		 void *userdata, struct cell_error *err);

/* The pair with the key NAME and this RECORD; it points into both. */
struct kv_pair kv_pair_of(struct cell_store_bytes name, struct cell_store_bytes record);
/* The record of PAIR, in ARENA. Its pointer is NULL if there is no memory. */
struct cell_store_bytes kv_pair_record(const struct kv_pair *pair, struct cell_arena *arena);
/* Move the key and the value of PAIR into ARENA. False: no memory. */
bool kv_pair_keep(struct kv_pair *pair, struct cell_arena *arena);

/* The pairs of an answer. */
struct kv_pairs {
	struct cell_arena *arena;
	struct kv_pair *items;
	size_t n, room;
	size_t bytes, max_bytes; /* the first pair always fits */
	bool more;
};
/* Add a copy of PAIR, or set MORE if it does not fit. 0 or -ENOMEM. */
int kv_pairs_add(struct kv_pairs *pairs, const struct kv_pair *pair, bool keys_only);
int kv_pairs_read(struct kv *kv, const struct kv_span *span, uint32_t limit, bool keys_only,
		  struct kv_pairs *pairs, struct cell_error *err);

/* ---- entry.c ---- */

struct kv_entry {
	enum kv_command_kind kind;
	uint64_t clock_ms;
	union {
		struct kv_transaction commit;
		struct kv_grant_request grant;
		struct {
			uint64_t lease;
			uint64_t granted; /* EXPIRE: the grant whose time is over */
		} end;
		struct kv_compact_request compact;
		struct kv_piece replace;
	};
};

/* The limits of proto/kv.proto. *ret_bytes: of keys and values. CELL_INVALID_ARGUMENT. */
int kv_transaction_check(const struct kv_transaction *in, size_t *ret_bytes,
			 struct cell_error *err);
int kv_grant_check(const struct kv_grant_request *in, struct cell_error *err);
/* Whether either branch of IN has an operation with ACTION. */
bool kv_transaction_has(const struct kv_transaction *in, enum kv_action action);

/* *ret_entry points into DATA and ARENA. CELL_DATA_LOSS: kv_encode() did not write it. */
int kv_entry_parse(const void *data, size_t len, struct cell_arena *arena,
		   struct kv_entry *ret_entry, struct cell_error *err);

/* ---- commit.c ---- */

int kv_commit(struct kv *kv, const struct kv_transaction *in, struct cell_arena *arena,
	      struct kv_answer *answer, struct cell_error *err);
/* Delete a pair, as a change of the next revision. */
int kv_delete(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes record,
	      struct cell_error *err);

/* ---- request.c ---- */

/* The leader's clock showed CLOCK_MS at this entry: forget old answers. */
void kv_requests_age(struct kv_state *state, uint64_t clock_ms);
/* Fill ANSWER with the first answer to ID. CELL_STORE_ABSENT: there was none. */
int kv_request_find(struct kv *kv, const uint8_t *id, struct cell_arena *arena,
		    struct kv_answer *answer, struct cell_error *err);
int kv_request_keep(struct kv *kv, const uint8_t *id, const struct kv_answer *answer,
		    struct cell_error *err);

/* ---- lease.c ---- */

/* CELL_STORE_ABSENT: there is no such lease. */
int kv_lease_get(struct kv *kv, uint64_t generation, uint64_t lease,
		 struct kv_lease_record *ret_record, struct cell_error *err);
/* Replace BEFORE by AFTER. NULL stands for no record. */
int kv_lease_set(struct kv *kv, uint64_t generation, uint64_t lease,
		 const struct kv_lease_record *before, const struct kv_lease_record *after,
		 struct cell_error *err);
/* Note that LEASE owns the key NAME, or no longer does. CELL_STORE_ABSENT: no such lease. */
int kv_lease_own(struct kv *kv, uint64_t generation, uint64_t lease,
		 struct cell_store_bytes name, bool owns, struct cell_error *err);
/* Fill ERR, and return CELL_NOT_FOUND. */
int kv_lease_missing(uint64_t lease, struct cell_error *err);
int kv_lease_grant(struct kv *kv, const struct kv_grant_request *in, struct kv_answer *answer,
		   struct cell_error *err);
/* ENTRY is a KV_REVOKE or a KV_EXPIRE. */
int kv_lease_end(struct kv *kv, const struct kv_entry *entry, struct kv_answer *answer,
		 struct cell_error *err);

/* ---- change.c ---- */

int kv_change_add(struct kv *kv, struct cell_store_bytes name, struct cell_store_bytes record,
		  bool deleted, struct cell_error *err);
/* After an entry: store a full block, and drop some that are no longer needed. */
int kv_changes_trim(struct kv *kv, struct cell_error *err);
void kv_compact(struct kv *kv, const struct kv_compact_request *in, struct kv_answer *answer);

/* ---- restore.c, snapshot.c ---- */

/* Before PIECE becomes an entry: whether it is whole, and the store has room for it. */
int kv_restore_check(struct kv *kv, const struct kv_piece *piece, struct cell_error *err);
int kv_restore(struct kv *kv, const struct kv_piece *piece, struct kv_answer *answer,
	       struct cell_error *err);
/* The map is about to close: further reads of its snapshots fail. */
void kv_snapshots_cancel(struct kv *kv);
