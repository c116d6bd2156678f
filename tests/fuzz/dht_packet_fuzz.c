/*
 * A datagram for a node that has peers, a value, and a put under way. An input that is a
 * reply gets the nonce, the sender and the tag of a real one, so that the lookup reads it.
 */
#include "dht/provider.h"
#include "tests/dht/net.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint8_t input[KAD_PACKET_MAX];
static size_t input_len;

/* The input answers each request before the node itself does. */
static void on_packet(struct net_node *to, const struct endpoint *from, const uint8_t *bytes,
		      size_t len)
{
	uint8_t session[KAD_SESSION_SIZE], out[KAD_PACKET_MAX];
	struct kad_packet request, reply;

	if (to->number != 1 || !kad_packet_decode(&request, bytes, len) ||
	    request.type == KAD_REPLY || !kad_packet_decode(&reply, input, input_len) ||
	    reply.type != KAD_REPLY)
		return;
	reply.nonce = request.nonce;
	reply.sender = to->kad.config.key;
	(void)to->io.agree(&to->io, request.sender, session);
	kad_packet_bind(session, bytes, len);
	kad_node_receive(&to->net->all[from->ip[14]]->kad, &to->at, out,
			 kad_packet_encode(out, &reply, session));
}

static void records_read(const uint8_t *data, size_t size)
{
	struct provider provider;
	struct kad_packet packet;

	if (!kad_packet_decode(&packet, data, size))
		return;
	for (unsigned i = 0; i < packet.n_records; i++)
		if (provider_decode(&provider, &packet.records[i]))
			cell_assert(provider_scope(&provider) <= packet.records[i].scope);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct latency *latency = latency_line(2, 1);
	struct net *net = net_new(1, latency);
	struct kad_put_options options;
	static struct net_value value;
	struct net_node *node;
	uint64_t sent_before;
	struct net_put put;

	if (!value.owner[0])
		net_value_init(&value, 0);
	node = net_add(net, NULL);
	for (unsigned i = 0; i < 3; i++)
		(void)net_add(net, NULL);
	net_run(net, KAD_SECOND_US);
	records_read(data, size);

	sent_before = node->kad.counters.bytes_out;
	kad_node_receive(&node->kad, &net->all[2]->at, data, size);
	cell_assert(node->kad.counters.bytes_out - sent_before <= 3 * size);

	input_len = size < sizeof input ? size : sizeof input;
	memcpy(input, data, input_len);
	net->on_packet = on_packet;
	options = net_value_next(&value, HOUR_MS);
	net_put(&put, node, &options);
	net_finish(net);
	cell_assert(put.result != KAD_PUT_DONE || put.copies >= 3);
	net_free(net);
	latency_free(latency);
	return 0;
}
