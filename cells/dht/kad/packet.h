/*
 * The packets of the DHT, one to a datagram. cell-dht(7) describes the bytes.
 *
 * Requests are padded, so that a reply and the pings that may follow it never exceed three
 * times the request. Replies carry a tag that only the holder of the sender's key can make.
 */
#pragma once

#include "record.h"

/* IPv6's smallest MTU, less its header and that of UDP. */
#define KAD_PACKET_MAX     1232
#define KAD_PING_SIZE      80
#define KAD_REQUEST_MIN    464
#define KAD_SESSION_SIZE   16
#define KAD_PACKET_RECORDS 8

enum kad_type { KAD_PING = 1, KAD_FIND = 2, KAD_STORE = 3, KAD_REPLY = 4 };

enum kad_request_flag {
	/* The two lowest bits are the families of the contacts that FIND asks for. */
	KAD_FAMILIES = ENDPOINT_IPV4 | ENDPOINT_IPV6,
	KAD_WANTS_RECORDS = 4,
	KAD_NO_CACHE = 8,
	KAD_EXCLUSIVE = 16, /* STORE: lose every tie of sequence numbers */
	KAD_IS_CLIENT = 32, /* the sender answers no requests */
};

enum kad_reply_flag {
	KAD_MORE_RECORDS = 1,
	KAD_MORE_CONTACTS = 2, /* the records left no room for all */
	KAD_HOT = 4,           /* many ask for this key: cache it */
	KAD_CACHED = 8,
};

/* The answer to STORE. */
enum kad_verdict {
	KAD_STORED,
	KAD_STALE, /* the reply has the record that wins */
	KAD_FULL,
	KAD_REFUSED, /* its token, signature or lifetime is wrong */
};

struct kad_contact {
	struct kad_id id;
	struct endpoint at;
	uint32_t rtt_us; /* from the node that knows it */
};

struct kad_packet {
	const uint8_t *bytes; /* that it was decoded from */
	size_t len;
	enum kad_type type;
	uint8_t flags;
	uint64_t nonce;
	const uint8_t *sender; /* its public key */
	struct kad_id target;  /* FIND: contacts near this */
	struct kad_slot from;  /* FIND: records of its key, from its owner on */
	uint64_t token;        /* STORE and REPLY */
	enum kad_verdict verdict;
	uint64_t wall_ms; /* REPLY: the sender's clock, if there is room; 0: not told */
	unsigned n_records, n_contacts;
	/* Entries beyond the counts need not be set. */
	struct kad_record records[KAD_PACKET_RECORDS];
	struct kad_contact contacts[KAD_K];
};

/* A packet without records and contacts; quicker than zeroing it. */
void kad_packet_init(struct kad_packet *packet, enum kad_type type, unsigned flags);

/* Bytes that a reply has left for further records and contacts. */
size_t kad_packet_room(const struct kad_packet *packet);
size_t kad_contact_size(const struct kad_contact *contact);

/*
 * Returns the length. SESSION makes the tag of a reply, and is
 * NULL for a request.
 */
size_t kad_packet_encode(uint8_t out[static KAD_PACKET_MAX], const struct kad_packet *packet,
			 const uint8_t *session) __attribute__((nonnull(1)));
void kad_packet_set_nonce(uint8_t *bytes, uint64_t nonce);

/* False if BYTES are malformed. PACKET points into them. */
bool kad_packet_decode(struct kad_packet *packet, const uint8_t *bytes, size_t len);

/*
 * Make SESSION the secret for the reply to one REQUEST. A node that passes a request on to
 * another then cannot change it.
 */
void kad_packet_bind(uint8_t session[KAD_SESSION_SIZE], const uint8_t *request, size_t len);

/* Checks the tag of a reply that was decoded. */
bool kad_packet_is_authentic(const uint8_t *bytes, size_t len,
			     const uint8_t session[KAD_SESSION_SIZE]);
