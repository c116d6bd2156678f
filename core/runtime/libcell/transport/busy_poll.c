#include "busy_poll.h"

#include <sys/param.h>

/* Polling pays if four waits of five are short. Calls that come now and then never get there. */
#define LONG_WAIT_COST 4u
#define CREDIT_FULL    24u
/* Less than a time slice: a process that keeps the CPU for longer is not answering us. */
#define YIELD_LONG_NS 600000u
/* So many saved wake-ups make up for a lost time slice. */
#define HITS_ENOUGH 256u
#define SKIP_MIN    16u
#define SKIP_MAX    16384u

static void turn_off(struct busy_poll *poll)
{
	uint32_t skip = poll->hits >= HITS_ENOUGH ? 0 : MAX(poll->skip * 4, SKIP_MIN);

	skip = MIN(skip, SKIP_MAX);
	*poll = (struct busy_poll){ .skip = skip, .skip_left = skip };
}

void busy_poll_yielded(struct busy_poll *poll, uint64_t took_ns)
{
	if (poll->is_on && took_ns > YIELD_LONG_NS)
		turn_off(poll);
}

void busy_poll_waited(struct busy_poll *poll, uint64_t waited_ns)
{
	if (poll->skip_left) {
		poll->skip_left--;
	} else if (waited_ns <= BUSY_POLL_NS) {
		poll->hits += poll->is_on && poll->hits < HITS_ENOUGH;
		poll->credit += poll->credit < CREDIT_FULL;
		poll->is_on |= poll->credit == CREDIT_FULL;
	} else {
		poll->credit -= MIN(poll->credit, LONG_WAIT_COST);
		if (poll->is_on && !poll->credit)
			turn_off(poll);
	}
}
