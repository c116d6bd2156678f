#include "grant.h"

#include "../peer_link.h"
#include "../trunk.h"
#include "envelope.h"
#include "state.h"

#define AGAIN_S 0.5

/* A lost grant could leave a revoked mesh accepted. So what a link drops is sent again. */
static void send_envelope(struct trunk *trunk, const struct mesh_envelope *envelope)
{
	struct federation *federation = trunk->gateway->federation;
	uint8_t bytes[ENVELOPE_SIZE_MAX];

	if (!mux_send_parcel(trunk->mux, ENVELOPE_TOPIC, bytes,
			     envelope_encode(envelope, bytes)) &&
	    !federation->is_stopping)
		ev_timer_again(trunk->gateway->loop, &federation->grant_again);
}

static void send_grant(struct trunk *trunk)
{
	const struct policy *policy = &trunk->gateway->federation->policy;
	struct mesh_accepted accepted[POLICY_ACCEPTED_MAX];
	char keys[POLICY_ACCEPTED_MAX][IDENTITY_TEXT_SIZE];
	uint8_t bytes[CERTIFICATE_SIZE];
	struct mesh_grant grant = { .certificate = bytes, .accepted = accepted };
	struct certificate certificate;

	if (policy->role == POLICY_HOLDER) {
		certificate_issue(&certificate, &policy->secret, trunk->key,
				  policy->certificate.expires_ms);
		certificate_encode(&certificate, bytes);
		grant.n_certificate = sizeof bytes;
		grant.n_accepted = policy->n_accepted;
	}
	for (size_t i = 0; i < grant.n_accepted; i++) {
		identity_print(keys[i], policy->accepted[i].key);
		accepted[i] = (struct mesh_accepted){ .name = policy->accepted[i].name,
						      .key = keys[i] };
	}
	send_envelope(trunk, &(struct mesh_envelope){ .grant = &grant });
}

/* A link to a node that was just removed is still there until the loop has closed it. */
static bool is_member(const struct trunk *trunk)
{
	return trunk->peer && roster_trusts(trunk->gateway->roster, trunk->key);
}

void grants_send(struct federation *federation)
{
	for (struct trunk *trunk = federation->gateway->trunks; trunk; trunk = trunk->next)
		if (is_member(trunk))
			send_grant(trunk);
	if (federation->policy.role == POLICY_HOLDER)
		peers_reach(federation->gateway);
}

static void on_again(struct ev_loop *loop, ev_timer *timer, int)
{
	ev_timer_stop(loop, timer);
	grants_send(timer->data);
}

void grants_init(struct federation *federation)
{
	ev_timer_init(&federation->grant_again, on_again, 0., AGAIN_S);
	federation->grant_again.data = federation;
}

void grant_linked(struct trunk *trunk)
{
	const struct federation *federation = trunk->gateway->federation;

	if (federation->policy.role == POLICY_HOLDER)
		send_grant(trunk);
	/* The holder may have deleted the key while there was no link. */
	if (federation->policy.role == POLICY_MEMBER &&
	    memcmp(federation->policy.holder, trunk->key, sizeof trunk->key) == 0)
		send_envelope(trunk, &(struct mesh_envelope){ .wants_grant = true });
}

static bool take_grant(struct trunk *trunk, const struct mesh_grant *grant)
{
	struct federation *federation = trunk->gateway->federation;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	struct cell_error err = { 0 };
	int r = policy_take_grant(&federation->policy, grant, trunk->key,
				  trunk->gateway->identity.key, &err);

	if (r < 0)
		cell_log(CELL_LOG_WARN, "federation", "grant_refused",
			 "node=%s reason=\"%s\"", trunk->peer->name,
			 cell_log_quote(quoted, sizeof quoted, err.text));
	return r == 0;
}

bool grant_take(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct mesh_envelope envelope;
	struct cell_error err = { 0 };
	struct cell_arena arena;
	bool is_changed = false;

	if (!trunk->gateway->federation || !is_member(trunk))
		return false;
	cell_arena_init(&arena, ENVELOPE_ARENA_MAX);
	if (envelope_decode(&envelope, bytes, len, &arena, &err) < 0)
		link_close(trunk->link, err.text);
	else if (envelope.grant)
		is_changed = take_grant(trunk, envelope.grant);
	else if (envelope.wants_grant)
		send_grant(trunk);
	cell_arena_deinit(&arena);
	return is_changed;
}
