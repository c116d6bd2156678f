/*
 * Nodes that lie. They answer pings and keep their tables as honest ones do. They claim to
 * store everything, and store nothing.
 *
 *	MISLEADS      names only other nodes of its kind
 *	REPLAYS       shows an old version, as if it were hot and cached
 *	FORGES        shows that version with a higher sequence number
 *	NAMES_ITSELF  names ids next to the target, all at its own address
 *	NAMES_GHOSTS  names such ids at addresses where nobody is
 *	DENIES        says that every record is stale, without proof
 */
#include "net.h"

static void contacts_make_up(struct net_node *node, const struct kad_id *target,
			     struct kad_packet *reply)
{
	for (unsigned i = 0; i < KAD_K; i++) {
		uint8_t ip[4] = { 99, 0, 0, 2 };

		draw_bytes(ip + 1, 2);
		reply->contacts[reply->n_contacts++] = (struct kad_contact){
			.id = kad_id_at(target, 1 + draw(1 << 20)),
			.at = node->role == NAMES_ITSELF ? node->at : endpoint_v4(ip, 7511),
		};
	}
}

static void contacts_name(struct net_node *node, const struct kad_id *target,
			  struct kad_packet *reply)
{
	struct net_node *friends[KAD_K];

	if (node->role == NAMES_ITSELF || node->role == NAMES_GHOSTS) {
		contacts_make_up(node, target, reply);
	} else if (node->role == MISLEADS) {
		reply->n_contacts = net_closest_misleaders(node->net, target, friends);
		for (unsigned i = 0; i < reply->n_contacts; i++)
			reply->contacts[i] =
				(struct kad_contact){ friends[i]->kad.routing.self,
						      friends[i]->at, 0 };
	} else {
		reply->n_contacts =
			kad_node_closest(&node->kad, target, reply->contacts, KAD_K);
	}
}

void liar_answer(struct net_node *node, const struct endpoint *from,
		 const struct kad_packet *request)
{
	uint8_t session[KAD_SESSION_SIZE], bytes[KAD_PACKET_MAX], forged[KAD_RECORD_MAX];
	const struct kad_record *old = node->net->old;
	struct kad_packet reply;

	kad_packet_init(&reply, KAD_REPLY, 0);
	reply.nonce = request->nonce;
	reply.sender = node->kad.config.key;
	reply.verdict = node->role == DENIES ? KAD_STALE : KAD_STORED;
	if (request->type == KAD_FIND)
		contacts_name(node, &request->target, &reply);
	if (old && (node->role == REPLAYS || node->role == FORGES)) {
		struct kad_record fields = *old;

		fields.sequence += node->role == FORGES ? 1000 : 0;
		reply.records[reply.n_records++] = kad_record_make(forged, &fields, NULL);
		reply.flags = KAD_HOT | KAD_CACHED;
	}
	(void)node->io.agree(&node->io, request->sender, session);
	kad_packet_bind(session, request->bytes, request->len);
	net_send(node->net, &node->at, from, bytes,
		 kad_packet_encode(bytes, &reply, session));
}
