#include "request.h"

#include "node.h"

#include <cell/cell.h>
#include <stdlib.h>

/* A busy machine is silent for longer than its round trips suggest. */
#define GIVE_UP_MIN_US 1000000

struct request {
	struct hash_link link; /* by the nonce, whose lowest bit tells the two sends apart */
	struct list in_all;
	struct list in_asker; /* or in the probes, or in no list */
	struct kad_asker *asker;
	unsigned tag;
	struct kad_contact to;
	bool has_id, is_ping;
	unsigned *counter; /* n_probes, n_greetings or NULL */
	unsigned n_sent;
	uint64_t sent_us[2], due_us;
	size_t len;
	uint8_t bytes[];
};

void kad_requests_init(struct kad_requests *requests)
{
	*requests = (struct kad_requests){ .due_us = KAD_NEVER };
	list_init(&requests->all);
	list_init(&requests->probes);
}

static void request_unlink(struct kad_requests *requests, struct request *request)
{
	hash_remove(&requests->by_nonce, &request->link);
	list_unlink(&request->in_all);
	list_unlink(&request->in_asker);
	if (request->counter)
		--*request->counter;
	if (list_is_empty(&requests->all))
		requests->due_us = KAD_NEVER;
}

void kad_requests_deinit(struct kad_requests *requests)
{
	struct request *request;

	while ((request = list_first(&requests->all, struct request, in_all))) {
		request_unlink(requests, request);
		free(request);
	}
	hash_deinit(&requests->by_nonce);
}

void kad_asker_init(struct kad_asker *asker, typeof(asker->on_outcome) on_outcome)
{
	list_init(&asker->requests);
	asker->on_outcome = on_outcome;
}

void kad_asker_stop(struct kad_asker *asker)
{
	struct request *request;

	while ((request = list_first(&asker->requests, struct request, in_asker))) {
		list_unlink(&request->in_asker);
		request->asker = NULL;
	}
}

static void transmit(struct kad_node *node, struct request *request, uint64_t due_us)
{
	kad_packet_set_nonce(request->bytes, request->link.hash << 1 | request->n_sent);
	request->sent_us[request->n_sent++] = node->now_us;
	request->due_us = due_us;
	if (due_us < node->requests.due_us)
		node->requests.due_us = due_us;
	kad_node_send(node, &request->to.at, request->bytes, request->len);
}

static uint32_t timeout_us(const struct kad_node *node, const struct kad_contact *to)
{
	const struct kad_peer *peer = kad_routing_find(&node->routing, &to->id);
	uint32_t usual_us = kad_rtt_timeout_us(peer ? &peer->rtt : &node->requests.rtt);
	uint32_t guessed_us =
		kad_rtt_timeout_us(&(struct kad_rtt){ to->rtt_us, to->rtt_us / 4 });

	return !peer && to->rtt_us && guessed_us > usual_us ? guessed_us : usual_us;
}

static struct request *request_start(struct kad_node *node, const struct kad_contact *to,
				     struct kad_packet *packet)
{
	uint8_t bytes[KAD_PACKET_MAX];
	struct request *request;
	size_t len;

	packet->sender = node->config.key;
	packet->flags |= node->config.is_client ? KAD_IS_CLIENT : 0;
	len = kad_packet_encode(bytes, packet, NULL);
	request = malloc(sizeof *request + len);
	if (!request)
		return NULL;
	*request = (struct request){ .to = *to,
				     .has_id = kad_id_prefix(&to->id) != 0,
				     .is_ping = packet->type == KAD_PING,
				     .len = len };
	memcpy(request->bytes, bytes, len);
	if (hash_add(&node->requests.by_nonce, &request->link, kad_node_random(node) >> 1) <
	    0) {
		free(request);
		return NULL;
	}
	list_append(&node->requests.all, &request->in_all);
	node->counters.requests_sent++;
	transmit(node, request, node->now_us + timeout_us(node, to));
	return request;
}

bool kad_request_send(struct kad_node *node, struct kad_asker *asker, unsigned tag,
		      const struct kad_contact *to, struct kad_packet *packet)
{
	struct request *request = request_start(node, to, packet);

	if (request && asker) {
		request->asker = asker;
		request->tag = tag;
		list_append(&asker->requests, &request->in_asker);
	}
	return request;
}

static void probe(struct kad_node *node, const struct kad_contact *to, unsigned *counter)
{
	struct request *request;
	struct kad_packet ping;

	list_walk(request, &node->requests.probes, struct request, in_asker)
		if (endpoint_is_equal(&request->to.at, &to->at) &&
		    kad_id_equals(&request->to.id, &to->id))
			return;
	kad_packet_init(&ping, KAD_PING, 0);
	request = request_start(node, to, &ping);
	if (!request)
		return;
	request->counter = counter;
	++*counter;
	list_append(&node->requests.probes, &request->in_asker);
}

void kad_request_probe(struct kad_node *node, const struct kad_id *id,
		       const struct endpoint *at)
{
	struct kad_contact to = { .at = *at };

	if (id)
		to.id = *id;
	probe(node, &to, &node->requests.n_probes);
}

void kad_request_greet(struct kad_node *node, const struct kad_contact *stranger)
{
	if (node->requests.n_greetings < KAD_GREETINGS_MAX)
		probe(node, stranger, &node->requests.n_greetings);
}

/* FROM is NULL if it has failed. */
static void request_end(struct kad_node *node, struct request *request,
			const struct kad_contact *from, const struct kad_packet *reply)
{
	request_unlink(&node->requests, request);
	if (from)
		kad_node_heard(node, from, request->is_ping);
	else if (request->has_id)
		kad_node_missed(node, &request->to);
	if (from)
		kad_skew_heard(node, from, reply);
	if (request->asker)
		request->asker->on_outcome(request->asker, request->tag,
					   from ? KAD_HAS_ANSWERED : KAD_HAS_FAILED, from,
					   reply);
	free(request);
}

static bool is_authentic(struct kad_node *node, struct request *request,
			 const struct kad_packet *reply)
{
	uint8_t session[KAD_SESSION_SIZE];

	if (node->io->agree(node->io, reply->sender, session) == KAD_NO_KEY)
		return false;
	kad_packet_set_nonce(request->bytes, reply->nonce);
	kad_packet_bind(session, request->bytes, request->len);
	return kad_packet_is_authentic(reply->bytes, reply->len, session);
}

/*
 * The nonce ties a reply to its request. Its source may be another address of the same
 * host.
 */
void kad_request_answer(struct kad_node *node, const struct kad_packet *reply)
{
	struct hash_link *link = hash_first(&node->requests.by_nonce, reply->nonce >> 1);
	struct request *request;
	struct kad_contact from;

	if (!link)
		return;
	request = cell_container_of(link, struct request, link);
	from = (struct kad_contact){
		.id = kad_id_of_node(reply->sender),
		.at = request->to.at,
		.rtt_us = (uint32_t)(node->now_us -
				     request->sent_us[reply->nonce & (request->n_sent - 1)]),
	};
	if ((request->has_id && !kad_id_equals(&from.id, &request->to.id)) ||
	    !is_authentic(node, request, reply)) {
		node->counters.rejected++;
		request_end(node, request, NULL, NULL);
		return;
	}
	kad_rtt_add(&node->requests.rtt, from.rtt_us);
	request_end(node, request, &from, reply);
}

static void request_repeat(struct kad_node *node, struct request *request)
{
	uint64_t wait_us = 2 * (request->due_us - request->sent_us[0]);

	transmit(node, request,
		 node->now_us + (wait_us > GIVE_UP_MIN_US ? wait_us : GIVE_UP_MIN_US));
	if (request->asker)
		request->asker->on_outcome(request->asker, request->tag, KAD_IS_SLOW, NULL,
					   NULL);
}

/* Callbacks may append requests, but remove none. */
void kad_requests_expire(struct kad_node *node)
{
	struct kad_requests *requests = &node->requests;
	struct request *request;

	requests->due_us = KAD_NEVER;
	list_walk(request, &requests->all, struct request, in_all) {
		if (request->due_us > node->now_us) {
			if (request->due_us < requests->due_us)
				requests->due_us = request->due_us;
		} else if (request->n_sent == 1) {
			request_repeat(node, request);
		} else {
			request_end(node, request, NULL, NULL);
		}
	}
}
