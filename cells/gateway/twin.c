#include "twin.h"

#include "peer.h"
#include "trunk.h"

#include <cell/bytes.h>

/* A parcel has its kind, the number of a question, and when its sender has started. */
enum twin_kind { TWIN_QUESTION = 1, TWIN_ANSWER, TWIN_REFUSAL };
#define PARCEL_BYTES (1 + 8 + 8)

static bool say(struct trunk *trunk, enum twin_kind kind, uint64_t question)
{
	uint8_t bytes[PARCEL_BYTES] = { (uint8_t)kind };

	cell_store_u64(bytes + 1, question);
	cell_store_u64(bytes + 9, trunk->gateway->started_ns);
	return mux_send_parcel(trunk->mux, TWIN_TOPIC, bytes, sizeof bytes);
}

void twin_ask(struct trunk *trunk)
{
	if (trunk->twin.must_ask)
		trunk->twin.must_ask = !say(trunk, TWIN_QUESTION, trunk->twin.question);
}

/* An older answer proves nothing: that gateway may have ended before the new one started. */
void twin_check(struct trunk *trunk)
{
	unsigned n = 0;

	for (const struct trunk *at = trunk->gateway->trunks; at; at = at->next)
		n += at->peer == trunk->peer;
	for (struct trunk *at = trunk->gateway->trunks; n > 1 && at; at = at->next) {
		if (at->peer != trunk->peer)
			continue;
		at->twin =
			(struct twin){ .question = at->twin.question + 1, .must_ask = true };
		twin_ask(at);
	}
}

static void refuse(struct trunk *later, const struct trunk *first)
{
	cell_log(CELL_LOG_ERR, "twin", "clone_refused",
		 "node=%s address=%s first=%s reason=\"two machines have the same key\"",
		 later->peer->name, link_address(later->link), link_address(first->link));
	later->twin.started_ns = 0;
	(void)say(later, TWIN_REFUSAL, 0);
	link_close(later->link, "another machine has the same key");
}

static void compare(struct trunk *trunk)
{
	for (struct trunk *at = trunk->gateway->trunks; at && trunk->twin.started_ns;
	     at = at->next) {
		if (at->peer != trunk->peer || !at->twin.started_ns)
			continue;
		if (at->twin.started_ns > trunk->twin.started_ns)
			refuse(at, trunk);
		else if (at->twin.started_ns < trunk->twin.started_ns)
			refuse(trunk, at);
	}
}

/* One member's word ends only the links to that member. */
static void stay_away(struct peer *peer)
{
	struct gateway *gateway = peer->gateway;

	(void)cell_fail(
		&gateway->cloned, CELL_ALREADY_EXISTS,
		"%s refuses this node as a clone: another machine has the same key; stop "
		"one of the two, and restart this node if it stays",
		peer->name);
	if (!peer->knows_twin)
		cell_log(CELL_LOG_ERR, "twin", "cloned", "reason=\"%s\"",
			 gateway->cloned.text);
	peer->knows_twin = true;
	gateway_tell_health(gateway);
	for (struct trunk *at = gateway->trunks; at; at = at->next)
		if (at->peer == peer)
			link_close(at->link, "another machine has the same key");
}

void twin_take(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	if (len < PARCEL_BYTES)
		return;
	if (bytes[0] == TWIN_QUESTION) {
		(void)say(trunk, TWIN_ANSWER, cell_load_u64(bytes + 1));
	} else if (bytes[0] == TWIN_REFUSAL) {
		stay_away(trunk->peer);
	} else if (bytes[0] == TWIN_ANSWER && trunk->twin.question &&
		   cell_load_u64(bytes + 1) == trunk->twin.question) {
		trunk->twin.started_ns = cell_load_u64(bytes + 9);
		compare(trunk);
	}
}
