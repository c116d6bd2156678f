#include "node.h"

#include "lookup.h"
#include "search.h"
#include "serve.h"

#include <sodium.h>

struct kad_config kad_config_default(void)
{
	return (struct kad_config){
		.families = KAD_FAMILIES,
		.refresh_us = 15 * 60 * KAD_SECOND_US,
		.republish_us = 30 * 60 * KAD_SECOND_US,
		.rate = 2000,
		.quota_bytes = 1 << 20,
		.paths = KAD_ALPHA,
		.prefers_near = true,
		.tells_time = true,
		.limiter_buckets = 8192,
	};
}

int kad_node_init(struct kad_node *node, const struct kad_config *config, struct kad_io *io,
		  struct kad_map *map)
{
	struct kad_id self = kad_id_of_node(config->key);
	int r;

	*node = (struct kad_node){ .config = *config, .io = io, .map = map };
	kad_routing_init(&node->routing, &self);
	kad_requests_init(&node->requests);
	list_init(&node->ready);
	kad_refresh_init(node);
	kad_sweep_init(node);
	r = kad_limiter_init(&node->rates, config->limiter_buckets);
	return r < 0 ? r : kad_limiter_init(&node->quotas, config->limiter_buckets);
}

void kad_node_deinit(struct kad_node *node)
{
	kad_node_leave(node);
	kad_requests_deinit(&node->requests);
	kad_limiter_deinit(&node->rates);
	kad_limiter_deinit(&node->quotas);
}

void kad_node_leave(struct kad_node *node)
{
	kad_cache_clear(&node->cache);
	kad_sweep_stop(node);
	kad_refresh_stop(node);
	kad_routing_deinit(&node->routing);
}

void kad_node_receive(struct kad_node *node, const struct endpoint *from,
		      const uint8_t *bytes, size_t len)
{
	struct kad_packet packet;

	node->counters.bytes_in += len;
	if (!endpoint_is_usable(from) || !kad_packet_decode(&packet, bytes, len))
		node->counters.rejected++;
	else if (packet.type == KAD_REPLY)
		kad_request_answer(node, &packet);
	else if (!node->config.is_client)
		kad_serve(node, from, &packet);
}

uint64_t kad_node_run(struct kad_node *node)
{
	uint64_t skew_us;

	if (node->now_us >= node->requests.due_us)
		kad_requests_expire(node);
	do {
		kad_searches_run(node);
		kad_refresh_run(node);
		kad_sweep_run(node);
	} while (!list_is_empty(&node->ready));
	skew_us = kad_skew_run(node);
	return kad_sooner(kad_sooner(node->requests.due_us, skew_us),
			  kad_sooner(kad_sweep_due_us(&node->sweep),
				     kad_refresh_due_us(&node->refresh)));
}

void kad_node_send(struct kad_node *node, const struct endpoint *to, const uint8_t *bytes,
		   size_t len)
{
	node->counters.bytes_out += len;
	node->io->send(node->io, to, bytes, len);
}

uint64_t kad_node_hash(const struct kad_node *node, const void *bytes, size_t len)
{
	uint8_t hash[crypto_shorthash_BYTES];

	(void)crypto_shorthash(hash, bytes, len, node->config.seed);
	return cell_load_u64(hash);
}

uint64_t kad_node_random(struct kad_node *node)
{
	node->draws++;
	return kad_node_hash(node, &node->draws, sizeof node->draws);
}

void kad_node_heard(struct kad_node *node, const struct kad_contact *contact, bool may_add)
{
	uint64_t distance = kad_distance(&contact->id, &node->routing.self);
	enum kad_change change;

	/*
	 * The nodes of one lookup lie close together. In a far bucket they would take the
	 * places of nodes that are spread over it, and each later lookup would need more
	 * hops.
	 */
	may_add = may_add || distance / 2 <= kad_routing_radius(&node->routing);
	change = kad_routing_heard(&node->routing, contact, may_add, node->now_us);
	kad_refresh_heard(node);
	if (change == KAD_UNCHANGED)
		return;
	kad_refresh_gained(node, change);
	if (node->refresh.has_joined)
		kad_sweep_welcome(node, contact);
}

void kad_node_missed(struct kad_node *node, const struct kad_contact *contact)
{
	node->counters.timeouts++;
	if (kad_routing_missed(&node->routing, contact))
		kad_refresh_lost(node);
}

unsigned kad_node_closest(const struct kad_node *node, const struct kad_id *target,
			  struct kad_contact *out, unsigned max)
{
	const struct kad_filter filter = { node->config.families, ENDPOINT_LOOPBACK, NULL };

	return kad_routing_closest(&node->routing, target, &filter, out, max);
}
