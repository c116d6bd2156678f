/*
 * Finding a way to a node: QUIC first, TLS over TCP when that does not answer soon (RFC
 * 8305's way with two protocols), and its next address when neither does. The owner may have
 * set that it is one of them alone.
 *
 * If the node's addresses name a rendezvous ("via:…"), a hole is punched beside that. A relay
 * is asked only after all else has failed.
 */
#pragma once

#include "gateway.h"

/* QUIC's head start, and what an address gets in all. */
#define DIAL_HEAD_START_S 0.3
#define DIAL_ADDRESS_S    2.0

struct dial;

/* TRUNK is up; or NULL: WHY there is no way. DIAL is gone after this. */
typedef void dial_done_fn(void *userdata, struct trunk *trunk, const struct cell_error *why);

/* DONE follows, never before this returns. KEY is who must answer. NULL without memory. */
struct dial *dial_start(struct gateway *gateway, const struct roster_addresses *addresses,
			const uint8_t key[IDENTITY_KEY_SIZE], bool is_tls_first,
			dial_done_fn *done, void *userdata);
/* Give up, without a word. Accepts NULL. */
void dial_stop(struct dial *dial);

/* ---- for dispatch.c -------------------------------------------------------- */

void dial_won(struct dial *dial, struct trunk *trunk);
void dial_lost(struct dial *dial, struct trunk *trunk, const struct cell_error *why);
