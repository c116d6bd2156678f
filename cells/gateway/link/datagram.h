/*
 * The datagrams of NAT traversal; cell-nat(7) has their bytes. Pure.
 *
 * They share a UDP socket with QUIC. Each begins like a long header of a QUIC version that
 * does not exist (RFC 8999), so a gateway without NAT traversal drops it.
 */
#pragma once

#include "pair.h"

#include <cell/internal/identity.h>

/* Of every type but DATAGRAM_RELAYED. */
#define DATAGRAM_SIZE_MAX 256
/* The type, the version and the id. */
#define DATAGRAM_HEADER_SIZE 13
#define DATAGRAM_MAC_SIZE    16

/* A node registers at a rendezvous. A caller asks the rendezvous for that node. */
enum datagram_type {
	DATAGRAM_REGISTER = 1, /* node to rendezvous; it is the keep-alive, too */
	DATAGRAM_REGISTERED,   /* the answer */
	DATAGRAM_CALL,         /* caller to rendezvous */
	DATAGRAM_CANDIDATES,   /* the answer: where the node may be */
	DATAGRAM_CIRCUIT,      /* the answer to a call for a relay */
	DATAGRAM_RETRY,        /* an answer to either request: repeat it with this cookie */
	DATAGRAM_REFUSED,      /* an answer to either request */
	DATAGRAM_INTRODUCTION, /* rendezvous to node: where the caller is */
	DATAGRAM_PUNCH,        /* node to caller: opens the node's NAT */
	DATAGRAM_PROBE,        /* caller to node: opens the caller's NAT */
	DATAGRAM_PROBE_ACK,    /* the answer: both are open */
	DATAGRAM_RELAYED,      /* a QUIC packet on a circuit */
};

enum datagram_refusal {
	REFUSAL_NONE,
	REFUSAL_OTHER_KEY,
	REFUSAL_NOT_SERVED,
	REFUSAL_FULL,
	REFUSAL_NOT_REGISTERED,
	REFUSAL_NO_RELAY,
};

/* Proves to the rendezvous that issued it that its bearer receives at its source address. */
struct datagram_cookie {
	uint64_t issued_ns;
	uint8_t mac[DATAGRAM_MAC_SIZE];
};

/* Each type uses some of the fields; the others are zero. */
struct datagram {
	enum datagram_type type;
	uint64_t id; /* of a registration or a call: random, and repeated by the answers */
	uint64_t call_id; /* in an introduction, whose ID is the registration's */
	struct datagram_cookie cookie;
	uint8_t key[IDENTITY_KEY_SIZE];    /* of the sender of a request */
	uint8_t target[IDENTITY_KEY_SIZE]; /* of the rendezvous, or of the node that is called
					    */
	struct endpoint observed;          /* a source address as the rendezvous saw it */
	struct endpoint_list locals;
	bool wants_relay;
	uint8_t refusal; /* an enum datagram_refusal, perhaps of a later release */

	/* The whole of a decoded datagram. The bytes stay the caller's. */
	const uint8_t *bytes;
	size_t len;
};

/* How the logic sends. The bytes last for the call; FN must not call back. */
struct datagram_sender {
	void (*fn)(void *userdata, const struct endpoint_pair *pair, const uint8_t *bytes,
		   size_t len);
	void *userdata;
};

/* Whether BYTES begin as these datagrams do. No QUIC packet of version 1 does. */
bool datagram_is_ours(const uint8_t *bytes, size_t len);

/* False if BYTES are malformed, or of an unknown type. Does not check the signature. */
bool datagram_decode(struct datagram *ret_datagram, const uint8_t *bytes, size_t len);
/* Whether a decoded datagram has a signature, and KEY made it. Takes about 0.1 ms. */
bool datagram_is_signed_by(const struct datagram *datagram,
			   const uint8_t key[IDENTITY_KEY_SIZE]);

/* Returns the length. SIGNER may be NULL for the types without a signature. */
size_t datagram_encode(uint8_t out[DATAGRAM_SIZE_MAX], const struct datagram *datagram,
		       const struct identity *signer);
void datagram_send(const struct datagram_sender *sender, const struct endpoint_pair *pair,
		   const struct datagram *datagram, const struct identity *signer);

/* The header that makes the QUIC packet after it a DATAGRAM_RELAYED. */
void datagram_wrap(uint8_t out[DATAGRAM_HEADER_SIZE], uint64_t circuit);

/* A sentence whose subject is the rendezvous. */
const char *datagram_refusal_text(unsigned refusal);
