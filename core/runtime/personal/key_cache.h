/* The keys that one thread has fetched. The least recently used one makes room. Pure. */
#pragma once

#include "envelope.h"

#include <cell/internal/hash.h>
#include <cell/internal/list.h>
#include <personal.cell.h>

/* About 4 MiB. */
#define KEY_CACHE_MAX 32768

enum key_state { KEY_UNKNOWN, KEY_LIVE, KEY_FORGOTTEN };

struct data_key {
	enum key_state state;
	uint32_t generation;
	uint64_t id;
	uint8_t secret[ENVELOPE_KEY_BYTES];
};

struct key_cache {
	struct hash by_name;
	struct list by_use;
	uint64_t seed;
	struct personal_cursor cursor; /* it has dropped all that was forgotten up to here */
	uint64_t lease_ends_ms;
};

void cell_key_cache_init(struct key_cache *cache, uint64_t seed);
/* Wipe and free all keys. CACHE stays usable. */
void cell_key_cache_clear(struct key_cache *cache);

/* The answer to QUERY, until CACHE next changes; or NULL. The caller checks the lease. */
const struct data_key *cell_key_cache_find(struct key_cache *cache,
					   const struct personal_query *query);

/* Take the REPLY, with one key for each query, to a REQUEST that was sent at SENT_MS. */
void cell_key_cache_take(struct key_cache *cache, const struct personal_request *request,
			 const struct personal_reply *reply, uint64_t sent_ms);

void cell_data_key_read(const struct personal_key *message, struct data_key *ret_key);
