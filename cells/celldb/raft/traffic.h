/*
 * Which node should lead. A commit from another node costs two more hops, and so does each
 * read that follows it. So the lead goes to a node that sends most commits for a while. Pure.
 */
#pragma once

#include <cell/internal/follower_rules.h>

/* A span has at least so many commits, and takes at least so long. */
#define TRAFFIC_SPAN_COMMITS 256
#define TRAFFIC_SPAN_MS      1500

/* Commits by where they came from. A zeroed one is ready for use. */
struct traffic {
	uint64_t began_ms; /* of this span */
	uint64_t n_all, n_own;
	uint64_t n_from[FOLLOWER_HOLDERS_MAX]; /* in the order of the holders */
	char favourite[FOLLOWER_NODE_SIZE];    /* of the span before; "" = none */
};

/* NODE has sent a commit to the leader of PLACE. */
void traffic_count(struct traffic *traffic, const struct follower_place *place,
		   const char *node);

/*
 * End the span, if it is long enough. Returns the holder that should lead, or NULL. In this
 * span and the one before, it has sent most commits, and over twice as many as the leader.
 */
const char *traffic_judge(struct traffic *traffic, const struct follower_place *place,
			  uint64_t now_ms);
