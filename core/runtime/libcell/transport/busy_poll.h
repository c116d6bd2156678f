/*
 * Whether to poll for events before sleeping, where they come by sockets.
 *
 * To wake an idle CPU costs more than to pass a small call on. So a process whose recent waits
 * were short keeps its CPU awake. A socket does not tell where the peer runs, as a ring does
 * (wake.h), so the process yields between two looks. A long yield means that others need the
 * CPU. Each attempt that ends early makes the next one come later.
 *
 * Pure. A zeroed struct does not poll yet.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A small call takes less in an interpreter, or to a node in the same rack. */
#define BUSY_POLL_NS 200000u

struct busy_poll {
	bool is_on;      /* poll for BUSY_POLL_NS in the next wait */
	uint32_t credit; /* grows with short waits, and shrinks faster with long ones */
	uint32_t hits;   /* short waits since it was turned on */
	uint32_t skip;   /* waits to sleep through after it was turned off */
	uint32_t skip_left;
};

/* A yield between two looks took so long. */
void busy_poll_yielded(struct busy_poll *poll, uint64_t took_ns);

/* A wait has ended after WAITED_NS, by polling or by sleeping. */
void busy_poll_waited(struct busy_poll *poll, uint64_t waited_ns);
