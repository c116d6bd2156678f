#include "publish.h"

#include "state.h"
#include "scope.h"

#include <cell/internal/clock.h>

/* The cell dht tells nobody when it joins a DHT, so it is asked: often while it is alone. */
#define ASK_ALONE_MS 1000
#define ASK_MS       15000
/* The DHT republishes by itself. This is for one that has lost the listing. */
#define STORE_AGAIN_MS (UINT64_C(10) * 60 * 1000)
#define PUT_MS         20000

/* A listing that is being made. */
struct draft {
	struct listing *listing;
	const struct policy *policy;
	enum dht_scope network;
	enum dht_scope narrowest; /* of its addresses */
};

static void add_member(struct draft *draft, const struct roster_member *member)
{
	struct roster_addresses addresses;
	enum dht_scope scope =
		scope_filter(&addresses, &member->card.addresses, draft->network);

	if (addresses.n && policy_publishes(draft->policy, member->key) &&
	    listing_add(draft->listing, member->key, &addresses) && scope > draft->narrowest)
		draft->narrowest = scope;
}

/* This node first, then as many members as fit. Returns the listing's scope. */
static enum dht_scope list_members(struct listing *listing,
				   const struct federation *federation,
				   enum dht_scope network)
{
	const struct roster *roster = federation->gateway->roster;
	struct draft draft = { listing, &federation->policy, network, DHT_SCOPE_PUBLIC };

	add_member(&draft, roster_self(roster));
	for (size_t i = 0; i < roster_count(roster); i++)
		if (roster_trusts(roster, roster_at(roster, i)->key))
			add_member(&draft, roster_at(roster, i));
	return draft.narrowest;
}

/* The wall clock may have been set back since the last version was signed. */
static void pass_sequence(struct publisher *publisher, struct cell_call *call,
			  const struct dht_key *key)
{
	struct dht_value value;

	if (dht_get(call, &(struct dht_get_request){ .key = key, .fresh = true }, &value) ==
		    0 &&
	    value.sequence > publisher->listing.sequence)
		publisher->listing.sequence = value.sequence;
}

static int put(struct publisher *publisher, struct cell_call *call, struct listing *listing,
	       enum dht_scope scope)
{
	uint8_t bytes[LISTING_SIZE_MAX], signature[64];
	const struct dht_key key = { .name = LISTING_NAME,
				     .n_owner = IDENTITY_KEY_SIZE,
				     .owner = publisher->secret.key };
	struct dht_signed by_owner = { .n_signature = sizeof signature,
				       .signature = signature };
	struct dht_put_request request = {
		.key = &key, .value = bytes, .scope = scope, .signed_by_owner = &by_owner
	};
	struct dht_stored stored;
	int r;

	listing->sequence = clock_ms(CLOCK_REALTIME);
	if (listing->sequence <= publisher->listing.sequence)
		listing->sequence = publisher->listing.sequence + 1;
	publisher->listing.sequence = by_owner.sequence = listing->sequence;
	by_owner.expires_ms = listing->expires_ms;
	request.n_value = listing_encode(listing, &publisher->secret, bytes);
	listing_sign_for_dht(signature, listing, &publisher->secret, (uint8_t)scope, bytes,
			     request.n_value);
	r = dht_put(cell_within_ms(call, PUT_MS), &request, &stored);
	if (r == CELL_ABORTED)
		pass_sequence(publisher, call, &key);
	if (r < 0)
		return r;
	publisher->listing = *listing;
	publisher->copies = stored.copies;
	publisher->stored_ms = clock_ms(CLOCK_MONOTONIC);
	return 0;
}

static bool is_current(const struct publisher *publisher, const struct listing *listing,
		       const struct dht_dht_stats *stats)
{
	return !publisher->problem.code &&
	       listing->expires_ms == publisher->listing.expires_ms &&
	       listing_nodes_are_equal(listing, &publisher->listing) &&
	       publisher->scope == (unsigned)stats->scope &&
	       publisher->had_peers == (stats->peers > 0) &&
	       clock_ms(CLOCK_MONOTONIC) - publisher->stored_ms < STORE_AGAIN_MS;
}

static bool holds_published_key(const struct federation *federation)
{
	return federation->policy.role == POLICY_HOLDER && !federation->is_stopping &&
	       memcmp(federation->policy.secret.key, federation->publisher.secret.key,
		      IDENTITY_KEY_SIZE) == 0;
}

static int publish(struct federation *federation, struct cell_call *call)
{
	struct publisher *publisher = &federation->publisher;
	struct listing listing = { 0 };
	struct dht_dht_stats stats;
	enum dht_scope scope;
	int r = dht_stats(call, &stats);

	if (r < 0 || !holds_published_key(federation))
		return r;
	listing.expires_ms = federation->policy.certificate.expires_ms;
	/* A scope of a later release counts as the widest. */
	scope = list_members(&listing, federation,
			     stats.scope <= DHT_SCOPE_LOOPBACK ? stats.scope
							       : DHT_SCOPE_PUBLIC);
	if (is_current(publisher, &listing, &stats))
		return 0;
	publisher->scope = (unsigned)stats.scope;
	publisher->had_peers = stats.peers > 0;
	return put(publisher, call, &listing, scope);
}

/* Until the key is deleted, or the gateway ends. */
static void keep_published(struct federation *federation, struct cell_call *call)
{
	struct publisher *publisher = &federation->publisher;
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	while (holds_published_key(federation) && !cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		int r = publish(federation, call);

		if (r < 0 && r != publisher->problem.code && !cell_call_is_cancelled(call))
			cell_log(CELL_LOG_WARN, "federation", "not_published",
				 "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
		publisher->problem.code = 0;
		if (r < 0)
			(void)cell_fail(&publisher->problem, r, "the cell dht: %s",
					cell_error(call)->text);
		(void)cell_event_wait(cell_within_ms(call, r == 0 && publisher->had_peers
								   ? ASK_MS
								   : ASK_ALONE_MS),
				      &publisher->event);
		cell_rewind(call, mark);
	}
}

/* An empty listing replaces the last one. If that fails, the last one expires in time. */
static void withdraw(struct publisher *publisher, struct cell_call *call)
{
	struct listing empty = { .expires_ms = publisher->listing.expires_ms };

	if (empty.expires_ms)
		(void)put(publisher, call, &empty, DHT_SCOPE_PUBLIC);
}

static void publish_task(struct cell_call *call, void *userdata)
{
	struct federation *federation = userdata;
	struct publisher *publisher = &federation->publisher;

	cell_idle_begin(call);
	while (federation->policy.role == POLICY_HOLDER && !federation->is_stopping &&
	       !cell_call_is_cancelled(call)) {
		publisher->secret = federation->policy.secret;
		keep_published(federation, call);
		if (!federation->is_stopping)
			withdraw(publisher, call);
		identity_wipe(&publisher->secret);
		*publisher = (struct publisher){ .is_running = true };
	}
	publisher->is_running = false;
	cell_idle_end(call);
}

void publisher_wake(struct federation *federation)
{
	struct publisher *publisher = &federation->publisher;

	if (publisher->is_running)
		cell_event_set(&publisher->event);
	else if (federation->policy.role == POLICY_HOLDER)
		publisher->is_running = cell_spawn_task(federation->gateway->call,
							publish_task, federation) == 0;
}
