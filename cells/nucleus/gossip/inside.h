/*
 * What the parts of gossip share: the members and what is believed of them, the questions
 *under way, and what waits to be told. Nobody else includes it.
 *
 *	gossip.c          from outside, and when what is due
 *	peer.c         the table of members
 *	state.c        which members are alive, suspected or dead
 *	probe.c        direct and indirect probes
 *	disseminate.c  which news go to which member, and how often
 *	rumour.c       the caller's rumours that are on their way
 *	parcel.c       the wire format
 */
#pragma once

#include "gossip.h"

/* All times are in ms. Those of a probe grow, up to eightfold, while we seem slow ourselves.
 */
#define PROBE_PERIOD  1000
#define PROBE_ALONE   200 /* then others are asked to try */
#define PROBE_TIMEOUT 500 /* then it is suspected */
#define PROBE_HELPERS 3
#define PROBES_MAX    64
#define RELAYS_MAX    64
#define RELAY_TIMEOUT 150 /* then the one who asked is told that there is no answer yet */
#define RELAY_LIFE    2000
#define AWARENESS_MAX 7

#define TELL_PERIOD 200
#define TELL_FANOUT 3
#define TELL_TIMES  9  /* and the logarithm of the members */
#define TELL_LEVELS 24 /* more than that can be */
#define TELL_LARGE  4  /* large rumours to one node at once */
#define TELL_BURST  8  /* parcels to one node at once, if there is much to tell */

#define SUSPICION_LEAST  4 /* periods, times log10 of the members */
#define SUSPICION_MOST   6 /* times the least, while nobody agrees */
#define SUSPICION_VOICES 3 /* so many that agree make it the least */
#define PRESERVE_MS      3600000

/* A call that comes so much later than it was due: we were stopped. */
#define LATE_MS 250
/* Its own word, from so recently, outweighs what others say of it. */
#define FRESH_MS 1000
/* Who was gone himself is not just believed for so long. */
#define BEHIND_MS 5000
/* Whoever told us so many untrue things, each forgotten after a while, is not just believed.
 */
#define SLANDER_MS  10000
#define SLANDER_MAX 6
/* So many members a second can be accused by one that is not just believed. */
#define DOUBT_MS  60
#define DOUBT_MAX 32

/* An incarnation is a start, in ms since 1970, and below it how often it defended itself. */
#define INCARNATION_BITS 16
#define INCARNATION_MAX  (UINT64_C(1) << 60)
#define DAY_MS           86400000

struct gossip_link {
	struct gossip_link *next, *prev;
};

struct gossip_peer {
	struct gossip_member member; /* first */
	struct gossip_peer *chain;   /* in its bucket */
	size_t index;                /* in the table */

	uint64_t suspected_at, dies_at;
	uint64_t vanished_at;                               /* 0 = was not alive before */
	struct gossip_peer *accusers[SUSPICION_VOICES + 1]; /* the newest last */
	unsigned n_accusers;
	enum gossip_state verdict; /* what it will be if it does not defend itself */
	bool is_called_dead;       /* others have waited for that long enough */

	uint64_t heard_at; /* itself; 0 = never */
	bool is_accused;   /* by others; we ask it before we believe them */
	bool is_urgent;    /* to be asked at once */
	bool is_probed;    /* being asked */
	bool is_unlinked;  /* the gateway has no link to it */

	/* By whose word it came to be suspected, and alive; NULL: by our own. */
	struct gossip_peer *accused_by, *revived_by;
	uint64_t slander_until, doubt_until; /* as the accuser of others */

	struct gossip_link news; /* with others that were told of as often */
	unsigned n_sent;
	uint64_t parcel; /* the last one that it was in */
};

struct gossip_probe {
	struct gossip_peer *peer; /* NULL = free */
	uint32_t number;
	uint64_t incarnation; /* that it was asked about */
	uint64_t sent_at, help_at, ends_at;
	unsigned n_helpers, n_nacks;
};

/* A question that we ask for somebody else. */
struct gossip_relay {
	struct gossip_peer *peer, *prober; /* NULL = free */
	uint32_t number, prober_number;
	uint64_t nack_at, ends_at;
};

struct gossip_rumour {
	uint64_t key;
	uint32_t offset, size;
	unsigned n_sent;
	uint64_t parcel; /* the last one that it was in */
};

struct gossip {
	struct gossip_peer self; /* in no table */
	const struct gossip_ops *ops;
	void *userdata;
	uint64_t random;

	/* NOW is the caller's time less what we were stopped for. */
	uint64_t now, stopped_ms, born_at, started_ms;
	uint64_t heard_at; /* anybody */
	bool is_leaving;

	/* In the order in which they are asked, up to CURSOR already; shuffled after the
	 * last. */
	struct gossip_peer **peers;
	size_t n_peers, cursor;
	struct gossip_peer **buckets;
	size_t size; /* of both; a power of two */
	size_t n_in_state[4];
	size_t n_unknown; /* suspected, as they were never heard of */

	uint64_t next_death; /* no suspected member dies before */
	bool is_preserving;
	uint64_t preserves_until;

	uint64_t probe_at, lost_at;
	unsigned awareness;
	size_t n_urgent, n_probes, n_relays;
	struct gossip_probe probes[PROBES_MAX];
	struct gossip_relay relays[RELAYS_MAX];

	uint64_t gossiped_at;
	size_t listener; /* who is next to be told */
	struct gossip_link news[TELL_LEVELS];
	size_t n_news;
	struct gossip_peer *answers[64]; /* that the next parcel begins with */
	size_t n_answers;
	struct gossip_rumour rumours[GOSSIP_RUMOURS_MAX]; /* the newest last */
	size_t n_rumours;
	uint32_t rumours_size;
	uint8_t rumour_bytes[GOSSIP_RUMOURS_BYTES];
	uint8_t parcel[GOSSIP_RUMOUR_MAX + 256];
	uint64_t n_parcels, first_parcel; /* sent, and the first of those that go together */
};

/* ---- peer.c ---------------------------------------------------------------- */

/* 1000 * log10(N), a little less between the digits. */
unsigned gossip_log10(size_t n);

bool gossip_name_is_valid(const char *name, size_t size);
/* This node too. */
struct gossip_peer *gossip_peer_find(const struct gossip *gossip, const char *name,
				     size_t size);
/* Room for one more. 0 or -ENOMEM. */
int gossip_peers_grow(struct gossip *gossip);
void gossip_peer_insert(struct gossip *gossip, struct gossip_peer *peer);
void gossip_peer_take(struct gossip *gossip, struct gossip_peer *peer);
void gossip_peers_shuffle(struct gossip *gossip);

#define GOSSIP_IN(state) (1u << (state))
/*
 * Up to N different ones at random whose state is in STATES, without EXCEPT. Returns how
 * many.
 */
size_t gossip_peers_pick(struct gossip *gossip, unsigned states,
			 const struct gossip_peer *except, struct gossip_peer **ret_peers,
			 size_t n);

/* ---- state.c --------------------------------------------------------------- */

/* PEER is a member from now on. */
void gossip_belief_begin(struct gossip *gossip, struct gossip_peer *peer);
/* PEER will be gone: forget what it said. */
void gossip_belief_forget(struct gossip *gossip, struct gossip_peer *peer);

/* PEER said itself which incarnation it is. It was told of KNOWN, 0: perhaps of none. */
void gossip_hear_itself(struct gossip *gossip, struct gossip_peer *peer, uint64_t incarnation,
			uint64_t known);
void gossip_hear_goodbye(struct gossip *gossip, struct gossip_peer *peer);
/* Somebody believes this of us. */
void gossip_hear_of_us(struct gossip *gossip, enum gossip_state state, uint64_t incarnation);
/* BY says this of PEER; ACCUSER (may be NULL) found it out. */
void gossip_hear_of(struct gossip *gossip, struct gossip_peer *peer, struct gossip_peer *by,
		    enum gossip_state state, uint64_t incarnation,
		    struct gossip_peer *accuser);
/* BY does not reach PEER, and asks whether others do. */
void gossip_hear_question(struct gossip *gossip, struct gossip_peer *peer,
			  struct gossip_peer *by, uint64_t incarnation);
/* It did not answer us. */
void gossip_hear_nothing(struct gossip *gossip, struct gossip_peer *peer);

/* Suspected members that did not defend themselves in time. */
void gossip_belief_due(struct gossip *gossip);

/* ---- probe.c --------------------------------------------------------------- */

void gossip_probe_soon(struct gossip *gossip, struct gossip_peer *peer);
/* The same, of one to which the way is gone: ask others to try, at once. */
void gossip_probe_unlinked(struct gossip *gossip, struct gossip_peer *peer);
void gossip_probe_forget(struct gossip *gossip, struct gossip_peer *peer);
void gossip_probe_due(struct gossip *gossip);
uint64_t gossip_probe_next(const struct gossip *gossip);
static inline void gossip_grow_aware(struct gossip *gossip)
{
	gossip->awareness += gossip->awareness < AWARENESS_MAX;
}

struct gossip_parcel;
/* What a parcel's kind asks of us; a ping is answered by the caller. */
void gossip_probe_hear(struct gossip *gossip, struct gossip_peer *sender,
		       const struct gossip_parcel *parcel);

/* ---- disseminate.c --------------------------------------------------------- */

/* Tell everybody what we believe of PEER (also ourselves), from the beginning. */
void gossip_tell(struct gossip *gossip, struct gossip_peer *peer);
void gossip_tell_no_more(struct gossip *gossip, struct gossip_peer *peer);
/* How often each thing is told. */
unsigned gossip_tell_times(const struct gossip *gossip);
void gossip_tell_due(struct gossip *gossip);
uint64_t gossip_tell_next(const struct gossip *gossip);

/*
 * Send a parcel, filled up with news; news alone only if there are any. ABOUT: whom it asks
 * for, or NULL.
 */
void gossip_send(struct gossip *gossip, struct gossip_peer *to, int kind, uint32_t number,
		 const struct gossip_peer *about);

/* ---- parcel.c -------------------------------------------------------------- */

enum gossip_kind {
	PARCEL_NEWS = 0,
	PARCEL_PING = 1, /* answer with an ack of this number */
	PARCEL_ACK = 2,
	PARCEL_ASK = 3,    /* ping ABOUT for me, and answer with vouch or nack */
	PARCEL_VOUCH = 4,  /* it answered */
	PARCEL_NACK = 5,   /* it has not answered yet */
	PARCEL_GOODBYE = 6 /* the sender leaves */
};

struct gossip_parcel {
	int kind;                  /* enum gossip_kind, or one not known yet */
	uint32_t number;           /* of the question */
	uint64_t incarnation;      /* of the sender */
	enum gossip_state state;   /* what the sender believes of the receiver */
	uint64_t your_incarnation; /* and of which incarnation */
	const char *about;
	size_t about_size;
	const uint8_t *items;
	size_t items_size;
};

enum gossip_item_kind {
	ITEM_STATE = 0, /* and up to 3: enum gossip_state */
	ITEM_QUESTION = 4,
	ITEM_RUMOUR = 5
};

struct gossip_item {
	int kind;
	uint64_t incarnation;
	const char *name, *accuser;
	size_t name_size, accuser_size;
	const uint8_t *rumour;
	size_t rumour_size;
};

/* Bytes being written; what does not fit is left out whole. */
struct gossip_writer {
	uint8_t *bytes;
	size_t used, max;
};

void gossip_write_head(struct gossip_writer *writer, const struct gossip_parcel *parcel);
/* Returns whether it fitted. */
bool gossip_write_item(struct gossip_writer *writer, const struct gossip_item *item);

/* 0, or -EPROTO if any part of it makes no sense. What it points to is in BYTES. */
int gossip_read(struct gossip_parcel *ret_parcel, const uint8_t *bytes, size_t size);
/* The next one of a parcel that was read; false after the last. */
bool gossip_read_item(struct gossip_parcel *parcel, struct gossip_item *ret_item);

/* ---- rumour.c -------------------------------------------------------------- */

/* Bytes of a rumour that can share a parcel with others. */
#define RUMOUR_SMALL (GOSSIP_PARCEL_MAX - 200)

/* As many as fit, those told least first. */
void gossip_rumours_write(struct gossip *gossip, struct gossip_writer *writer);
/* One that needs a parcel of its own; false if there is none. */
bool gossip_rumour_write_large(struct gossip *gossip, struct gossip_writer *writer);
