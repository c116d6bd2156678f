/*
 * What nodes say of themselves on the local network, to whoever listens: name, key and
 * addresses. Pure.
 *
 * A datagram is "cell", a byte for the version of all this (1) and one for what it is:
 *	ANNOUNCE_ASK    who is there? Nothing follows, and nobody signs.
 *	ANNOUNCE_HERE   u64 time, 32 bytes key, 16 bytes mesh, name, addresses, 64 bytes
 *signature (roster/field.h says how; the time is little-endian). The signature is over all before
 *it.
 *
 * Anybody may send anything, so nothing that is heard makes a node trusted: it tells where to
 * look for a node whose key is known, and shows people which ones they might join. Of each
 * node only what is newer than the last counts, and only if its clock and ours agree
 * roughly; so what was recorded is of no use later. Signatures are checked for so many a
 * second, whoever floods.
 */
#pragma once

#include "../roster/roster.h"

/* Bytes of the longest. No network cuts it into pieces. */
#define ANNOUNCE_SIZE_MAX  512
#define ANNOUNCE_MESH_SIZE 16

/* A node announces itself so often, give or take a quarter, and not more often than this when
 * others ask. */
#define ANNOUNCE_EVERY_MS   UINT64_C(30000)
#define ANNOUNCE_AT_MOST_MS UINT64_C(500)
/* Who was not heard for so long is not there: three in a row were lost. */
#define ANNOUNCE_GONE_MS UINT64_C(120000)
/* How far two clocks may be apart. */
#define ANNOUNCE_CLOCKS_MS UINT64_C(300000)

/* Signatures that are checked in a second, of members and of others: a check takes 0.1 ms. */
#define ANNOUNCE_MEMBERS_PER_S 100
#define ANNOUNCE_OTHERS_PER_S  20
/* Nodes of other meshes that are remembered at a time. */
#define ANNOUNCE_OTHERS_MAX 256

enum announce { ANNOUNCE_ASK = 1, ANNOUNCE_HERE = 2 };

struct announcement {
	uint8_t key[IDENTITY_KEY_SIZE];
	char name[ROSTER_NAME_SIZE];
	struct roster_addresses addresses;
	/* Equal on nodes that know the same members. It reveals nothing else. */
	uint8_t mesh[ANNOUNCE_MESH_SIZE];
	uint64_t sent_ms; /* wall time; of two of a node, the greater is newer */
};

/* ---- datagrams ------------------------------------------------------------------ */

size_t announce_ask(uint8_t out[ANNOUNCE_SIZE_MAX]);

/* What this node says of itself at SENT_MS, which grows each time. Returns the bytes. */
size_t announce_here(const struct roster *roster, const struct identity *identity,
		     uint64_t sent_ms, uint8_t out[ANNOUNCE_SIZE_MAX]);

/* Does NODE know the same members as we do? If not, one of us has news for the other. */
bool announce_is_agreed(const struct roster *roster, const struct announcement *node);

/* ---- what is heard -------------------------------------------------------------- */

/* Why something was ignored. */
enum announce_fault {
	ANNOUNCE_NONSENSE,
	ANNOUNCE_FORGED, /* not signed by who it says */
	ANNOUNCE_OLD,    /* said again, or our clocks differ */
	ANNOUNCE_FLOOD,  /* too many to look at all */
	ANNOUNCE_FAULTS
};

struct heard;

/* ROSTER must outlive it. NULL without memory. */
struct heard *heard_new(const struct roster *roster);
void heard_free(struct heard *heard);

/* Expected outcomes of heard_take(). */
enum {
	HEARD_NODE = 0,
	HEARD_QUESTION = 1,
	HEARD_NOTHING = 2, /* ourselves, or the same again by another way */
	HEARD_FAULT = 3    /* ignored and counted */
};

/*
 * Take a datagram that arrived at NOW_MS (monotonic) and WALL_MS. *ret_node is set for
 * HEARD_NODE, and good until the next call.
 */
int heard_take(struct heard *heard, const uint8_t *bytes, size_t len, uint64_t now_ms,
	       uint64_t wall_ms, const struct announcement **ret_node);

/* How many were ignored so far, by why. */
const uint64_t *heard_faults(const struct heard *heard);

/*
 * Nodes of other meshes that were heard lately, those of a mesh together, ordered by name.
 * At most ANNOUNCE_OTHERS_MAX; returns how many. They are good until the next heard_take().
 */
size_t heard_others(const struct heard *heard, uint64_t now_ms,
		    const struct announcement *ret_nodes[ANNOUNCE_OTHERS_MAX]);

/*
 * Where to look for MEMBER: what it has announced since it told its card, then its card.
 * Returns whether that is anything new.
 */
bool heard_addresses(const struct heard *heard, const struct roster_member *member,
		     struct roster_addresses *ret_addresses);
