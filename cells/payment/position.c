#include "position.h"

#include "webhook.h"

#include <cell/internal/strbuf.h>
#include <inttypes.h>
#include <sys/param.h>

#define BUSY_PAUSE_US (60 * CELL_TIME_SECOND)
/* An event may appear in the list after a newer one. So younger ones are read again. */
#define OVERLAP_S 50
/* Stripe keeps events for 30 days. */
#define KEPT_US (30 * 86400 * CELL_TIME_SECOND)
#define GAP_US  (25 * 86400 * CELL_TIME_SECOND)

void position_reconcile(struct payment_position *position)
{
	position->list = PAYMENT_LIST_INTENTS;
	position->after = "";
	position->next_us = 0;
	position->compared = position->corrected = position->recovered = 0;
	position->missing = position->foreign = 0;
	position->has_failed = false;
	position->round++;
}

void position_restore(struct payment_position *position, int64_t at_s)
{
	position->is_restored = position->may_have_twin = true;
	position->restored_s = MAX(position->restored_s, at_s);
}

bool position_has_gap(const struct payment_position *position, cell_time now)
{
	return position->list == PAYMENT_LIST_EVENTS && now - position->read_us > GAP_US;
}

bool position_has_missed(const struct payment_position *position, cell_time now)
{
	return position->read_us && now - position->read_us > KEPT_US - POSITION_PAUSE_US;
}

bool position_is_due(const struct payment_position *position, cell_time now)
{
	return !due_is_pending(position->next_us, now, POSITION_PAUSE_US);
}

const char *position_path(const struct payment_position *position, struct cell_arena *arena)
{
	struct strbuf path = strbuf_new(arena);

	switch (position->list) {
	case PAYMENT_LIST_INTENTS: return "/v1/payment_intents";
	case PAYMENT_LIST_REFUNDS: return "/v1/refunds";
	case PAYMENT_LIST_DISPUTES: return "/v1/disputes";
	case PAYMENT_LIST_TABLE:
	case PAYMENT_LIST_EVENTS:
	default: break;
	}
	strbuf_put(&path, "/v1/events?created%%5Bgte%%5D=%" PRId64, position->from_s);
	for (size_t i = 0; webhook_type(i); i++)
		strbuf_put(&path, "&types%%5B%%5D=%s", webhook_type(i));
	return strbuf_text(&path);
}

/* The position never passes Stripe's newest event, so a clock that is ahead skips nothing. */
static int64_t next_from_s(const struct payment_position *position, const json_t *top_page,
			   cell_time at)
{
	const int64_t newest_s = protocol_number(json_array_get(top_page, 0), "created");

	return MAX(position->from_s, MIN(newest_s + 1, at / CELL_TIME_SECOND - OVERLAP_S));
}

void position_begin(struct payment_position *position, const json_t *top_page, cell_time now)
{
	position->from_s = next_from_s(position, top_page, now - POSITION_PAUSE_US);
	position->read_us = now;
	position->next_us = 0;
}

bool position_advance(struct payment_position *position, const json_t *items,
		      const char *next, cell_time at)
{
	const bool is_at_top = !*position->after;

	if (position->list == PAYMENT_LIST_EVENTS && is_at_top)
		position->next_from_s = next_from_s(position, items, at);
	position->after = next;
	position->read_us = at;
	if (*next)
		return true;
	if (position->list == PAYMENT_LIST_EVENTS) {
		position->from_s = position->next_from_s;
		position->next_us = at + BUSY_PAUSE_US;
		if (is_at_top && !json_array_size(items))
			position->next_us = at + POSITION_PAUSE_US;
		return false;
	}
	if (position->list != PAYMENT_LIST_TABLE) {
		position->list++;
		return true;
	}
	position->list = PAYMENT_LIST_EVENTS;
	position->recovers = position->is_restored = false;
	return true;
}
