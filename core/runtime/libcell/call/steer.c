/*
 * Calls of methods with the marks `near` and `budget`.
 *
 * A plan chooses only the connection of a call's first attempt. If that instance does not
 * take the call, it is repeated as any other. So a wrong plan costs only time.
 */
#include <cell/internal/steer.h>

#include "invoke.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/condition.h>
#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <cell/internal/random.h>
#include <cell/internal/raw.h>
#include <steering.cell.h>
#include <stdlib.h>
#include <string.h>

#define MS UINT64_C(1000000)
/* A call that finds an older plan starts a task, which gets the next one. */
#define REFRESH_NS (250 * MS)
/* A call waits for the next one after this time, as a rollout may have moved on. */
#define EXPIRE_NS (1000 * MS)
#define ASK_MS    400
/* The last plan serves so long while the resolver is slow, or restarts. */
#define KEEP_NS (5000 * MS)

/* The plan for one method of one cell. */
struct cached_plan {
	struct cached_plan *next;
	struct steering_method method; /* its texts are in `names` */
	uint32_t hash;
	const struct steering_plan *plan; /* in `arena`; or NULL */
	struct cell_arena arena;
	uint64_t asked_ns, answered_ns;
	bool is_fetching;
	struct condition fetched;
	uint64_t random;
	char names[];
};

static void plans_free(void *state)
{
	struct cached_plan **first = state;

	while (*first) {
		struct cached_plan *cached = *first;

		*first = cached->next;
		cell_arena_deinit(&cached->arena);
		free(cached);
	}
}

static const struct cell_slot plans_slot = { .size = sizeof(struct cached_plan *),
					     .is_shared = true,
					     .on_end = plans_free };

/* NULL without memory. */
static struct cached_plan *plan_get(struct cell_call *call, const char *cell,
				    const struct cell_method *method)
{
	struct cached_plan **first = cell_slot_get(call, &plans_slot), *cached;
	size_t cell_size, name_size;

	if (!first)
		return NULL;
	for (cached = *first; cached; cached = cached->next)
		if (cached->hash == method->hash && strcmp(cached->method.cell, cell) == 0)
			return cached;
	cell_size = strlen(cell) + 1;
	name_size = strlen(method->full_name) + 1;
	cached = calloc(1, sizeof *cached + cell_size + name_size);
	if (!cached)
		return NULL;
	cached->method.cell = memcpy(cached->names, cell, cell_size);
	cached->method.name = memcpy(cached->names + cell_size, method->full_name, name_size);
	cached->hash = method->hash;
	cached->random = clock_now_ns();
	cached->next = *first;
	*first = cached;
	return cached;
}

static void plan_fetch(struct cell_call *call, void *userdata)
{
	struct cell_call *resolver = cell_to(call, call->root->rt->resolver, 0);
	struct cached_plan *cached = userdata;
	const uint64_t asked_ns = clock_coarse_ns();
	struct steering_plan plan;
	int r = steering_get_plan(cell_within_ms(resolver, ASK_MS), &cached->method, &plan);

	if (r == 0 || asked_ns - cached->answered_ns >= KEEP_NS) {
		cell_arena_reset(&cached->arena);
		cached->plan = NULL;
	}
	if (r == 0) {
		cached->plan = message_clone(&cached->arena, &steering_plan_type, &plan);
		cached->answered_ns = asked_ns;
	}
	cached->asked_ns = asked_ns;
	cached->is_fetching = false;
	condition_wake(&cached->fetched);
}

/* Start a fetch if one is due. Returns whether the plan may be used now. */
static bool plan_check(struct cached_plan *cached, struct cell_call *call)
{
	const uint64_t age_ns = clock_coarse_ns() - cached->asked_ns;

	if (age_ns >= REFRESH_NS && !cached->is_fetching) {
		cached->is_fetching = true;
		if (cell_spawn_task(call, plan_fetch, cached) < 0)
			cached->is_fetching = false;
	}
	return age_ns < EXPIRE_NS;
}

/*
 * As plan_check(), but CALL may wait for a quarter of its time, unless the last fetch has
 * failed. A program that has left its loop during a fetch first gets that old answer.
 */
static bool plan_await(struct cached_plan *cached, struct cell_call *call, uint32_t budget_ms)
{
	uint64_t left_ms;

	if (plan_check(cached, call))
		return true;
	if (cached->answered_ns != cached->asked_ns)
		return false;
	left_ms = call_deadline(call).left_ns / MS;
	if (budget_ms && budget_ms < left_ms)
		left_ms = budget_ms;
	call = cell_within_ms(call, left_ms / 4);
	while (cached->is_fetching && condition_wait(&cached->fetched, call) >= 0)
		if (plan_check(cached, call))
			return true;
	return false;
}

static const struct steering_target *target_choose(struct cached_plan *cached,
						   struct cell_arena *arena,
						   const struct cell_outgoing *outgoing)
{
	const struct cell_arena_mark mark = cell_arena_mark(arena);
	const struct steering_layout *layout = cached->plan->layout;
	const struct steering_target *target;
	struct cell_bytes request = { 0 };

	if (outgoing->method->in == &cell_raw_type) {
		const struct cell_raw *raw = outgoing->in;

		request = (struct cell_bytes){ .at = raw->bytes, .len = raw->len };
	} else if (layout && layout->key_field) {
		request = message_encode(arena, outgoing->method->in, outgoing->in);
	}
	target = steer_choose(cached->plan, request, random_next(&cached->random));
	cell_arena_rewind(arena, mark);
	return target;
}

/* The caller has named a node, an instance or a pool, or this is a hedge's second call. */
static bool is_directed(const struct cell_call *call, const struct cell_outgoing *outgoing)
{
	return call->pool || call->to_instance || !cell_name_is_valid(outgoing->cell) ||
	       (outgoing->instance && *outgoing->instance);
}

/* The connection that the plan prefers, referenced; or NULL. */
static struct connection *preferred_connect(struct cell_call *call,
					    const struct cell_outgoing *outgoing,
					    uint32_t budget_ms)
{
	struct runtime *rt = call->root->rt;
	const struct steering_target *target;
	struct cached_plan *cached;
	struct connection *conn;

	if (!rt->resolver[0] || is_directed(call, outgoing))
		return NULL;
	cached = plan_get(call, outgoing->cell, outgoing->method);
	if (!cached || !plan_await(cached, call, budget_ms) || !cached->plan)
		return NULL;
	target = target_choose(cached, cell_arena(call), outgoing);
	if (!target || runtime_connect(rt, call, target->name, target->instance,
				       call_deadline(call).at_ns, &conn) < 0)
		return NULL;
	connection_ref(conn);
	return conn;
}

static int steer(struct cell_call *call, struct cell_outgoing *outgoing,
		 struct cell_steer_marks marks, typeof(cell_outgoing_next) *send)
{
	struct connection *usual;
	/* This finds a stand-in, and starts a cell that sleeps before the budget counts. */
	int r = call_connect_unhooked(call, outgoing->ref, outgoing->method,
				      call_deadline(call).at_ns, &usual);

	if (r < 0)
		return r;
	if (marks.is_near && !usual->is_stand_in)
		outgoing->preferred = preferred_connect(call, outgoing, marks.budget_ms);
	if (marks.budget_ms)
		call = cell_within_ms(call, marks.budget_ms);
	r = send(call, outgoing);
	if (outgoing->preferred)
		connection_unref(outgoing->preferred);
	outgoing->preferred = NULL;
	return r;
}

static int send_unhooked(struct cell_call *call, struct cell_outgoing *outgoing)
{
	return invoke_unhooked(call, outgoing, NULL);
}

int steer_invoke(struct cell_call *call, struct cell_ref *ref,
		 const struct cell_method *method, struct cell_steer_marks marks,
		 const void *in, void *out)
{
	struct cell_outgoing outgoing = {
		.cell = call->to_cell ?: ref->cell,
		.method = method,
		.in = in,
		.out = out,
		.ref = ref,
	};

	return steer(call, &outgoing, marks, send_unhooked);
}

static const struct cell_steer *steer_of(const struct cell_hook *hook)
{
	return cell_container_of(hook, const struct cell_steer, hook);
}

/* A future has a copy of its method. Each source file with the client may bring a hook. */
bool cell_steer_wants(const struct cell_hook *hook, struct cell_call *,
		      const struct cell_outgoing *outgoing)
{
	const struct cell_method *method = steer_of(hook)->method;

	return outgoing->method->hash == method->hash && outgoing->method->in == method->in &&
	       !outgoing->preferred &&
	       (outgoing->kind == CELL_OUTGOING_CALL ||
		outgoing->kind == CELL_OUTGOING_FUTURE);
}

int cell_steer_around(const struct cell_hook *hook, struct cell_call *call,
		      struct cell_outgoing *outgoing)
{
	return steer(call, outgoing, steer_of(hook)->marks, cell_outgoing_next);
}
