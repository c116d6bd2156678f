/*
 * What has come over a link is handed over until that has taken the link's share of time.
 * Then it waits for the next turn of the loop, in which all others come before it. So who
 * sends what makes much work waits for itself, whatever that is.
 */
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <errno.h>

void link_pause(struct link *link, uint64_t pause_ns)
{
	link->spent_ns = 0;
	ev_timer_stop(link->loop, &link->next_turn);
	ev_timer_set(&link->next_turn, (double)pause_ns / 1e9, 0);
	ev_timer_start(link->loop, &link->next_turn);
}

static void spend(struct link *link, uint64_t spent_ns)
{
	link->spent_ns += spent_ns;
	if (link->spent_ns >= LINK_SHARE_NS && !link_must_wait(link))
		link_pause(link, 0);
}

/* How many of the bytes were taken before it had to wait. */
static size_t hand_over(struct link *link, unsigned lane, const uint8_t *bytes, size_t len)
{
	uint64_t before = clock_ns(CLOCK_MONOTONIC);
	size_t used = 0;

	while (used < len && !link_must_wait(link) && link_is_heard(link)) {
		uint64_t now;

		used += link->events->on_bytes(link->userdata, link, lane, bytes + used,
					       len - used);
		now = clock_ns(CLOCK_MONOTONIC);
		spend(link, now - before);
		before = now;
	}
	if (link->carrier->taken)
		link->carrier->taken(link, lane, used);
	return used;
}

void link_take(struct link *link, unsigned lane, const uint8_t *bytes, size_t len)
{
	size_t used = link->n_inbox ? 0 : hand_over(link, lane, bytes, len);

	if (used == len || !link_is_heard(link))
		return;
	if (lane_append(&link->inbox[lane], &link->spare, bytes + used, len - used))
		link->n_inbox += len - used;
	else
		link_end(link, -ENOMEM, "no memory for incoming data");
}

/* What came on a lane while it had to wait. */
static void inbox_take(struct link *link, unsigned lane)
{
	struct lane *inbox = &link->inbox[lane];
	struct iovec piece;

	while (!link_must_wait(link) && link_is_heard(link) &&
	       lane_unsent(inbox, &piece, 1)) {
		size_t used = hand_over(link, lane, piece.iov_base, piece.iov_len);

		lane_sent(inbox, used);
		lane_done(inbox, &link->spare, used);
		link->n_inbox -= used;
	}
}

/* All other links had theirs. Lane 0 comes first, the others in turn. */
void link_on_next_turn(struct ev_loop *, ev_timer *timer, int)
{
	struct link *link = cell_container_of(timer, struct link, next_turn);

	inbox_take(link, 0);
	for (unsigned i = 1; i < LINK_LANES && !link_must_wait(link); i++) {
		link->last_taken = 1 + link->last_taken % (LINK_LANES - 1);
		inbox_take(link, link->last_taken);
	}
	if (!link_must_wait(link))
		link->carrier->go_on(link);
	if (link_has_ended(link))
		link_wake(link);
}
