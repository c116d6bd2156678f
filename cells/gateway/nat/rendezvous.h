/*
 * A rendezvous: it knows where registered nodes are, and introduces callers to them. Pure.
 * It has no timer: entries expire when they are looked at.
 *
 * A request counts only with a cookie for its source address and its key, and with that key's
 * signature over the cookie. So nobody registers another node's key, and a copied request is
 * useless from another address. Without a cookie the answer is a RETRY, which is shorter.
 */
#pragma once

#include "relay.h"

/* A registration and a cookie last so long. */
#define RENDEZVOUS_LIFETIME_NS (60 * NAT_S)
/* Registrations of nodes that are no members; each member has a place of its own. */
#define RENDEZVOUS_STRANGERS_MAX 512
#define RENDEZVOUS_SITE_MAX      16
/* Signatures that are checked in a second: for one site, and for all. */
#define RENDEZVOUS_SITE_PER_S 200
#define RENDEZVOUS_ALL_PER_S  1000

#define RENDEZVOUS_SECRET_SIZE 32

struct rendezvous;

struct rendezvous_stats {
	size_t registered, circuits;
	uint64_t forwarded_bytes, dropped_bytes;
};

/*
 * IDENTITY and OPTIONS must outlive it. OPTIONS are effective ones, and may change between
 * calls. SECRET is random. NULL without memory.
 */
struct rendezvous *rendezvous_new(const struct identity *identity,
				  const struct nat_options *options,
				  const uint8_t secret[RENDEZVOUS_SECRET_SIZE],
				  struct membership members, struct datagram_sender sender);
/* Accepts NULL. */
void rendezvous_free(struct rendezvous *rendezvous);

/* Answer or forward DATAGRAM, which came by PAIR. False if it is not for a rendezvous. */
bool rendezvous_take(struct rendezvous *rendezvous, const struct endpoint_pair *pair,
		     const struct datagram *datagram, uint64_t now_ns);

/* Drop all that has expired or is no longer allowed, and count the rest. */
struct rendezvous_stats rendezvous_sweep(struct rendezvous *rendezvous, uint64_t now_ns);
