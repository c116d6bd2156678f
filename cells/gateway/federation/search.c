/*
 * A search takes steps until nothing is pending. A step looks at each partner and node, and
 * starts what is missing: a lookup, a dial, a query. A refusal counts only if it came during
 * the search, so a call succeeds as soon as both owners have accepted.
 */
#include "search.h"

#include "foreign_link.h"
#include "envelope.h"
#include "state.h"
#include "partner.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <stdlib.h>

#define MS UINT64_C(1000000)

#define WAIT_MS 5000
/* Less than a client waits for its connection: it is to hear why there is none. */
#define LINK_WAIT_MS (CELL_CONNECT_TIMEOUT_MS - 2000)
/* A node that can take the call has answered. A better one has so much longer. */
#define GRACE_NS (100 * MS)

/* A lookup or a time-out takes seconds, so its outcome is reused for so long. */
#define RECENT_NS (2000 * MS)

/* A query on one link. */
struct ask {
	struct ask *next;
	uint64_t serial; /* of the link */
	bool is_answered, has_failed;
};

struct search {
	struct list link;
	struct federation_waiter waiter;
	struct federation *federation;
	struct cell_arena *arena;
	struct foreign_place place;       /* mesh "" = all accepted ones */
	const struct mesh_filter *filter; /* NULL: only make the link */
	uint64_t id;
	uint64_t began_ns, end_ns;
	struct ask *asks;
	struct mesh_offer *offers;
	size_t n_offers;
	/* Of the last step: */
	uint64_t now_ns;
	uint64_t due_ns; /* a pause ends then */
	bool is_pending;
	bool is_asking;        /* a linked node has not answered yet */
	bool is_reached;       /* a node has answered; without a filter, it is linked */
	struct cell_error why; /* one of them has not */
};

static bool is_named(const struct search *search)
{
	return search->place.mesh[0];
}

static bool has_id(const struct partner_node *node, const char *id)
{
	return node->partner && (!*id || strcmp(strrchr(node->place, ':') + 1, id) == 0);
}

static bool has_listing(const struct partner *partner)
{
	return partner->expires_ms > clock_ms(CLOCK_REALTIME);
}

/* Whether the pause after an attempt at AT_NS is over; if not, wake at its end. */
static bool may_try(struct search *search, uint64_t at_ns)
{
	uint64_t due_ns = at_ns + PARTNER_PAUSE_NS;

	if (!at_ns || due_ns <= search->now_ns)
		return true;
	if (due_ns < search->due_ns)
		search->due_ns = due_ns;
	return false;
}

/* ---- answers --------------------------------------------------------------- */

static struct ask *ask_find(const struct search *search, uint64_t serial)
{
	struct ask *ask = search->asks;

	while (ask && ask->serial != serial)
		ask = ask->next;
	return ask;
}

/* This node fills in the place and the round trip. False without memory. */
static bool offer_add(struct search *search, const struct trunk *trunk,
		      struct mesh_offer offer)
{
	uint64_t rtt_us = mux_rtt_ns(trunk->mux) / 1000;

	offer.node = cell_arena_strdup(search->arena, trunk->foreign.node->place);
	if (!rtt_us)
		rtt_us = link_rtt_us(trunk->link);
	offer.rtt_us = rtt_us ? (uint32_t)rtt_us : 1;
	if (!offer.node || !envelope_keep_offer(&offer, search->arena) ||
	    !array_push(search->arena, search->offers, search->n_offers))
		return false;
	search->offers[search->n_offers - 1] = offer;
	return true;
}

static void take_answer(struct search *search, const struct trunk *trunk,
			const struct mesh_answer *answer)
{
	struct ask *ask = ask_find(search, trunk->foreign.serial);
	const char *cell = search->filter->cell;
	uint64_t grace_ns = clock_ns(CLOCK_MONOTONIC) + GRACE_NS;

	if (!ask || ask->is_answered)
		return;
	ask->is_answered = true;
	ask->has_failed = answer->failed;
	for (size_t i = 0; i < answer->n_offers; i++)
		if (!*cell || strcmp(answer->offers[i].cell, cell) == 0)
			ask->has_failed |= !offer_add(search, trunk, answer->offers[i]);
	if (search->filter->to_connect && search->n_offers && grace_ns < search->end_ns)
		search->end_ns = grace_ns;
	cell_event_set(&search->waiter.event);
}

void search_take_answer(struct trunk *trunk, const struct mesh_answer *answer)
{
	struct search *search;

	list_walk(search, &trunk->gateway->federation->searches, struct search, link)
		if (search->id == answer->id && search->filter)
			take_answer(search, trunk, answer);
}

/* ---- a step ---------------------------------------------------------------- */

static struct ask *ask_send(struct search *search, struct trunk *trunk)
{
	struct ask *ask = cell_arena_calloc(search->arena, 1, sizeof *ask);
	const struct mesh_query query = { .id = search->id, .filter = search->filter };

	if (!ask)
		return NULL;
	*ask = (struct ask){ .next = search->asks, .serial = trunk->foreign.serial };
	search->asks = ask;
	trunk->used_ns = search->now_ns;
	if (!foreign_link_send(trunk, &(struct mesh_envelope){ .query = &query }))
		ask->is_answered = ask->has_failed = true;
	return ask;
}

static void step_linked(struct search *search, struct trunk *trunk)
{
	struct ask *ask = ask_find(search, trunk->foreign.serial);

	if (!ask)
		ask = ask_send(search, trunk);
	if (!ask || ask->has_failed)
		(void)cell_fail(&search->why, CELL_UNAVAILABLE, "%s cannot answer now",
				trunk->foreign.node->place);
	else if (ask->is_answered)
		search->is_reached = true;
	else
		search->is_pending = search->is_asking = true;
}

static void step_node(struct search *search, struct partner_node *node)
{
	struct trunk *trunk = partner_node_trunk(node);

	if (trunk && search->filter) {
		step_linked(search, trunk);
	} else if (trunk) {
		search->is_reached = true;
	} else if (node->failed_ns + (node->is_silent ? RECENT_NS : 0) >= search->began_ns) {
		/* A refusal says more than a node that is down. */
		if (search->why.code != CELL_PERMISSION_DENIED)
			search->why = node->why;
	} else {
		if (!node->dial && !node->trunk && may_try(search, node->dialled_ns))
			partner_dial(node);
		/* A node that was silent delays only a search that has no other hope. */
		search->is_pending |=
			!node->is_silent || (is_named(search) && !search->n_offers);
	}
}

/* Returns whether a lookup has ended since the search began. Starts one if not. */
static bool has_looked(struct search *search, struct partner *partner)
{
	if (partner->looked_ns < search->began_ns && may_try(search, partner->looked_ns))
		partner_look_up(partner);
	return partner->looked_ns >= search->began_ns;
}

static bool has_result(const struct search *search)
{
	return search->filter ? search->n_offers > 0 : search->is_reached;
}

/* The mesh may have a new node, or a node another address. */
static bool doubts_listing(const struct search *search, const struct partner *partner)
{
	return is_named(search) && !has_result(search) && !search->is_asking &&
	       search->why.code != CELL_PERMISSION_DENIED &&
	       partner->looked_ns + RECENT_NS < search->began_ns;
}

static void step_partner(struct search *search, struct partner *partner)
{
	if (!has_listing(partner)) {
		if (!has_looked(search, partner))
			search->is_pending = true;
		else
			search->why = partner->why;
		return;
	}
	if (search->now_ns > partner->looked_ns + PARTNER_FRESH_NS)
		partner_look_up(partner);
	for (size_t i = 0; i < LISTING_NODES_MAX; i++)
		if (has_id(&partner->nodes[i], search->place.id))
			step_node(search, &partner->nodes[i]);
	if (doubts_listing(search, partner) && !has_looked(search, partner))
		search->is_pending = true;
}

/* 0, or why this node cannot search at all. */
static int step(struct search *search, struct cell_call *call)
{
	const struct federation *federation = search->federation;
	const struct policy *policy = &federation->policy;
	struct cell_error why;

	search->now_ns = clock_ns(CLOCK_MONOTONIC);
	search->due_ns = search->end_ns;
	search->is_pending = search->is_asking = search->is_reached = false;
	search->why.code = 0;
	if (federation->is_stopping)
		return cell_refuse(call, CELL_UNAVAILABLE, "the gateway ends");
	if (is_named(search) && !partner_named(federation, search->place.mesh))
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"no mesh is accepted as '%s'; `cell mesh accept KEY as %s` "
			"accepts one",
			search->place.mesh, search->place.mesh);
	if (policy->n_accepted && certificate_check_time(policy->certificate.expires_ms,
							 clock_ms(CLOCK_REALTIME), &why) < 0)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"this node's certificate: %s; the holder of the mesh's key "
			"renews it (`cell mesh` names that node)",
			why.text);
	for (size_t i = 0; i < POLICY_ACCEPTED_MAX && federation->partners[i]; i++) {
		struct partner *partner = federation->partners[i];

		if (partner->is_used && (!is_named(search) ||
					 strcmp(partner->mesh.name, search->place.mesh) == 0))
			step_partner(search, partner);
	}
	return 0;
}

/* ---- from start to end ----------------------------------------------------- */

/* Why a search in one mesh has no result; 0 if its nodes have just nothing to offer. */
static int explain(const struct search *search, struct cell_call *call)
{
	const struct foreign_place *place = &search->place;

	if (search->is_pending)
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED,
				   "mesh %s has not answered in time", place->mesh);
	if (search->why.code)
		return cell_refuse(call, search->why.code, "%s", search->why.text);
	if (search->is_reached)
		return 0;
	if (place->id[0])
		return cell_refuse(call, CELL_NOT_FOUND, "mesh %s lists no node %s",
				   place->mesh, place->id);
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"mesh %s lists no node for this network; `cell mesh` there says why",
		place->mesh);
}

static int run(struct search *search, struct cell_call *call, uint64_t wait_ms)
{
	struct federation *federation = search->federation;
	int r;

	search->arena = cell_arena(call);
	search->id = ++federation->last_serial;
	search->began_ns = clock_ns(CLOCK_MONOTONIC);
	search->end_ns = search->began_ns + wait_ms * MS;
	list_append(&federation->searches, &search->link);
	list_append(&federation->waiters, &search->waiter.link);
	while ((r = step(search, call)) == 0 && search->is_pending &&
	       search->now_ns < search->end_ns) {
		r = cell_event_wait(
			cell_within_ms(call, (search->due_ns - search->now_ns) / MS + 1),
			&search->waiter.event);
		if (r < 0 && (r != CELL_DEADLINE_EXCEEDED || cell_call_is_cancelled(call)))
			break;
	}
	list_unlink(&search->link);
	list_unlink(&search->waiter.link);
	return r == 0 && is_named(search) && !has_result(search) ? explain(search, call) : r;
}

static int best_first(const void *a, const void *b)
{
	const struct mesh_offer *x = a, *y = b;
	int order;

	if (x->ready != y->ready)
		return x->ready ? -1 : 1;
	if (x->rtt_us != y->rtt_us)
		return x->rtt_us < y->rtt_us ? -1 : 1;
	order = strcmp(x->node, y->node);
	return order ? order : (x->instance > y->instance) - (x->instance < y->instance);
}

static int no_place(struct cell_call *call, const char *place)
{
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "'%.60s' is not mesh:NAME (" FOREIGN_NAME_RULE ")", place);
}

int search_offers(struct cell_call *call, struct federation *federation,
		  const struct mesh_find_request *in, struct mesh_offers *out)
{
	struct search search = { .federation = federation, .filter = in->filter };
	int r = envelope_check_filter(in->filter, cell_error_slot(call));

	if (r < 0)
		return r;
	if (in->place[0] && !foreign_parse(&search.place, in->place))
		return no_place(call, in->place);
	r = run(&search, call, in->wait_ms ? in->wait_ms : WAIT_MS);
	if (r < 0)
		return r;
	if (search.n_offers > 1)
		qsort(search.offers, search.n_offers, sizeof *search.offers, best_first);
	*out = (struct mesh_offers){ .n_offers = search.n_offers, .offers = search.offers };
	return 0;
}

struct trunk *search_linked(const struct federation *federation, const char *text)
{
	struct foreign_place place;
	const struct partner *partner =
		foreign_parse(&place, text) ? partner_named(federation, place.mesh) : NULL;

	for (size_t i = 0; partner && i < LISTING_NODES_MAX; i++)
		if (has_id(&partner->nodes[i], place.id) &&
		    partner_node_trunk(&partner->nodes[i]))
			return partner->nodes[i].trunk;
	return NULL;
}

int search_link(struct cell_call *call, struct federation *federation, const char *place,
		struct trunk **ret_trunk)
{
	struct search search = { .federation = federation };
	int r;

	if (!foreign_parse(&search.place, place))
		return no_place(call, place);
	r = run(&search, call, LINK_WAIT_MS);
	if (r < 0)
		return r;
	*ret_trunk = search_linked(federation, place);
	return 0;
}
