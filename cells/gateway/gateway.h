/*
 * The state of the running gateway, which its files share. README.md says which does what.
 */
#pragma once

#include "clocks.h"
#include "history.h"
#include "link/link.h"
#include "marks.h"
#include "discovery/reach.h"
#include "roster/succession.h"
#include "store.h"
#include "roster/token.h"

#include <cell/cell.h>
#include <cell/internal/identity.h>
#include <cell/internal/node.h>
#include <ev.h>

/* By default a gateway listens here, on the first free one of so many ports. */
#define GATEWAY_ADDRESS "127.0.0.1"
#define GATEWAY_PORT    7411
#define GATEWAY_PORTS   64

struct federation;
struct subscriber;
struct nearby;
struct peer;
struct trunk;
struct gateway_handlers;

/* Of server.c. */
struct server {
	bool is_wanted; /* by node.conf */
	bool has_task;
	struct cell_event changed;
	uint64_t sent_revision;  /* of the roster, when cellcore was told last */
	struct cell_error fault; /* why it could not be told */
};

struct gateway {
	struct cell_call *call;
	struct ev_loop *loop;
	/* Who connects clients of other nodes to cells of this one: cell_connect_as(), and so
	 * cellcore. */
	typeof(cell_connect_as) *connect_as;
	char node[ROSTER_NAME_SIZE];
	struct identity identity;
	struct succession proof; /* of its last rotation */
	bool has_proof;
	uint8_t next_key[IDENTITY_KEY_SIZE]; /* stored for the next start */
	bool has_next_key;
	struct roster *roster;
	void (*on_roster_change)(struct gateway *gateway); /* membership.c sets it */
	struct store *store;
	struct store_settings settings;
	struct tokens tokens;
	struct link_listener *listener;
	struct nat *nat;                   /* NAT traversal; listen.c owns it */
	char awaited[ROSTER_ADDRESS_SIZE]; /* where it will listen: that is not there yet */
	struct cell_error deaf;            /* why it does not listen; code 0: it does */
	ev_timer listen_again;
	bool is_finding_self;          /* a task looks up its own DNS name */
	unsigned n_lookups;            /* tasks that look up those of members */
	enum link_transport transport; /* that links are made over; 0 = what gets through */
	const char *from;              /* where links leave; NULL: anywhere */
	const char
		*reached; /* what others are told instead of where it listens; NULL: that */
	struct peer *peers;
	struct federation *federation; /* NULL in tests that have none */
	struct peer *foreign_peers;    /* one for each accepted mesh; the federation's */
	unsigned n_connecting;         /* of all peers: clients of theirs */
	struct trunk *trunks;
	const struct link_events *link_events; /* of every trunk; dispatch.c sets it */
	struct subscriber *subscribers;
	struct nearby *nearby;
	struct heard *heard; /* announcements of other nodes; nearby.c owns it */
	struct reach_watch watch;
	ev_timer tick; /* runs while there is a trunk */
	uint64_t refused;
	uint64_t seen_revision;   /* of the roster, when links were last checked */
	uint64_t stored_revision; /* on disk, and sent to linked members */
	ev_timer roster_pause;    /* between two rounds of sending and storing */
	bool is_settling;         /* such a round or its pause is under way */
	struct cell_error unsafe; /* why the roster could not be stored */
	uint64_t started_ns;      /* wall time; it tells this process from a clone's */
	struct cell_error cloned; /* a member has refused this node as a clone */
	struct history history;
	struct marks marks;
	struct clocks clocks;
	struct server server;
	struct cell_error misplaced; /* what health.c has found */
};

static inline bool gateway_is_server(const struct gateway *gateway)
{
	return roster_is_server(gateway->roster, gateway->identity.key);
}

/* Report that the roster may have changed. */
static inline void gateway_roster_changed(struct gateway *gateway)
{
	if (gateway->on_roster_change)
		gateway->on_roster_change(gateway);
}

/* Report health again, after one of these faults has changed. */
void gateway_tell_health(struct gateway *gateway);

extern const struct gateway_handlers gateway_handlers;
