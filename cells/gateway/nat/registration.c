#include "registration.h"

#include <cell/internal/backoff.h>
#include <string.h>

/* ---- requests ---------------------------------------------------------------------- */

static void request_send(const struct registration *registration)
{
	const struct endpoint_pair pair = { .remote = registration->rendezvous };
	struct datagram request = {
		.type = DATAGRAM_REGISTER,
		.id = registration->id,
		.cookie = registration->cookie,
		.locals = registration->locals,
	};

	memcpy(request.key, registration->identity->key, sizeof request.key);
	memcpy(request.target, registration->key, sizeof request.target);
	datagram_send(&registration->sender, &pair, &request, registration->identity);
}

void registration_tick(struct registration *registration, uint64_t now_ns)
{
	uint64_t wait_ns = backoff_nth(registration->n_unanswered, REGISTRATION_RETRY_NS,
				       registration->keep_alive_ns);

	if (now_ns < registration->due_ns)
		return;
	if (registration->n_unanswered >= REGISTRATION_TRIES &&
	    registration->state != REGISTRATION_REFUSED)
		registration->state = REGISTRATION_SILENT;
	if (REGISTRATION_RETRY_NS << registration->n_unanswered <
	    NAT_KEEP_ALIVE_MAX_MS * NAT_MS)
		registration->n_unanswered++;
	registration->due_ns = now_ns + wait_ns;
	registration->may_retry = true;
	request_send(registration);
}

/* One request more for each that was due: forged RETRYs cannot make us sign without end. */
static void retry_take(struct registration *registration, const struct datagram *retry)
{
	if (!registration->may_retry)
		return;
	registration->may_retry = false;
	registration->cookie = retry->cookie;
	request_send(registration);
}

/* The requests go on, ever more slowly: the node may be a member there soon. */
static void refusal_take(struct registration *registration, const struct datagram *refusal)
{
	if (registration->n_unanswered == 0)
		return;
	registration->state = REGISTRATION_REFUSED;
	registration->refusal = refusal->refusal;
}

static void answer_take(struct registration *registration, const struct datagram *answer,
			uint64_t now_ns)
{
	/* An answer to this request has a newer cookie than the request had. */
	if (registration->n_unanswered == 0 ||
	    answer->cookie.issued_ns <= registration->cookie.issued_ns ||
	    !datagram_is_signed_by(answer, registration->key))
		return;
	registration->state = REGISTRATION_DONE;
	registration->observed = answer->observed;
	registration->cookie = answer->cookie;
	registration->n_unanswered = 0;
	registration->may_retry = false;
	registration->due_ns = now_ns + registration->keep_alive_ns;
}

/* ---- callers ----------------------------------------------------------------------- */

static struct registration_caller *caller_find(struct registration *registration, uint64_t id,
					       uint64_t now_ns)
{
	for (size_t i = 0; i < REGISTRATION_CALLERS; i++)
		if (registration->callers[i].id == id &&
		    now_ns < registration->callers[i].until_ns)
			return &registration->callers[i];
	return NULL;
}

/* One punch for each introduction. The caller repeats its call, so we need no timer. */
static void introduction_take(struct registration *registration,
			      const struct datagram *introduction, uint64_t now_ns)
{
	const struct endpoint_pair pair = { .remote = introduction->observed };
	const struct datagram punch = { .type = DATAGRAM_PUNCH, .id = introduction->call_id };

	if (!punch.id || !endpoint_is_acceptable(&pair.remote, &registration->rendezvous))
		return;
	if (!caller_find(registration, punch.id, now_ns))
		registration->callers[registration->next_caller++ % REGISTRATION_CALLERS] =
			(struct registration_caller){
				.id = punch.id,
				.until_ns = now_ns + REGISTRATION_CALLER_NS,
				.observed = pair.remote,
			};
	datagram_send(&registration->sender, &pair, &punch, NULL);
}

/* A probe from another IP address has crossed no NAT: the caller is on our own network. */
static bool probe_take(struct registration *registration, const struct endpoint_pair *pair,
		       const struct datagram *probe, uint64_t now_ns)
{
	struct registration_caller *caller = caller_find(registration, probe->id, now_ns);
	const struct datagram ack = { .type = DATAGRAM_PROBE_ACK, .id = probe->id };

	if (!caller)
		return false;
	if (endpoint_is_same_ip(&caller->observed, &pair->remote)) {
		caller->observed = pair->remote;
		caller->is_punched = true;
	}
	datagram_send(&registration->sender, pair, &ack, NULL);
	return true;
}

bool registration_is_punched(const struct registration *registration,
			     const struct endpoint *remote, uint64_t now_ns)
{
	for (size_t i = 0; i < REGISTRATION_CALLERS; i++) {
		const struct registration_caller *caller = &registration->callers[i];

		if (caller->is_punched && now_ns < caller->until_ns &&
		    endpoint_is_equal(&caller->observed, remote))
			return true;
	}
	return false;
}

bool registration_take(struct registration *registration, const struct endpoint_pair *pair,
		       const struct datagram *datagram, uint64_t now_ns)
{
	if (datagram->type == DATAGRAM_PROBE)
		return probe_take(registration, pair, datagram, now_ns);
	if (datagram->id != registration->id ||
	    !endpoint_is_equal(&pair->remote, &registration->rendezvous))
		return false;
	switch (datagram->type) {
	case DATAGRAM_RETRY: retry_take(registration, datagram); return true;
	case DATAGRAM_REFUSED: refusal_take(registration, datagram); return true;
	case DATAGRAM_REGISTERED: answer_take(registration, datagram, now_ns); return true;
	case DATAGRAM_INTRODUCTION:
		introduction_take(registration, datagram, now_ns);
		return true;
	default: return false;
	}
}
