/*
 * How long calls take, as their clients see it, by what carries them. Every call is counted;
 * the clock is read for the first TRANSPORT_TIMED, and for one in TRANSPORT_TIMED after them.
 */
#pragma once

#include <cell/internal/latency.h>

#include <stdbool.h>
#include <stdint.h>

/* A power of two. */
#define TRANSPORT_TIMED 64u

enum transport_kind {
	TRANSPORT_RING,
	TRANSPORT_STREAM,  /* a Unix stream to a cell of this node */
	TRANSPORT_GATEWAY, /* one to a cell of another */
	TRANSPORT_OTHER    /* the control connection: not told */
};

struct transport {
	struct transport *next;
	enum transport_kind kind;
	char node[64]; /* where the gateway takes them; else "" */
	uint64_t calls, errors;
	uint64_t untimed; /* a call is timed if its number has none of these bits */
	struct latency latency;
};

/* "ring", "stream", "gateway". */
const char *transport_name(enum transport_kind kind);

/*
 * The one of KIND (to NODE) in LIST, made if need be: it lives until transports_free(). NULL
 * without memory.
 */
struct transport *transport_get(struct transport **list, enum transport_kind kind,
				const char *node);
void transports_free(struct transport **list);

/* One more call; whether it is to be timed. */
static inline bool transport_begin(struct transport *transport)
{
	return (++transport->calls & transport->untimed) == 0;
}

/* One has ended, with STATUS, and took so long if it was timed; else 0. */
void transport_end(struct transport *transport, int status, uint64_t took_ns);
