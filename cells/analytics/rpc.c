/* The service Analytics. */
#include "state.h"

#include <cell/internal/array.h>
#include <sodium.h>

#define USER_HASH_BYTES 16

/* A user's name may be a mail address. The key keeps others from trying addresses. */
static int user_hash(struct cell_call *call, const uint8_t *key,
		     struct analytics_event *event)
{
	uint8_t hash[USER_HASH_BYTES];
	char hex[2 * sizeof hash + 1];

	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)event->user,
				 strlen(event->user), key, USER_KEY_BYTES);
	event->user = cell_arena_strdup(cell_arena(call),
					sodium_bin2hex(hex, sizeof hex, hash, sizeof hash));
	return event->user ? 0 : no_memory(cell_error_slot(call), "a user");
}

static int events_complete(struct cell_call *call, struct analytics_event *events, size_t n)
{
	uint8_t key[USER_KEY_BYTES];
	bool has_key = false;
	int err = 0;

	for (size_t i = 0; !err && i < n; i++) {
		events[i].program = cell_call_peer(call)->cell;
		if (!*events[i].user)
			continue;
		if (!has_key)
			err = store_get_user_key(call, key);
		has_key = true;
		if (!err)
			err = user_hash(call, key, &events[i]);
	}
	return err;
}

static int track(struct cell_call *call, void *self, const struct analytics_batch *in)
{
	struct analytics *analytics = self;
	struct analytics_event *events;
	int err = events_check(in, cell_error_slot(call));

	if (err || !in->n_events)
		return err;
	events = arena_copy(cell_arena(call), in->events, in->n_events * sizeof *events);
	if (!events)
		return no_memory(cell_error_slot(call), "%zu events", in->n_events);
	err = counts_open(call) ?: events_complete(call, events, in->n_events);
	for (size_t i = 0; !err && i < in->n_events;) {
		const struct analytics_batch batch = {
			.n_events = events_fit(&events[i], in->n_events - i),
			.events = &events[i]
		};

		err = own_topic_publish(&analytics->topic, call, &batch);
		i += batch.n_events;
	}
	/* An outbox keeps trying after this status. */
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "storing events");
	return 0;
}

const struct analytics_handlers rpc_handlers = { .track = track };
