/*
 * Argon2id, on threads of the lowest priority. Only a few run at once, as each takes much
 * memory. The others wait in the order of their arrival.
 */
#pragma once

#include <cell/internal/list.h>
#include <cell/server.h>

#define PASSWORD_MAX_BYTES 1024

struct hashers {
	uint64_t n_free, n_waiting, waiting_max;
	struct list queue;
};

void hashers_init(struct hashers *hashers, uint64_t n, uint64_t waiting_max);

/*
 * Both wait, and return CELL_RESOURCE_EXHAUSTED if the queue is full.
 *
 * *RET_HASH lives in CALL. CELL_INVALID_ARGUMENT: PASSWORD is empty or too long.
 */
int password_hash(struct hashers *hashers, struct cell_call *call, const char *password,
		  const char **ret_hash);

/*
 * CELL_UNAUTHENTICATED unless HASH was made of PASSWORD. HASH is "" for an unknown user: the
 * answer and its time are the same. CELL_INVALID_ARGUMENT: HASH is no Argon2id hash, or costs
 * too much.
 */
int password_verify(struct hashers *hashers, struct cell_call *call, const char *password,
		    const char *hash);
