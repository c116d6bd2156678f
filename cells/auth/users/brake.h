/*
 * The brake on guessed passwords. Failures count for the name at one address, for the
 * address, and for the name. Whether the name is a user's does not matter. Pure.
 *
 * Counters are found by a keyed hash alone. So their memory is fixed, and no flood of other
 * names pushes one out. Two names that share a counter are slowed a little early.
 */
#pragma once

#include <stdint.h>

#define BRAKE_SLOTS 16384

enum brake_kind { BRAKE_PAIR, BRAKE_ADDRESS, BRAKE_NAME, BRAKE_NAME_ALONE, BRAKE_KINDS };

/* Zeroed, with a random key, it is ready for use. */
struct brake {
	uint8_t key[16];
	uint64_t full_ns[BRAKE_KINDS][BRAKE_SLOTS]; /* buckets of bucket.h */
};

/* The counters of one attempt. NULL: that kind does not count. */
struct attempt {
	uint64_t *full_ns[BRAKE_KINDS];
};

/* ADDRESS is the client's, as text, or NULL if unknown. All of an IPv6 /64 is one client. */
struct attempt brake_find(struct brake *brake, const char *name, const char *address);

/* The client at ADDRESS as a number below BRAKE_SLOTS, for other limits. */
unsigned brake_client_slot(const struct brake *brake, const char *address);

/* Whole seconds until ATTEMPT may learn whether its password is right. 0: now. */
unsigned attempt_wait_s(const struct attempt *attempt, uint64_t now_ns);

void attempt_fail(const struct attempt *attempt, uint64_t now_ns);

/* This forgets only the failures of that name at that address, or without one. */
void attempt_succeed(const struct attempt *attempt);
