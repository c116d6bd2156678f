/*
 * coord's keys in the key-value store, and the order of a lock's queue.
 *
 *	coord/lock/KIND/NAME \0 TICKET	a Holder, under the lease TICKET (16 hex digits)
 *	coord/mark/NAME \0		a Mark
 *	coord/limit/NAME \0		a Window, under its lease
 *	coord/limit/NAME \0 PERIOD \0	the same, if another period had that key; see window.h
 *	coord/limit/NAME \0 TICKET	a Window whose TAKEN is one node's carry; see limit.h
 *	coord/base			what tokens count from, as 20 decimal digits
 *
 * No name has a NUL, so the keys of one name stand together.
 */
#pragma once

#include "coord.cell.h"

#define KEY_LOCKS "coord/lock/"
#define KEY_BASE  "coord/base"
/* The store's longest key, and a NUL. */
#define KEY_SIZE 401

/* Leases and periods. */
#define DURATION_MAX_S 86400
#define PERIOD_MIN_MS  100

struct key {
	size_t len;
	uint8_t bytes[KEY_SIZE];
};

/* What all keys of KIND begin with; all of NAME; the key of a place. NAME has been checked.
 */
struct key key_of_kind(enum coord_kind kind);
struct key key_of_name(enum coord_kind kind, const char *name);
struct key key_of_place(enum coord_kind kind, const char *name, uint64_t ticket);
struct key key_of_period(const char *name, uint32_t period_ms);
/* Whether LEN BYTES, a key of a rate limit, are that of a carry and not of a window. */
bool key_is_carry(const uint8_t *bytes, size_t len);

/* The name within any LEN BYTES, or NULL if they are no key of KIND. */
const char *key_name(enum coord_kind kind, const uint8_t *bytes, size_t len);
/* The same for all keys of one name. */
uint64_t key_name_hash(const uint8_t *bytes, size_t len);
bool key_is(const struct key *key, const uint8_t *bytes, size_t len);

/* A lock's queue as one place sees it. Places stand in the order of their creation. */
struct queue {
	uint64_t created; /* the revision of its own key; zero the rest to begin */
	bool has_own;
	uint64_t ahead_created; /* of the place just before it; 0 = it is the first */
	struct key ahead;
};

/* Add one key of the queue; any order will do. */
void queue_add(struct queue *queue, const uint8_t *bytes, size_t len, uint64_t created);
