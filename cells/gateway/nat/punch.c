#include "punch.h"

#include <string.h>

/* The observed address, the local ones, and the source of a punch. */
#define PROBES_A_ROUND (ENDPOINT_LIST_MAX + 2)

static void call_send(const struct punch *punch)
{
	const struct endpoint_pair pair = { .remote = punch->rendezvous };
	struct datagram call = {
		.type = DATAGRAM_CALL,
		.id = punch->id,
		.cookie = punch->cookie,
		.wants_relay = punch->state == PUNCH_ASKING,
	};

	memcpy(call.key, punch->identity->key, sizeof call.key);
	memcpy(call.target, punch->key, sizeof call.target);
	datagram_send(&punch->sender, &pair, &call, punch->identity);
}

void punch_tick(struct punch *punch, uint64_t now_ns)
{
	if (!punch_is_busy(punch) || now_ns < punch->due_ns)
		return;
	if (punch->n_rounds == PUNCH_ROUNDS) {
		punch->state = punch->state == PUNCH_PROBING && punch->observed.port
				       ? PUNCH_NO_HOLE
				       : PUNCH_SILENT;
		return;
	}
	punch->n_rounds++;
	punch->n_probes = PROBES_A_ROUND;
	punch->may_retry = true;
	punch->due_ns = now_ns + PUNCH_ROUND_NS;
	call_send(punch);
}

void punch_relay(struct punch *punch, uint64_t now_ns)
{
	punch->state = PUNCH_ASKING;
	punch->n_rounds = 0;
	punch->due_ns = now_ns;
	punch_tick(punch, now_ns);
}

static void probe_send(struct punch *punch, const struct endpoint *to)
{
	const struct endpoint_pair pair = { .remote = *to };
	const struct datagram probe = { .type = DATAGRAM_PROBE, .id = punch->id };

	if (punch->state != PUNCH_PROBING || punch->n_probes == 0 ||
	    !endpoint_is_acceptable(to, &punch->rendezvous))
		return;
	punch->n_probes--;
	datagram_send(&punch->sender, &pair, &probe, NULL);
}

/* The local addresses first: their way is the shorter one. */
static void candidates_take(struct punch *punch, const struct datagram *candidates)
{
	punch->observed = candidates->observed;
	for (size_t i = 0; i < candidates->locals.n; i++)
		probe_send(punch, &candidates->locals.at[i]);
	probe_send(punch, &candidates->observed);
}

static void ack_take(struct punch *punch, const struct endpoint_pair *pair)
{
	bool is_local =
		punch->observed.port && !endpoint_is_same_ip(&punch->observed, &pair->remote);

	if (punch->state != PUNCH_PROBING && punch->state != PUNCH_NO_HOLE)
		return;
	punch->state = is_local ? PUNCH_LOCAL : PUNCH_OPEN;
	punch->pair = *pair;
}

static void answer_take(struct punch *punch, const struct endpoint_pair *pair,
			const struct datagram *answer)
{
	if (answer->type == DATAGRAM_RETRY && punch->may_retry) {
		punch->may_retry = false;
		punch->cookie = answer->cookie;
		call_send(punch);
	} else if (answer->type == DATAGRAM_REFUSED) {
		punch->state = PUNCH_REFUSED;
		punch->refusal = answer->refusal;
	} else if (answer->type == DATAGRAM_CANDIDATES) {
		candidates_take(punch, answer);
	} else if (answer->type == DATAGRAM_CIRCUIT && punch->state == PUNCH_ASKING) {
		punch->state = PUNCH_RELAYED;
		punch->pair = *pair;
	}
}

bool punch_take(struct punch *punch, const struct endpoint_pair *pair,
		const struct datagram *datagram)
{
	if (datagram->id != punch->id || datagram->type == DATAGRAM_RELAYED)
		return false;
	/* A NAT with random ports shows us another port than it showed the rendezvous. */
	if (datagram->type == DATAGRAM_PUNCH)
		probe_send(punch, &pair->remote);
	else if (datagram->type == DATAGRAM_PROBE_ACK)
		ack_take(punch, pair);
	else if (punch_is_busy(punch) && endpoint_is_equal(&pair->remote, &punch->rendezvous))
		answer_take(punch, pair, datagram);
	return true;
}
