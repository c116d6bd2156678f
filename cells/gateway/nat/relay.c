#include "relay.h"

#include <assert.h>
#include <cell/internal/bucket.h>
#include <stdlib.h>

/* A small packet costs the relay as much work as one of this size. */
#define CHARGE_MIN 256

static_assert(RELAY_RESUME_BYTES * NAT_S / NAT_RELAY_RATE_MIN < RELAY_BURST_NS);

void relay_deinit(struct relay *relay)
{
	free(relay->circuits);
	relay->circuits = NULL;
	relay->n_circuits = 0;
}

static bool is_member(const struct relay *relay, const struct relay_end *end)
{
	return relay->members.has(relay->members.userdata, end->key);
}

/* One member is enough: the other end may be its guest, or a node of another mesh. */
static bool is_allowed(const struct relay *relay, const struct relay_end *caller,
		       const struct relay_end *node)
{
	if (relay->options->relay == NAT_MEMBERS)
		return is_member(relay, node) || is_member(relay, caller);
	return relay->options->relay == NAT_ANYONE;
}

static bool is_open(const struct relay *relay, const struct circuit *circuit, uint64_t now_ns)
{
	return now_ns - circuit->used_ns < RELAY_IDLE_NS &&
	       is_allowed(relay, &circuit->caller, &circuit->node);
}

size_t relay_sweep(struct relay *relay, uint64_t now_ns)
{
	size_t n = 0;

	for (size_t i = 0; i < relay->n_circuits && n < relay->options->relay_circuits; i++)
		if (is_open(relay, &relay->circuits[i], now_ns))
			relay->circuits[n++] = relay->circuits[i];
	relay->n_circuits = n;
	return n;
}

static struct circuit *circuit_find(const struct relay *relay, uint64_t id)
{
	for (size_t i = 0; i < relay->n_circuits; i++)
		if (relay->circuits[i].id == id)
			return &relay->circuits[i];
	return NULL;
}

static bool has_room(const struct relay *relay, const struct relay_end *caller)
{
	const struct endpoint site = endpoint_site(&caller->pair.remote);
	size_t n_strangers = 0, n_of_site = 0;

	if (relay->n_circuits >= relay->options->relay_circuits)
		return false;
	if (is_member(relay, caller))
		return true;
	for (size_t i = 0; i < relay->n_circuits; i++) {
		const struct relay_end *other = &relay->circuits[i].caller;
		const struct endpoint other_site = endpoint_site(&other->pair.remote);

		if (is_member(relay, other))
			continue;
		n_strangers++;
		n_of_site += endpoint_is_equal(&site, &other_site);
	}
	return 2 * n_strangers < relay->options->relay_circuits && n_of_site < RELAY_SITE_MAX;
}

enum datagram_refusal relay_open(struct relay *relay, uint64_t id,
				 const struct relay_end *caller, const struct relay_end *node,
				 uint64_t now_ns)
{
	const struct circuit *known;

	if (!is_allowed(relay, caller, node))
		return REFUSAL_NO_RELAY;
	(void)relay_sweep(relay, now_ns);
	known = circuit_find(relay, id);
	if (known)
		return endpoint_is_equal(&known->caller.pair.remote, &caller->pair.remote)
			       ? REFUSAL_NONE
			       : REFUSAL_NO_RELAY;
	if (!relay->circuits)
		relay->circuits = calloc(NAT_RELAY_CIRCUITS_MAX, sizeof *relay->circuits);
	if (!relay->circuits || !has_room(relay, caller))
		return REFUSAL_FULL;
	relay->circuits[relay->n_circuits++] = (struct circuit){
		.id = id, .caller = *caller, .node = *node, .used_ns = now_ns
	};
	return REFUSAL_NONE;
}

static bool policer_admits(struct policer *policer, uint64_t rate, size_t len,
			   uint64_t now_ns)
{
	uint64_t cost_ns = (len > CHARGE_MIN ? len : CHARGE_MIN) * NAT_S / rate;
	uint64_t reserve_ns = policer->is_dropping ? RELAY_RESUME_BYTES * NAT_S / rate : 0;

	policer->is_dropping = !bucket_take(&policer->bucket_ns, cost_ns,
					    RELAY_BURST_NS - reserve_ns, now_ns);
	return !policer->is_dropping;
}

bool relay_take(struct relay *relay, const struct endpoint *from,
		const struct datagram *datagram, uint64_t now_ns)
{
	struct circuit *circuit = circuit_find(relay, datagram->id);
	const struct relay_end *to;

	if (!circuit || !is_open(relay, circuit, now_ns))
		return false;
	if (endpoint_is_equal(from, &circuit->caller.pair.remote))
		to = &circuit->node;
	else if (endpoint_is_equal(from, &circuit->node.pair.remote))
		to = &circuit->caller;
	else
		return false;
	/* Only the node keeps it open: a caller cannot go on sending to a silent address. */
	if (to == &circuit->caller)
		circuit->used_ns = now_ns;
	if (!policer_admits(&circuit->policers[to == &circuit->caller],
			    relay->options->relay_rate, datagram->len, now_ns)) {
		relay->dropped_bytes += datagram->len;
		return true;
	}
	relay->forwarded_bytes += datagram->len;
	relay->sender.fn(relay->sender.userdata, &to->pair, datagram->bytes, datagram->len);
	return true;
}
