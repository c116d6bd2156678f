/*
 * How many attempts one node runs at a time. Pure.
 *
 * Nobody knows beforehand that the server will be slow for a recipient. So an attempt that
 * turns out slow makes room for another, up to a higher limit. Neither one domain nor the
 * retries may reach that limit alone.
 */
#pragma once

#include "client/check.h"

#include <cell/internal/list.h>

#define PLACES_MAX 64 /* cell_offload() has no more threads */

#define PLACES_STALLED_TEXT                                                                  \
	"waits for a connection, because the SMTP server has stalled on other mail for 30 s"

/* Of one attempt. */
struct place {
	struct list node;
	uint64_t connected_at_ns; /* 0 while it does not talk to the server */
	uint64_t size_bytes;
	bool is_retry;
	char domain[MAIL_ADDRESS_MAX + 1]; /* of the first recipient; "" if that is sealed */
};

struct places {
	struct list taken;
	/* The server last said at this time that it is busy, while it had so many of ours. */
	uint64_t busy_at_ns;
	size_t n_admitted;
};

void place_set_domain(struct place *place, const struct mail_summary *summary);

/* Whether no mail can get a place. */
bool places_are_full(const struct places *places, uint64_t now_ns);
/* Whether the next two functions need the recipient. Else SUMMARY may be sealed. */
bool places_need_domain(const struct places *places);
bool places_admit(const struct places *places, const struct mail_summary *summary,
		  uint64_t now_ns);
/* Whether stalled attempts have all places that this mail could get. */
bool places_are_stalled(const struct places *places, const struct mail_summary *summary,
			uint64_t now_ns);

/* The time until PLACE next turns slow or stalled, or 0 if it will not. */
uint64_t place_next_change_ns(const struct place *place, uint64_t now_ns);
