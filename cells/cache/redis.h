/*
 * Redis or Valkey, behind the cell's own memory.
 *
 * Each name has a key there with a random value. To invalidate is to delete that key. The
 * values of an entry's names make its stamp, and an entry is encrypted with its stamp as
 * associated data. So it cannot be read once a name was invalidated, evicted or flushed. All
 * entries also depend on one key that each new connection deletes, because deletions may have
 * been lost.
 *
 * Nothing here fails: without Redis, there is just no entry. REDIS may be NULL, unless the
 * function is about an entry.
 */
#pragma once

#include "client/store.h"

#include "cache.cell.h"

#include <cell/codec.h>

struct redis;

struct redis_entry {
	struct cell_bytes value;
	uint64_t fresh_ms, life_ms; /* from now */
};

struct redis_found {
	bool has_stamp; /* Redis has answered */
	struct memo_key stamp;
	struct redis_entry entry; /* life_ms is 0 if there is none; it lives in the call */
};

struct redis_settings {
	const char *address;         /* "HOST:PORT" */
	const char *user;            /* or NULL */
	/* The names of secrets, or NULL. */
	const char *password_secret, *ca_secret, *certificate_secret;
	bool has_tls;
	const uint8_t *key;          /* 32 bytes */
};

/* It connects when it is needed. The strings must outlive it. 0, or the error in ROOT. */
int redis_new(struct cell_call *root, const struct redis_settings *settings,
	      struct redis **ret_redis);
/* Call it before ROOT is closed, and redis_free() after that. */
void redis_close(struct redis *redis);
void redis_free(struct redis *redis);

/* The entry KEY, which depends on the N TOKENS. Waits briefly. */
void redis_fetch(struct redis *redis, struct cell_call *call, const struct memo_key *key,
		 const struct memo_key *tokens, size_t n, struct redis_found *ret_found);
/* STAMP is from a fetch before the computation. */
void redis_store(struct redis *redis, const struct memo_key *key,
		 const struct memo_key *stamp, const struct redis_entry *entry);
/* TOKEN NULL: all entries. */
void redis_invalidate(struct redis *redis, const struct memo_key *token);

/* Why Redis was not reached of late, or NULL. It then tries again, in the background. */
const char *redis_trouble(struct redis *redis);
/* Fill in what STATUS says of Redis. Waits for an attempt to connect. */
void redis_describe(struct redis *redis, struct cell_call *call, struct cache_status *status);
