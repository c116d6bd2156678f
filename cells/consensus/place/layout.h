/*
 * Which members hold which named logs. Each log gets its copies, and the members get even
 * shares, with as few moves as can be. Without I/O.
 */
#pragma once

#include "../raft/raft.h"

/* One plan evens out the shares by so many moves at most. The next one goes on. */
#define LAYOUT_MOVES_MAX 64

struct layout_member {
	const char *region; /* "" = it has none; NULL = not known now */
	bool is_leaving;    /* it gives up its copies */
	bool is_silent;     /* it gets a copy only if no other member can take that */
};

struct layout_log {
	unsigned copies;
	/* Instead: a copy in each of these that has a member. */
	const char *const *regions;
	size_t n_regions;
	uint32_t holders; /* bit N is member N */
	uint32_t wanted;  /* the result; 0 only if no member may hold it */
	bool has_home;    /* all COPIES are in its one region, and never elsewhere */
};

struct layout {
	struct layout_member members[RAFT_MEMBERS_MAX];
	size_t n_members;
	struct layout_log *logs;
	size_t n_logs;
};

/* Set WANTED of each log. */
void layout_make(struct layout *layout);

/* The members in REGION that stay; NULL = in any. */
uint32_t layout_members_in(const struct layout *layout, const char *region);
