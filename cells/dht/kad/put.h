/*
 * A put searches the nodes closest to a key, and stores a record on them.
 *
 * With a comparison, the closest node decides first, so that racing writers cannot split the
 * holders between them. The writer has won once most of the others have followed.
 */
#pragma once

#include "search.h"

enum kad_put_result {
	KAD_PUT_DONE,
	KAD_PUT_ABSENT,   /* there is nothing to delete */
	KAD_PUT_CONFLICT, /* the comparison has failed, or a newer version exists */
	KAD_PUT_UNKNOWN,  /* after a comparison, the holders disagree or are silent */
	KAD_PUT_FULL,     /* no node has stored it, and some have no room */
	KAD_PUT_REFUSED, /* no other node has it to read, and some refuse it or see it expired
			  */
};

struct kad_put_options {
	/*
	 * With SECRET, the put chooses the record's sequence number and forget_ms, and signs
	 * it. An expires_ms of 0 then deletes. Without SECRET, the record is complete and
	 * authentic.
	 */
	const struct kad_record *record;
	const uint8_t *secret;
	bool compares;
	uint64_t expected;            /* the visible version; 0: none */
	bool is_republished;          /* spread a newer version instead, if there is one */
	const struct kad_contact *to; /* only this node, if it lacks the record; or NULL */
};

struct kad_put;
/* The put has ended. The function may free it. */
typedef void kad_put_fn(struct kad_put *put, void *userdata);

struct kad_put {
	/* The result. */
	enum kad_put_result result;
	struct kad_record record; /* as it was sent */
	unsigned copies;
	uint64_t found;     /* the visible version before it; 0: none */
	bool is_kept_here;  /* this node is among the holders */
	unsigned n_refused; /* holders that will not serve it, for no good reason */
	unsigned n_expired; /* those of them that have it, but as expired */
	int32_t ahead_s;    /* the clock of one of them, of ours; 0: not known */

	struct kad_node *node;
	struct kad_slot slot;
	struct kad_search *search;
	struct kad_put_options options;
	kad_put_fn *on_done;
	void *userdata;
	struct kad_asker asker;
	unsigned next; /* the holder to ask */
	unsigned n_waiting, n_conflicts, n_full;
	unsigned n_elsewhere; /* copies that other nodes will serve */
	bool is_decided;      /* one holder has accepted the comparison */
	bool is_in_doubt;     /* a holder was silent, and may have stored it */
	uint8_t secret[KAD_SECRET_SIZE];
	uint8_t bytes[KAD_RECORD_MAX];
};

/* OPTIONS are copied. ON_DONE follows, never from this call. NULL without memory. */
struct kad_put *kad_put_start(struct kad_node *node, const struct kad_put_options *options,
			      kad_put_fn *on_done, void *userdata);
/* Also before its end; then the record may be stored or not. Accepts NULL. */
void kad_put_free(struct kad_put *put);
