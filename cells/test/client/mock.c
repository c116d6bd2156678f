/* test::mock. A mock learns its method by calling the stub once, with a hook in the way. */
#include "inside.h"

#include <cell/extend.h>
#include <cell/test_node.h>
#include <stdlib.h>
#include <string.h>

struct kept {
	const void *request;
	const char *key;
};

struct cell_mock_state {
	const char *cell;
	const struct cell_method *method;
	struct cell_arena arena; /* of the calls */
	struct kept *calls;
	size_t n_calls;
};

/* --- finding the method ---------------------------------------------------------------- */

static _Thread_local struct cell_mock_state *probing;

static bool probe_wants(const struct cell_hook *, struct cell_call *,
			const struct cell_outgoing *)
{
	return probing;
}

static int probe_around(const struct cell_hook *, struct cell_call *,
			struct cell_outgoing *outgoing)
{
	probing->cell = outgoing->cell;
	probing->method = outgoing->method;
	return 0;
}

static const struct cell_hook probe_hook = { CELL_HOOK_RECORD, .wants = probe_wants,
					     .around = probe_around };
CELL_LINK_HOOK(probe_link, probe_hook);

static int probe(struct cell_call *call, void *userdata)
{
	return ((const struct cell_mock *)userdata)->stub(call, NULL, NULL);
}

static struct cell_mock *mock_of(const struct cell_hook *hook)
{
	return cell_container_of((uintptr_t)hook, struct cell_mock, hook);
}

/* A test has no way to go on without memory. */
static void *must(void *memory)
{
	cell_assert(memory);
	return memory;
}

static const struct cell_mock_state *state_of(struct cell_mock *mock, struct cell_call *call)
{
	(void)pthread_mutex_lock(&cell_test_lock);
	if (!mock->state) {
		probing = must(calloc(1, sizeof *probing));
		(void)cell_call_apart(call, probe, mock);
		mock->state = cell_steal(&probing);
	}
	(void)pthread_mutex_unlock(&cell_test_lock);
	return mock->state;
}

/* --- answering ------------------------------------------------------------------------- */

/* The mock that a call runs. Its own calls of that method reach the real cell. */
static const struct cell_slot running = { .size = sizeof(struct cell_mock *) };

bool cell_mock_wants(const struct cell_hook *hook, struct cell_call *call,
		     const struct cell_outgoing *outgoing)
{
	const struct cell_mock_state *state = state_of(mock_of(hook), call);
	struct cell_mock **inside = cell_slot_find(call, &running);
	const size_t len = strcspn(outgoing->cell, "@");

	return state->method && state->method->hash == outgoing->method->hash &&
	       strncmp(outgoing->cell, state->cell, len) == 0 && !state->cell[len] &&
	       !(inside && *inside == mock_of(hook));
}

static void call_keep(struct cell_mock_state *state, struct cell_call *call, const void *in)
{
	const struct cell_message_type *type = state->method->in;
	uint8_t *bytes = must(cell_arena_alloc(cell_arena(call), type->bound(in) + 1));
	size_t len = (size_t)(type->encode(in, bytes) - bytes), key_len;
	const char *key = (const char *)cell_call_idempotency_key(call, &key_len);
	void *request;

	(void)pthread_mutex_lock(&cell_test_lock);
	request = must(cell_arena_calloc(&state->arena, 1, type->size + 1));
	cell_assert(type->decode(request, bytes, len, 0, &state->arena, NULL) == 0);
	state->calls =
		must(reallocarray(state->calls, state->n_calls + 1, sizeof *state->calls));
	state->calls[state->n_calls++] =
		(struct kept){ request,
			       must(cell_arena_strndup(&state->arena, key ?: "", key_len)) };
	(void)pthread_mutex_unlock(&cell_test_lock);
}

static int mock_run(struct cell_call *call, const void *in, void *out, void *userdata)
{
	struct cell_mock *mock = userdata;

	*(struct cell_mock **)must(cell_slot_get(call, &running)) = mock;
	call_keep(mock->state, call, in);
	return mock->run(call, in, out);
}

int cell_mock_around(const struct cell_hook *hook, struct cell_call *call,
		     struct cell_outgoing *outgoing)
{
	struct cell_mock *mock = mock_of(hook);
	int err = cell_node_need_test(call);

	if (!err && outgoing->kind == CELL_OUTGOING_STREAM)
		err = cell_refuse(call, CELL_UNIMPLEMENTED, "it cannot take a payload");
	if (!err)
		return cell_outgoing_answer(call, outgoing, mock->state->method, mock_run,
					    mock);
	(void)cell_wrap(cell_error_slot(call), err, "the mock %s", mock->name);
	return cell_test_problem(cell_error(call));
}

/* --- what it has kept ------------------------------------------------------------------ */

static struct kept kept_of(const struct cell_mock *mock, size_t i, size_t *ret_n)
{
	struct kept kept = { 0 };

	(void)pthread_mutex_lock(&cell_test_lock);
	*ret_n = mock->state ? mock->state->n_calls : 0;
	if (i < *ret_n)
		kept = mock->state->calls[i];
	(void)pthread_mutex_unlock(&cell_test_lock);
	return kept;
}

size_t cell_mock_count(const struct cell_mock *mock)
{
	size_t n;

	(void)kept_of(mock, 0, &n);
	return n;
}

const void *cell_mock_request(const struct cell_mock *mock, size_t i)
{
	return kept_of(mock, i, &(size_t){ 0 }).request;
}

const char *cell_mock_key(const struct cell_mock *mock, size_t i)
{
	return kept_of(mock, i, &(size_t){ 0 }).key;
}

void cell_mock_forget(struct cell_mock *mock)
{
	(void)pthread_mutex_lock(&cell_test_lock);
	if (mock->state) {
		cell_arena_deinit(&mock->state->arena);
		mock->state->n_calls = 0;
	}
	(void)pthread_mutex_unlock(&cell_test_lock);
}
