/* The methods of proto/dht.proto that are about this node, and the table of all. */
#include "rpc.h"

#include "membership.h"
#include "store.h"
#include "udp.h"
#include "warning.h"

#include <cell/internal/address.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>

static const char *address_copy(struct cell_call *call, const struct endpoint *at)
{
	char text[ADDRESS_TEXT_SIZE];

	return cell_arena_strdup(cell_arena(call), endpoint_print(text, at));
}

static uint64_t nodes_estimate(struct kad_routing *routing)
{
	uint64_t radius = kad_routing_radius(routing), known = routing->n_good + 1;
	uint64_t estimate = (uint64_t)((KAD_K - 1) * 0x1p64 / (double)radius);

	return radius == UINT64_MAX || estimate < known ? known : estimate;
}

static int stats(struct cell_call *call, void *self, struct dht_dht_stats *out)
{
	struct dht *dht = self;
	struct kad_node *kad = &dht->kad;
	const struct kad_counters *counters = &kad->counters;

	*out = (struct dht_dht_stats){
		.n_id = KAD_ID_SIZE,
		.id = kad->routing.self.bytes,
		.n_key = KAD_KEY_SIZE,
		.key = kad->config.key,
		.address = dht->udp ? address_copy(call, udp_address(dht->udp)) : "",
		.scope = (enum dht_scope)dht_scope(dht),
		.peers = kad->routing.n_good,
		.lost_peers = kad->routing.n_lost,
		.nodes = nodes_estimate(&kad->routing),
		.lookups = counters->lookups,
		.requests_sent = counters->requests_sent,
		.requests_served = counters->requests_served,
		.timeouts = counters->timeouts,
		.limited = counters->limited,
		.rejected = counters->rejected,
		.cache_hits = counters->cache_hits,
		.bytes_in = counters->bytes_in,
		.bytes_out = counters->bytes_out,
	};
	if (!out->address)
		return no_memory(cell_error_slot(call), "the address");
	return store_count(dht->store, &out->values, &out->store_bytes,
			   cell_error_slot(call));
}

static int bootstrap(struct cell_call *call, void *self,
		     const struct dht_bootstrap_request *in, struct dht_dht_stats *out)
{
	struct conf_seeds addresses = { 0 };
	struct endpoint listen;
	int err = owner_check(call);

	if (!err && in->n_addresses > CONF_BOOTSTRAP_MAX)
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu addresses, limit %d",
				  in->n_addresses, CONF_BOOTSTRAP_MAX);
	for (size_t i = 0; !err && i < in->n_addresses; i++)
		err = conf_seeds_add(&addresses, in->addresses[i], cell_error_slot(call));
	if (!err && *in->listen)
		err = endpoint_parse(&listen, in->listen, cell_error_slot(call));
	err = err ? err
		  : membership_join(self, call, *in->listen ? &listen : NULL, &addresses);
	return err ? err : stats(call, self, out);
}

static int leave(struct cell_call *call, void *self, struct dht_dht_stats *out)
{
	int err = owner_check(call);

	err = err ? err : membership_leave(self, call);
	return err ? err : stats(call, self, out);
}

static int peer_copy(struct cell_call *call, const struct kad_contact *contact,
		     struct dht_peer *out)
{
	*out = (struct dht_peer){ .n_id = KAD_ID_SIZE,
				  .id = rpc_copy(call, contact->id.bytes, KAD_ID_SIZE),
				  .address = address_copy(call, &contact->at),
				  .rtt_us = contact->rtt_us };
	return out->id && out->address ? 0 : no_memory(cell_error_slot(call), "a peer");
}

static int ping(struct cell_call *call, void *self, const struct dht_ping_request *in,
		struct dht_peer *out)
{
	struct kad_contact contact = { 0 };
	struct dht *dht = self;
	int err = owner_check(call);

	err = err ? err
		  : endpoint_parse_peer(&contact.at, in->address, cell_error_slot(call));
	if (!err && !dht->udp)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node has joined no DHT (run: cell dht bootstrap)");
	err = err ? err : dht_ping_all(dht, call, &contact, 1);
	if (!err && !kad_id_prefix(&contact.id))
		return cell_refuse(call, CELL_UNAVAILABLE, "no DHT node answers at %s",
				   in->address);
	return err ? err : peer_copy(call, &contact, out);
}

static int peers(struct cell_call *call, void *self, struct dht_peer_list *out)
{
	const struct kad_node *kad = dht_enter(self);
	const struct kad_routing *routing = &kad->routing;
	struct dht_peer *list =
		cell_arena_calloc(cell_arena(call), routing->n_good + routing->n_lost + 1,
				  sizeof *list);
	int err = list ? 0 : no_memory(cell_error_slot(call), "the peers");

	out->peers = list;
	for (struct kad_peer *peer = NULL;
	     !err && (peer = kad_routing_each(routing, peer));) {
		struct dht_peer *item = &list[out->n_peers++];

		err = peer_copy(call,
				&(struct kad_contact){ peer->id, peer->at,
						       peer->rtt.mean_us },
				item);
		item->silent_ms = (kad->now_us - peer->heard_us) / 1000;
		item->lost = peer->is_lost;
	}
	return err;
}

const struct dht_handlers dht_handlers = {
	.put = rpc_put,
	.get = rpc_get,
	.delete_ = rpc_delete,
	.watch = rpc_watch,
	.announce = rpc_announce,
	.find = rpc_find,
	.bootstrap = bootstrap,
	.leave = leave,
	.ping = ping,
	.peers = peers,
	.stats = stats,
};

static int warnings(struct cell_call *call, void *self, struct dht_warning_list *out)
{
	struct cell_arena *arena = cell_arena(call);
	const char **names = cell_arena_calloc(arena, NAMES_MAX, sizeof *names), *failure;
	struct dht *dht = self;
	char text[WARNING_SIZE];
	bool is_whole;

	out->clock = cell_arena_strdup(arena, warning_of_clock(text, &dht->kad));
	out->names = names;
	is_whole = out->clock && names;
	for (unsigned i = 0; is_whole && (failure = names_failure(&dht->names, i)); i++) {
		names[out->n_names] =
			cell_arena_printf(arena, "%s; the cell keeps trying", failure);
		is_whole = names[out->n_names++] != NULL;
	}
	return is_whole ? 0 : no_memory(cell_error_slot(call), "the warnings");
}

const struct dht_doctor_handlers dht_doctor_handlers = { .warnings = warnings };
