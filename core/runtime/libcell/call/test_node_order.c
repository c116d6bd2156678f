/* What a test orders of its node. Other programs do not link this. */
#include "test_node.h"

#include "../wire/ahead.h"
#include "invoke.h"
#include "ticket.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/fnv.h>
#include <cell/internal/units.h>
#include <cell/test_node.h>

#include <core.cell.h>
#include <ticket.cell.h>

#define USER_LIFE_MS (24 * 3600 * 1000)

int cell_node_need_test(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;
	struct connection *control;
	int r = rt ? runtime_control(rt, call, call_deadline(call).at_ns, &control)
		   : call_without_runtime(call);

	if (r == 0 && !rt->is_test)
		r = call_refuse(call, CELL_FAILED_PRECONDITION,
				"node %s is not a test's node; run this with `cell test`",
				rt->node);
	return r;
}

/* --- the time -------------------------------------------------------------------------- */

static int clock_move(struct cell_call *call, uint64_t us)
{
	static struct cell_ref core = { .cell = "core" };
	struct test_node_clock clock = { .ahead_us = us };
	int r = cell_invoke(call, &core, &test_node_methods[TEST_NODE_MOVE_CLOCK], &clock,
			    &clock);

	if (r == 0)
		time_set_ahead(clock.ahead_us);
	return r;
}

static int settle_one(struct cell_call *call, const struct core_instance_info *info,
		      bool leaves_work, cell_time *next)
{
	static struct cell_ref any = { .cell = "core" };
	const struct test_node_clock clock = { (uint64_t)cell_time_ahead(), leaves_work };
	const struct cell_method method = test_node_settle_method();
	struct test_node_settled settled;
	int r = cell_invoke(cell_to(call, info->cell, info->instance), &any, &method, &clock,
			    &settled);

	if (r == 0 && settled.next_us < *next)
		*next = settled.next_us;
	/* The next instance gets the time from cellcore. */
	if (r == 0 || r == CELL_NOT_FOUND || r == CELL_UNAVAILABLE)
		return 0;
	return cell_wrap(cell_error_slot(call), r, "moving the clock of %s", info->cell);
}

static int settle_all(struct cell_call *call, bool leaves_work, cell_time *ret_next)
{
	struct core_list_request request = { .cell = "", .after_name = "" };
	struct core_instance_page page = { .more = true };
	int r = 0;

	*ret_next = CELL_TIME_MAX;
	while (r == 0 && page.more) {
		r = core_list_instances(call, &request, &page);
		for (size_t i = 0; r == 0 && i < page.n_instances; i++) {
			const struct core_instance_info *info = &page.instances[i];

			request.after = info->instance;
			if (info->state == CORE_INSTANCE_STATE_READY)
				r = settle_one(call, info, leaves_work, ret_next);
		}
	}
	return r;
}

/* One cell's work calls another, so all get the new time first. */
static int step(struct cell_call *call, uint64_t us, cell_time *ret_next)
{
	const struct runtime_hook own = call->root->rt->on_advance;
	int r = clock_move(call, us) ?: settle_all(call, true, ret_next);

	if (r < 0)
		return r;
	do {
		r = settle_all(call, false, ret_next);
		if (r == 0 && own.fn)
			r = ((settle_fn *)own.fn)(call, own.userdata, ret_next);
	} while (r > 0);
	return r;
}

int cell_node_advance(struct cell_call *call, const char *duration)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t left_ns, left_us;
	cell_time next;
	int r = cell_node_need_test(call);

	if (r < 0)
		return r;
	if (!duration || cell_duration_parse(duration, &left_ns) < 0)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.40s' is not a duration such as \"2h\" or \"30d\"",
				   duration ?: "");
	r = step(call, 0, &next);
	for (left_us = left_ns / 1000; r == 0 && left_us > 0;) {
		cell_time until = next - cell_time_now();
		uint64_t step_us = until < 1000 ? 1000 : (uint64_t)until;

		step_us = step_us < left_us ? step_us : left_us;
		left_us -= step_us;
		cell_rewind(call, mark);
		r = step(call, step_us, &next);
	}
	return r;
}

/* --- the user -------------------------------------------------------------------------- */

static void user_end(void *state)
{
	struct call_root *root = *(struct call_root **)state;

	root->user = NULL;
	root->call.ticket = NULL;
	ticket_unref(cell_steal(&root->ticket));
}

static const struct cell_slot user_slot = { sizeof(struct call_root *), .on_end = user_end };

/* It names no node, and has a hash in place of a signature: see ticket_signer.c. */
static int ticket_make(struct cell_call *call, struct ticket_claims *claims,
		       struct cell_ticket **ret_ticket)
{
	uint8_t *bytes =
		cell_arena_calloc(cell_arena(call), 1,
				  TICKET_SIGNATURE_BYTES + ticket_claims_type.bound(claims));
	uint8_t *body = bytes + TICKET_SIGNATURE_BYTES;
	size_t len;

	if (!bytes)
		return no_memory(cell_error_slot(call), "a ticket");
	len = (size_t)(ticket_claims_type.encode(claims, body) - body);
	cell_store_u64(bytes, fnv64(0, body, len));
	return ticket_verify(call,
			     (struct cell_bytes){ .at = bytes,
						  .len = TICKET_SIGNATURE_BYTES + len },
			     ret_ticket);
}

int cell_node_set_user(struct cell_call *call, const char *user, const char *const *grants,
		       size_t n)
{
	struct ticket_claims claims = { .serial = clock_now_ns(),
					.expires_ms = clock_now_ns() / 1000000 + USER_LIFE_MS,
					.user = user,
					.name = user,
					.email = user && strchr(user, '@') ? user : "",
					.n_grants = n,
					.grants = grants };
	struct call_root *root = call->root, **state;
	struct cell_ticket *ticket = NULL;
	int r = cell_node_need_test(call);

	if (r == 0 && root->is_branch)
		r = call_refuse(call, CELL_FAILED_PRECONDITION,
				"a mock or a hedged function keeps the user of its caller");
	state = r == 0 ? cell_slot_get(call, &user_slot) : NULL;
	if (!state)
		return cell_error(call)->code;
	*state = root;
	r = user ? ticket_make(call, &claims, &ticket) : 0;
	user_end(state);
	root->ticket = ticket;
	root->user = ticket ? ticket->user : NULL;
	root->call.ticket = call->ticket = ticket ? &ticket->bytes : NULL;
	return r;
}
