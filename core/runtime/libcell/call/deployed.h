/*
 * What an instance of a deployed cell does around each handler: it sheds old connections, and
 * measures how long calls wait. It wraps its handlers for that, so other cells pay nothing.
 */
#pragma once

#include "server.h"

struct core_deployed_note;

struct deployed {
	uint64_t shed_ns;      /* 0: never */
	uint64_t next_shed_ns; /* these times are of clock_fast_ns() */
	uint64_t looked_ns;    /* when the connections were last searched for requests */
	uint64_t look_every_ns;
	uint64_t handled_ns;     /* handlers' time since then */
	struct latency response; /* as in LoadReport */
};

/* The handler of Instance.Deployed. */
int deployed_note(struct cell_call *call, void *self, const struct core_deployed_note *in);
