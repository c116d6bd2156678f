#include "window.h"

#include "limit.h"
#include "store.h"

#include <assert.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <sodium.h>

#define CARRY_LEASE_S         2
#define CARRY_LEASE_SHARED_NS (1000 * MS_NS)
static_assert(CARRY_LEASE_SHARED_NS + LIMIT_LIFE_NS < MS_NS * 1000 * CARRY_LEASE_S,
	      "a carry outlasts its permits");

uint64_t window_new_id(void)
{
	uint64_t id;

	randombytes_buf(&id, sizeof id);
	return id >> 1 | 1;
}

/* A key that may have the window. All but KEY is zero if the store does not have it. */
struct stored {
	struct key key;
	uint64_t created, modified;
	struct coord_window window;
};

struct reading {
	struct stored of_name, of_period;
	struct key carry_key;
	uint32_t period_ms;
	struct limit_draw *draw;
};

static void stored_take(struct stored *stored, const struct kv_pair *pair,
			const struct coord_window *window)
{
	if (!key_is(&stored->key, pair->key, pair->n_key))
		return;
	stored->created = pair->created;
	stored->modified = pair->modified;
	stored->window = *window;
}

static int read_pair(struct cell_call *call, const struct kv_pair *pair, void *userdata)
{
	struct reading *reading = userdata;
	struct coord_window value;
	int r = store_decode(call, pair, &coord_window_type, &value);

	if (r < 0)
		return r;
	if (!key_is_carry(pair->key, pair->n_key)) {
		stored_take(&reading->of_name, pair, &value);
		stored_take(&reading->of_period, pair, &value);
	} else if (key_is(&reading->carry_key, pair->key, pair->n_key)) {
		reading->draw->own_carry = value.taken;
	} else if (value.period_ms == reading->period_ms) {
		reading->draw->other_carries += value.taken;
	}
	return 0;
}

int window_read(struct cell_call *call, struct window_place *place, struct limit_draw *draw)
{
	struct reading reading = {
		.of_name.key = key_of_name(COORD_KIND_LIMIT, place->name),
		.of_period.key = key_of_period(place->name, place->period_ms),
		.carry_key = key_of_place(COORD_KIND_LIMIT, place->name, place->ticket),
		.period_ms = place->period_ms,
		.draw = draw,
	};
	const struct stored *own = &reading.of_name, *other = &reading.of_period;
	int r = store_each(call, &reading.of_name.key, false, read_pair, &reading);

	if (r < 0)
		return r;
	if (other->created || (own->created && own->window.period_ms != place->period_ms)) {
		own = &reading.of_period;
		other = &reading.of_name;
	}
	draw->window = own->window;
	place->key = own->key;
	place->modified = own->modified;
	place->other_key = other->key;
	place->other_created = other->created;
	return 0;
}

static int carry_put(struct cell_call *call, const struct key *key,
		     const struct limit_draw *draw, struct carry_lease *lease,
		     struct kv_operation *ret_put)
{
	struct coord_window carry = draw->window;

	if (draw->planned_ns >= lease->stale_ns) {
		uint64_t id = window_new_id();
		int r = store_grant(call, id, CARRY_LEASE_S);

		if (r < 0)
			return r;
		lease->id = id;
		lease->stale_ns = draw->planned_ns + CARRY_LEASE_SHARED_NS;
	}
	carry.taken = draw->carry;
	return store_put(call, key, &coord_window_type, &carry, lease->id, ret_put);
}

static int window_put(struct cell_call *call, const struct key *key, struct limit_draw *draw,
		      struct kv_operation *ret_put)
{
	struct coord_window *window = &draw->window;

	if (draw->opens) {
		uint32_t lease_s = (window->period_ms + 999) / 1000;
		int r;

		window->id = window_new_id();
		r = store_grant(call, window->id, lease_s);
		if (r < 0)
			return r;
		/* A whole window may have come and gone, and the comparison would hold. */
		if (clock_ns(CLOCK_MONOTONIC) - draw->planned_ns >= MS_NS * 1000 * lease_s)
			return WINDOW_CHANGED;
	}
	return store_put(call, key, &coord_window_type, window, window->id, ret_put);
}

int window_write(struct cell_call *call, const struct window_place *place,
		 struct limit_draw *draw, struct carry_lease *lease)
{
	const struct key carry_key =
		key_of_place(COORD_KIND_LIMIT, place->name, place->ticket);
	const struct kv_comparison are_same[] = {
		store_if(&place->key, KV_FIELD_MODIFIED, place->modified),
		store_if(&place->other_key, KV_FIELD_CREATED, place->other_created),
	};
	struct kv_operation then[2] = {
		[1] = { .action = KV_ACTION_DELETE,
			.n_key = carry_key.len,
			.key = carry_key.bytes },
	};
	const struct kv_transaction transaction = {
		.n_comparisons = 2,
		.comparisons = are_same,
		.n_then = draw->carry || draw->own_carry ? 2 : 1,
		.then = then,
	};
	struct kv_outcome outcome = { 0 };
	int r = window_put(call, &place->key, draw, &then[0]);

	if (r == 0 && draw->carry)
		r = carry_put(call, &carry_key, draw, lease, &then[1]);
	if (r == 0)
		r = store_commit(call, transaction, &outcome);
	if (r == CELL_NOT_FOUND)
		lease->stale_ns = 0;
	return r == CELL_NOT_FOUND || (r == 0 && !outcome.held) ? WINDOW_CHANGED : r;
}
