#include "foreign_link.h"

#include "../trunk.h"
#include "envelope.h"
#include "federation.h"
#include "partner.h"
#include "search.h"

#include <cell/internal/clock.h>

bool foreign_link_admits(const struct gateway *gateway, const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct roster_member *member = roster_find(gateway->roster, key);

	return gateway->federation && gateway->federation->policy.n_accepted &&
	       !(member && member->is_blocked && !member->statement.is_removed);
}

struct peer *foreign_link_peer(const struct trunk *trunk)
{
	return trunk->foreign.partner ? &trunk->foreign.partner->peer : NULL;
}

bool foreign_link_may_call(const struct trunk *trunk)
{
	return trunk->foreign.is_verified && !link_is_outgoing(trunk->link);
}

unsigned foreign_links_count(const struct partner *partner, bool is_outgoing)
{
	unsigned n = 0;

	for (const struct trunk *at = partner->federation->gateway->trunks; at; at = at->next)
		n += at->foreign.partner == partner && at->foreign.is_verified &&
		     link_is_outgoing(at->link) == is_outgoing;
	return n;
}

struct trunk *foreign_link_find(const struct gateway *gateway, uint64_t serial)
{
	for (struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next)
		if (trunk->foreign.is_verified && trunk->foreign.serial == serial)
			return trunk;
	return NULL;
}

/* ---- ending ---------------------------------------------------------------- */

/* A link that was never verified is a failed attempt. After any other, the next caller dials.
 */
void foreign_link_down(struct trunk *trunk, const struct cell_error *why)
{
	struct foreign_link *link = &trunk->foreign;
	struct partner_node *node = link->node;

	if (node && !link->is_verified)
		partner_node_failed(node, why);
	if (node)
		node->trunk = NULL;
	link->node = NULL;
	link->is_verified = false;
	link->is_closed = true;
	federation_wake(trunk->gateway->federation);
}

static void close_with(struct trunk *trunk, const struct cell_error *why)
{
	foreign_link_down(trunk, why);
	link_close(trunk->link, why->text);
}

void foreign_link_close(struct trunk *trunk, const char *text)
{
	struct cell_error why;

	(void)cell_fail(&why, CELL_UNAVAILABLE, "%s", text);
	close_with(trunk, &why);
}

/* ---- sending --------------------------------------------------------------- */

bool foreign_link_send(struct trunk *trunk, const struct mesh_envelope *envelope)
{
	uint8_t bytes[1 + ENVELOPE_SIZE_MAX];

	bytes[0] = ENVELOPE_RECORD;
	return mux_send_mesh(trunk->mux, bytes, 1 + envelope_encode(envelope, bytes + 1));
}

/* If the link has no room, the next tick tries again. */
static void show_certificate(struct trunk *trunk)
{
	const struct certificate *own = &trunk->gateway->federation->policy.certificate;
	uint8_t bytes[CERTIFICATE_SIZE];

	if (trunk->foreign.is_closed || trunk->foreign.shown_ms == own->expires_ms)
		return;
	certificate_encode(own, bytes);
	if (foreign_link_send(trunk, &(struct mesh_envelope){ .n_certificate = sizeof bytes,
							      .certificate = bytes }))
		trunk->foreign.shown_ms = own->expires_ms;
}

void foreign_links_renew(struct federation *federation)
{
	for (struct trunk *trunk = federation->gateway->trunks; trunk; trunk = trunk->next)
		if (trunk->foreign.partner)
			show_certificate(trunk);
}

void foreign_link_begin(struct trunk *trunk, struct partner_node *node)
{
	trunk->foreign = (struct foreign_link){ .partner = node->partner, .node = node };
	node->trunk = trunk;
	show_certificate(trunk);
}

/* ---- certificates ---------------------------------------------------------- */

/* A guest learns why, but nothing about this mesh. */
static void refuse(struct trunk *trunk, enum mesh_refusal refusal,
		   const struct cell_error *why)
{
	if (!link_is_outgoing(trunk->link)) {
		trunk->gateway->refused++;
		(void)foreign_link_send(trunk, &(struct mesh_envelope){ .refusal = refusal });
	}
	cell_log(CELL_LOG_WARN, "federation", "link_refused", "address=%s reason=\"%s\"",
		 link_address(trunk->link), why->text);
	close_with(trunk, why);
}

static enum mesh_refusal judge(const struct trunk *trunk,
			       const struct certificate *certificate,
			       const struct partner *partner, struct cell_error *why)
{
	const struct partner *expected = trunk->foreign.partner;
	char key[IDENTITY_TEXT_SIZE];

	if (!partner || (expected && partner != expected)) {
		identity_print(key, certificate->mesh);
		(void)cell_fail(why, CELL_UNAVAILABLE, "the mesh %s is not %s", key,
				expected ? "the expected one" : "accepted");
		return MESH_REFUSAL_NOT_ACCEPTED;
	}
	if (certificate_check_time(certificate->expires_ms, clock_ms(CLOCK_REALTIME), why) <
	    0) {
		(void)cell_wrap(why, CELL_UNAVAILABLE, "the node's certificate");
		return MESH_REFUSAL_BAD_CERTIFICATE;
	}
	if (!expected && foreign_links_count(partner, false) >= FOREIGN_LINKS_MAX) {
		(void)cell_fail(why, CELL_UNAVAILABLE, "too many links from one mesh");
		return MESH_REFUSAL_TOO_MANY_LINKS;
	}
	return MESH_REFUSAL_NONE;
}

static void verified(struct trunk *trunk, struct partner *partner)
{
	struct foreign_link *link = &trunk->foreign;

	link->partner = partner;
	link->serial = ++partner->federation->last_serial;
	link->is_verified = true;
	if (link->node) {
		link->node->failed_ns = 0;
		link->node->is_silent = false;
	} else {
		trunk->is_guest = false;
		link_set_guest(trunk->link, false);
	}
	cell_log(CELL_LOG_INFO, "federation", "linked", "mesh=%s address=%s direction=%s",
		 partner->mesh.name, link_address(trunk->link), link->node ? "out" : "in");
	show_certificate(trunk);
	federation_wake(partner->federation);
}

static void take_certificate(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct certificate certificate;
	struct cell_error why = { 0 };
	struct partner *partner;
	enum mesh_refusal refusal;

	if (certificate_decode(&certificate, bytes, len, trunk->key, &why) < 0) {
		refuse(trunk, MESH_REFUSAL_BAD_CERTIFICATE, &why);
		return;
	}
	partner = partner_of_key(trunk->gateway->federation, certificate.mesh);
	refusal = judge(trunk, &certificate, partner, &why);
	if (refusal != MESH_REFUSAL_NONE) {
		refuse(trunk, refusal, &why);
		return;
	}
	trunk->foreign.expires_ms = certificate.expires_ms;
	if (!trunk->foreign.is_verified)
		verified(trunk, partner);
}

static void take_refusal(struct trunk *trunk, enum mesh_refusal refusal)
{
	if (refusal == MESH_REFUSAL_NOT_ACCEPTED)
		close_with(trunk,
			   &(struct cell_error){ CELL_PERMISSION_DENIED, "not accepted" });
	else if (refusal == MESH_REFUSAL_BAD_CERTIFICATE)
		foreign_link_close(trunk,
				   "it refuses this node's certificate; compare the clocks");
	else if (refusal == MESH_REFUSAL_TOO_MANY_LINKS)
		foreign_link_close(trunk, "it has too many links from this mesh");
	else
		foreign_link_close(trunk, "it refuses the link");
}

/* ---- receiving ------------------------------------------------------------- */

static void take_envelope(struct trunk *trunk, const struct mesh_envelope *envelope,
			  const uint8_t *bytes, size_t len)
{
	if (envelope->n_certificate)
		take_certificate(trunk, envelope->certificate, envelope->n_certificate);
	else if (envelope->refusal != MESH_REFUSAL_NONE)
		take_refusal(trunk, envelope->refusal);
	else if (!trunk->foreign.is_verified)
		foreign_link_close(trunk, "a certificate must come first");
	else if (envelope->query && foreign_link_may_call(trunk))
		export_ask(trunk, envelope->query->id, bytes, len);
	else if (envelope->answer && trunk->foreign.node)
		search_take_answer(trunk, envelope->answer);
	else if (envelope->query || envelope->answer || envelope->grant ||
		 envelope->wants_grant)
		foreign_link_close(trunk, "a message that this end of the link may not send");
}

void foreign_link_take(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct mesh_envelope envelope;
	struct cell_error err = { 0 };
	struct cell_arena arena;

	if (trunk->foreign.is_closed)
		return;
	if (!len || bytes[0] != ENVELOPE_RECORD) {
		foreign_link_close(trunk, "a record that only members exchange");
		return;
	}
	cell_arena_init(&arena, ENVELOPE_ARENA_MAX);
	if (envelope_decode(&envelope, bytes + 1, len - 1, &arena, &err) < 0)
		foreign_link_close(trunk, err.text);
	else
		take_envelope(trunk, &envelope, bytes + 1, len - 1);
	cell_arena_deinit(&arena);
}

void foreign_link_tick(struct trunk *trunk, uint64_t now_ns)
{
	const struct foreign_link *link = &trunk->foreign;

	if (link->is_closed)
		return;
	if (!link->is_verified && now_ns - trunk->up_ns > FOREIGN_VERIFY_NS)
		foreign_link_close(trunk, "it shows no certificate");
	else if (link->is_verified && link->expires_ms <= clock_ms(CLOCK_REALTIME))
		foreign_link_close(trunk, "the node's certificate has expired");
	else if (link->node && !mux_stats(trunk->mux)->sessions &&
		 now_ns > trunk->used_ns + FOREIGN_IDLE_NS)
		foreign_link_close(trunk, "the link is idle");
	else
		show_certificate(trunk);
}
