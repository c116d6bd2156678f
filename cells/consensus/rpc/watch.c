/* Watches. A member serves them from its own store; any other node relays a member's. */
#include "route.h"
#include "rpc.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>

#define PROGRESS_MS 10000
/* Each change wakes every watch. With more than this many, they look less often. */
#define WATCHES_PER_MS 64
/* Before a relay that broke is opened again. */
#define AGAIN_MS 100

struct watch {
	struct consensus *consensus;
	struct cell_call *call;
	struct kv_watch_request request; /* its `after` moves on */
	struct kv_changes_sink *out;
	uint64_t told_ms; /* 0 = nothing was sent yet */
};

static int tell(struct watch *watch, const struct kv_changes *changes)
{
	watch->request.after = changes->revision;
	watch->told_ms = clock_ms(CLOCK_MONOTONIC);
	return kv_changes_send(watch->out, changes);
}

/* A member that is cut off cannot say that nothing has happened. */
static bool is_progress_due(const struct watch *watch)
{
	return !watch->told_ms ||
	       (clock_ms(CLOCK_MONOTONIC) - watch->told_ms >= PROGRESS_MS &&
		*leader_node(watch->consensus->members));
}

static int serve_some(struct watch *watch)
{
	struct store *store = &watch->consensus->store;
	struct kv_changes changes = { .revision = watch->request.after };
	struct cell_call *call = watch->call;
	int err = 0;

	/* The client may have its revision from a member that is ahead of this one. */
	if (watch->request.after <= kv_revision(store->kv))
		err = kv_changes(store->kv, &watch->request, watch->request.after,
				 cell_arena(call), &changes, cell_error_slot(call));
	if (err)
		return err;
	if (changes.n_events || is_progress_due(watch))
		return tell(watch, &changes);
	watch->request.after = changes.revision;
	if (store->n_watches > WATCHES_PER_MS)
		err = cell_sleep_ms(call, store->n_watches / WATCHES_PER_MS);
	if (err || watch->request.after < kv_revision(store->kv))
		return err;
	return condition_wait_ms(group_news(store->group), call, PROGRESS_MS / 10);
}

static int relay(struct watch *watch)
{
	struct kv_key_value_watch_cursor cursor;
	const struct kv_changes *changes;
	struct cell_call *to;
	int ended, err = route_find(watch->consensus, watch->call, &to);

	if (err || !to)
		return err ? err : serve_some(watch);
	cursor = kv_key_value_watch(to, &watch->request);
	while (!err && (changes = kv_key_value_watch_next(&cursor)))
		err = tell(watch, changes);
	ended = kv_key_value_watch_end(&cursor);
	if (err || (ended && ended != CELL_UNAVAILABLE && ended != CELL_ABORTED &&
		    ended != CELL_CANCELLED))
		return err ? err : ended;
	leader_doubt(watch->consensus->members);
	return cell_sleep_ms(watch->call, AGAIN_MS);
}

/* "Now" is the leader's revision: this member may lack a change that the client has seen. */
static int begin_now(struct watch *watch)
{
	const struct kv_watch_request *in = &watch->request;
	const struct kv_range_request range = { .n_key = in->n_key,
						.key = in->key,
						.n_end = in->n_end,
						.end = in->end,
						.prefix = in->prefix,
						.limit = 1,
						.keys_only = true };
	struct kv_range_reply reply;
	int err = rpc_range(watch->call, watch->consensus, &range, &reply);

	return err ? err : tell(watch, &(struct kv_changes){ .revision = reply.revision });
}

/* A relaying node looks for another member when this one is cut off. */
static bool is_served_here(const struct watch *watch)
{
	const struct consensus *consensus = watch->consensus;

	return members_is_active(consensus->members) &&
	       !(members_is_fellow(watch->call) && groups_are_cut_off(consensus->groups));
}

int rpc_watch(struct cell_call *call, void *self, const struct kv_watch_request *in,
	      struct kv_changes_sink *out)
{
	struct watch watch = { .consensus = self, .call = call, .request = *in, .out = out };
	int err = in->after ? 0 : begin_now(&watch);

	cell_idle_begin(call);
	watch.consensus->store.n_watches++;
	while (!err) {
		struct cell_arena_mark mark = cell_mark(call);

		err = is_served_here(&watch) ? serve_some(&watch) : relay(&watch);
		cell_rewind(call, mark);
	}
	watch.consensus->store.n_watches--;
	cell_idle_end(call);
	return rpc_end_stream(call, err);
}
