#include "route.h"

#include "../group/peers.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <string.h>

/* While a majority is in reach, a call waits for so many election time-outs. */
#define PATIENCE 10
/* Nobody knows whether the holders of a placed log have one, so it gets one election. */
#define PLACED_PATIENCE 3
/* Between two tries at the same leader: the first pause, and the longest. */
#define AGAIN_MS     1
#define AGAIN_MAX_MS 32
#define ASK_MS       1000

struct attempt {
	struct consensus *consensus;
	struct cell_call *call;
	const struct route *route;
	const void *in;
	void *out;
	char node[FOUND_NODE_MAX]; /* the leader's, at the last try */
	bool may_be_done;          /* by one of the tries so far */
};

/* ---- the leader of GROUP; NULL = the store's, which a node finds without being a member
 * ---- */

static bool leads(const struct consensus *consensus, const struct group *group)
{
	group = group ? group : consensus->store.group;
	return group && group_leads(group);
}

static const char *leader_of(const struct consensus *consensus, const struct group *group)
{
	const char *node = leader_node(consensus->members);

	return group && *node ? group_leader_node(group) : node;
}

static struct condition *news_of(struct consensus *consensus, struct group *group)
{
	return group ? group_news(group) : &consensus->news;
}

static int refuse_follower(const struct consensus *consensus, struct cell_call *call)
{
	return cell_refuse(call, CELL_ABORTED, "%s does not lead", consensus->node);
}

int route_check_leader(const struct consensus *consensus, const struct group *group,
		       struct cell_call *call)
{
	return leads(consensus, group) ? 0 : refuse_follower(consensus, call);
}

/* Another node leads, or this member is ready to. */
static bool has_leader(const struct consensus *consensus, const struct group *group)
{
	const char *node = leader_of(consensus, group);

	return leads(consensus, group) || (*node && strcmp(node, consensus->node) != 0);
}

static bool is_placed(const struct group *group)
{
	return group && group_is_placed(group);
}

static uint64_t patience_ms(const struct consensus *consensus, const struct group *group)
{
	return (is_placed(group) ? PLACED_PATIENCE : PATIENCE) *
	       (group ? group_election_ms(group) : consensus->conf.election_ms);
}

static int await_leader(struct consensus *consensus, struct group *group,
			struct cell_call *call, uint64_t wait_ms)
{
	struct cell_call *limited = cell_within_ms(call, wait_ms);
	int err = leader_await(consensus->members, limited);

	while (!err && !has_leader(consensus, group)) {
		leader_doubt(consensus->members);
		err = condition_wait_ms(news_of(consensus, group), limited, AGAIN_MAX_MS);
		if (!err)
			err = leader_await(consensus->members, limited);
	}
	if (err == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call))
		return cell_refuse(
			call, CELL_ABORTED,
			is_placed(group)
				? "the log has no leader now: too few of its holders answer"
				: "the consensus cluster has no leader now");
	return err;
}

int route_await_leader(struct consensus *consensus, struct group *group,
		       struct cell_call *call)
{
	return await_leader(consensus, group, call, patience_ms(consensus, group));
}

static int find(struct consensus *consensus, struct group *group, struct cell_call *call,
		bool may_forward, uint64_t wait_ms, struct cell_call **ret_to)
{
	int err;

	*ret_to = NULL;
	if (leads(consensus, group))
		return 0;
	if (!may_forward)
		return refuse_follower(consensus, call);
	err = await_leader(consensus, group, call, wait_ms);
	if (!err && !leads(consensus, group))
		*ret_to = peers_call(call, leader_of(consensus, group));
	return err;
}

int route_find(struct consensus *consensus, struct cell_call *call, struct cell_call **ret_to)
{
	return find(consensus, NULL, call, !members_is_fellow(call),
		    patience_ms(consensus, NULL), ret_to);
}

/* ---- forwarding ---- */

static const struct cell_method *method_of(const struct route *route)
{
	const struct cell_method *method = route->service->methods;

	while (strcmp(method->name, route->method) != 0)
		method++;
	return method;
}

static bool has_same_leader(const struct attempt *attempt)
{
	return strcmp(leader_of(attempt->consensus, attempt->route->group), attempt->node) ==
	       0;
}

static void on_answer(void *event)
{
	cell_event_set(event);
}

/* A silent leader never answers: the wait ends when it is the leader no more. */
static int forward(struct attempt *attempt, struct cell_call *to, bool *ret_was_sent)
{
	struct consensus *consensus = attempt->consensus;
	struct cell_future future =
		cell_invoke_start(to, &consensus_ref, method_of(attempt->route), attempt->in);
	struct condition_waiter waiter = { 0 };

	cell_future_notify(&future, on_answer, &waiter.event);
	while (!cell_future_is_ready(&future) &&
	       (has_same_leader(attempt) || attempt->route->changes_leader)) {
		int err =
			condition_wait_as(news_of(consensus, attempt->route->group),
					  cell_within_ms(to, consensus->conf.election_ms / 2),
					  &waiter);

		if (err && (err != CELL_DEADLINE_EXCEEDED || cell_call_is_cancelled(to)))
			break;
		if (err)
			leader_doubt(consensus->members);
	}
	return cell_future_take(&future, attempt->out, ret_was_sent);
}

/* ---- trying ---- */

static int restate(struct cell_call *call, int status)
{
	return cell_error_slot(call)->code = status;
}

int route_ask(struct cell_call *call, const char *node,
	      struct consensus_standing *ret_standing)
{
	static const struct consensus_question question;

	return consensus_ask(cell_within_ms(peers_call(call, node), ASK_MS), &question,
			     ret_standing);
}

/* Gateways refuse with the same statuses as cells do. But no consensus cell refuses Ask. */
int route_check_refusal(struct cell_call *call, const char *node, int err)
{
	struct consensus_standing standing;
	struct cell_error refusal;
	int asked;

	if (!err || err == CELL_ABORTED || err == CELL_UNAVAILABLE ||
	    err == CELL_DEADLINE_EXCEEDED || err == CELL_CANCELLED)
		return err;
	refusal = *cell_error(call);
	asked = route_ask(call, node, &standing);
	if (asked && asked != CELL_RESOURCE_EXHAUSTED)
		return cell_wrap(cell_error_slot(call), CELL_ABORTED, "the leader %s", node);
	*cell_error_slot(call) = refusal;
	return err;
}

static int try_once(struct attempt *attempt, struct cell_call *to)
{
	struct consensus *consensus = attempt->consensus;
	const char *node = to ? leader_of(consensus, attempt->route->group) : consensus->node;
	bool was_sent = true;
	int err;

	memcpy(attempt->node, node, strnlen(node, sizeof attempt->node - 1) + 1);
	attempt->node[sizeof attempt->node - 1] = '\0';
	err = to ? forward(attempt, to, &was_sent)
		 : attempt->route->run(consensus, attempt->call, attempt->in, attempt->out);
	/* A node that is not found must not read as a lease that is not. */
	if (!was_sent && err != CELL_RESOURCE_EXHAUSTED)
		return restate(attempt->call, CELL_ABORTED);
	attempt->may_be_done |= err == CELL_UNAVAILABLE && attempt->route->is_change;
	return to ? route_check_refusal(attempt->call, attempt->node, err) : err;
}

static int try_all(struct attempt *attempt)
{
	struct consensus *consensus = attempt->consensus;
	struct cell_call *call = attempt->call, *to;
	struct cell_arena_mark mark = cell_mark(call);
	bool may_forward = attempt->route->is_own || !members_is_fellow(call);
	struct group *group = attempt->route->group;
	uint64_t wait_ms = patience_ms(consensus, group);
	uint64_t until_ms = is_placed(group) ? clock_ms(CLOCK_MONOTONIC) + wait_ms : 0,
		 now_ms;

	for (uint64_t pause_ms = AGAIN_MS;; pause_ms *= pause_ms < AGAIN_MAX_MS ? 2 : 1) {
		int err = find(consensus, group, call, may_forward, wait_ms, &to);

		if (err)
			return err;
		err = try_once(attempt, to);
		if ((err != CELL_ABORTED && err != CELL_UNAVAILABLE) || !may_forward)
			return err;
		now_ms = clock_ms(CLOCK_MONOTONIC);
		until_ms = until_ms ?: now_ms + wait_ms;
		if (now_ms >= until_ms || cell_call_is_cancelled(call))
			return err;
		if (is_placed(group))
			wait_ms = until_ms - now_ms;
		cell_rewind(call, mark);
		leader_doubt(consensus->members);
		err = has_same_leader(attempt)
			      ? condition_wait_ms(news_of(consensus, group), call, pause_ms)
			      : 0;
		if (err)
			return err;
	}
}

int route_call(struct consensus *consensus, struct cell_call *call, const struct route *route,
	       const void *in, void *out)
{
	struct attempt attempt = { consensus, call, route, in, out, "", false };
	int err = try_all(&attempt);

	if (err && cell_call_left_ns(call) == 0)
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED,
				   "the consensus cluster did not answer in time");
	if (err && cell_call_is_cancelled(call))
		return cell_refuse(call, CELL_CANCELLED, "the caller has given up");
	if (!attempt.may_be_done)
		return err == CELL_UNAVAILABLE ? restate(call, CELL_ABORTED) : err;
	if (!err || err == route->done_status)
		return 0;
	/* These two are the answers of every try. Any other refusal speaks only of the last.
	 */
	return err == CELL_NOT_FOUND || err == CELL_INVALID_ARGUMENT
		       ? err
		       : restate(call, CELL_UNAVAILABLE);
}
