/*
 * NAT traversal on the gateway's listening socket (cell-nat(7)): this node's registrations,
 * and its service as a rendezvous and relay. traversal.h has the caller's side.
 *
 * A node without a rendezvous has no timer here, and sends nothing unless it is asked.
 */
#pragma once

#include "../gateway.h"
#include "bridge.h"
#include "registration.h"
#include "rendezvous.h"

#include <cell/internal/list.h>

struct nat {
	struct gateway *gateway;
	struct bridge bridge;       /* to the listening socket; it holds a reference */
	struct nat_options options; /* the effective ones */
	struct rendezvous *rendezvous;
	struct registration registrations[NAT_RENDEZVOUS_MAX];
	size_t n_registrations;
	struct list traversals; /* that use the listening socket */
	ev_timer timer;
};

/* NULL without memory. */
struct nat *nat_new(struct gateway *gateway);
/* Accepts NULL. */
void nat_free(struct nat *nat);

/* Follow a change of the listener, this machine's addresses or the settings. */
void nat_update(struct nat *nat);

/* Why the Ith registration does not hold, as "does not answer"; "" if it does. */
const char *nat_problem(const struct nat *nat, size_t i);
