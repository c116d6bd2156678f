/*
 * Twins: two machines with one key, because one is a copy of the other.
 *
 * When a node has a second link, the gateway at the end of each link is asked when it has
 * started. After a restart or a move only one gateway answers. If two do, both run. Then the
 * later one is refused; every node makes that same choice. It stays away until its restart,
 * so it cannot take the other's place with an old state.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The topic of these parcels. No cell can have this name. */
#define TWIN_TOPIC ":twin"

struct trunk;

/* Of one link. */
struct twin {
	uint64_t question;   /* the number of the last one; 0 = none */
	uint64_t started_ns; /* the answer to it; 0 = none yet */
	bool must_ask;       /* it is not sent yet */
};

/* TRUNK, a member's, is up. */
void twin_check(struct trunk *trunk);
/* Send TRUNK's question, if that is still to be done. */
void twin_ask(struct trunk *trunk);
/* A parcel of TWIN_TOPIC came over TRUNK, a member's. */
void twin_take(struct trunk *trunk, const uint8_t *bytes, size_t len);
