#include "service.h"

#include "../route.h"
#include "../subject.h"
#include "value.h"

#include <cell/bytes.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <sodium.h>
#include <stdlib.h>

/* No wait begins later than this. With the 20 seconds of the last one, a stub is still there.
 */
#define WAIT_NS    UINT64_C(5000000000)
#define HASH_BYTES 16

static int by_client(const void *a, const void *b)
{
	const struct collab_state *left = a, *right = b;

	return (left->client > right->client) - (left->client < right->client);
}

static int states_make(struct cell_call *call, const struct collab_query *query,
		       const struct collab_reply *reply, struct collab_view *view)
{
	const size_t n = query->of_peers ? reply->n_presence : 1;
	struct cell_arena *arena = cell_arena(call);
	struct collab_state *states = cell_arena_calloc(arena, n + 1, sizeof *states);

	if (!states)
		return -ENOMEM;
	*view = (struct collab_view){ .n_states = n, .states = states };
	if (!query->of_peers)
		return collab_state_type.decode(states, reply->output, reply->n_output, 0,
						arena, cell_error_slot(call));
	for (size_t i = 0; i < n; i++)
		if (state_of_presence(&reply->presence[i], query, arena, &states[i]) < 0)
			return -ENOMEM;
	qsort(states, n, sizeof *states, by_client);
	return 0;
}

/* A hash stays the same if the owner changes, or a part that the program does not read. */
static int version_set(struct cell_call *call, struct collab_view *view)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &collab_view_type, view);
	uint8_t hash[HASH_BYTES];

	if (!bytes.at)
		return -ENOMEM;
	(void)crypto_generichash(hash, sizeof hash, bytes.at, bytes.len, NULL, 0);
	view->version = cell_load_u64(hash) | 1;
	return 0;
}

static int on_read(struct cell_call *call, void *self, const struct collab_query *in,
		   struct collab_view *out)
{
	const struct cell_bytes input =
		message_encode(cell_arena(call), &collab_query_type, in);
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t until_ns = cell_now_ns() + WAIT_NS;
	struct collab_request request = { .name = in->name,
					  .action = COLLAB_ACTION_READ,
					  .n_input = input.len,
					  .input = input.at,
					  .wants_presence = in->of_peers };

	if (!input.at)
		return -ENOMEM;
	for (;; cell_rewind(call, mark)) {
		struct collab_reply reply = { 0 };
		int err = route_run(self, call, &request, &reply);

		if (err)
			return err;
		err = states_make(call, in, &reply, out) ?: version_set(call, out);
		if (err || out->version != in->seen || cell_now_ns() >= until_ns)
			return err;
		request.after = reply.stamp;
	}
}

/* The id covers the whole edit, so different edits may share one key. */
static int on_change(struct cell_call *call, void *self, const struct collab_edit *in)
{
	struct collab_request request = { .name = in->name, .action = COLLAB_ACTION_EDIT };
	struct collab_edit edit = *in;
	struct cell_bytes key, input;
	uint8_t id[HASH_BYTES];

	key.at = cell_call_idempotency_key(call, &key.len);
	if (key.at) {
		edit.key = key.at;
		edit.n_key = key.len;
	}
	input = message_encode(cell_arena(call), &collab_edit_type, &edit);
	if (!input.at)
		return -ENOMEM;
	request.input = input.at;
	request.n_input = input.len;
	if (edit.n_key) {
		(void)crypto_generichash(id, sizeof id, input.at, input.len, NULL, 0);
		request.edit_id = id;
		request.n_edit_id = sizeof id;
	}
	return route_run(self, call, &request, &(struct collab_reply){ 0 });
}

static int on_declare(struct cell_call *call, void *self, const struct collab_kind *in)
{
	struct collab_kind kind = *in;
	struct collab_name name;
	const int err =
		name_authorize(call, &(struct collab_name){ .program = in->program }, &name);

	if (err)
		return err;
	kind.program = name.program;
	return kind_declare(self, call, &kind);
}

const struct collab_members_handlers members_handlers = { .read = on_read,
							  .change = on_change,
							  .declare = on_declare };
