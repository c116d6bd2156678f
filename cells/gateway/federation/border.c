/*
 * The gateway's links and clients enter federation here. A link must show a certificate
 * before its messages reach export.c or search.c.
 */
#include "federation.h"

#include "../carry.h"
#include "foreign_link.h"
#include "grant.h"
#include "partner.h"
#include "search.h"
#include "state.h"

#include <cell/internal/clock.h>

/* ---- certificates ---------------------------------------------------------- */

bool federation_admits(const struct gateway *gateway, const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct roster_member *member = roster_find(gateway->roster, key);

	return gateway->federation && gateway->federation->policy.n_accepted &&
	       !(member && member->is_blocked && !member->statement.is_removed);
}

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
	foreign_link_close_with(trunk, why);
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
	link->payer = &partner->peer;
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
	foreign_link_show(trunk);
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
		foreign_link_close_with(trunk, &(struct cell_error){ CELL_PERMISSION_DENIED,
								     "not accepted" });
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
	else if (envelope->query && trunk_may_call(trunk))
		export_ask(trunk, envelope->query->id, bytes, len);
	else if (envelope->answer && trunk->foreign.node)
		search_take_answer(trunk, envelope->answer);
	else if (envelope->query || envelope->answer || envelope->grant ||
		 envelope->wants_grant)
		foreign_link_close(trunk, "a message that this end of the link may not send");
}

void federation_take_record(struct trunk *trunk, const uint8_t *bytes, size_t len)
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

void federation_link_tick(struct trunk *trunk, uint64_t now_ns)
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
		foreign_link_show(trunk);
}

void federation_link_down(struct trunk *trunk, const struct cell_error *why)
{
	foreign_link_down(trunk, why);
}

/* ---- members and clients --------------------------------------------------- */

void federation_member_linked(struct trunk *trunk)
{
	if (trunk->gateway->federation)
		grant_linked(trunk);
}

void federation_take_parcel(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	if (grant_take(trunk, bytes, len))
		federation_changed(trunk->gateway->federation);
}

static void foreign_task(struct cell_call *call, void *userdata)
{
	struct carried *carried = userdata;
	struct trunk *trunk = NULL;

	if (search_link(call, carried->gateway->federation, carried->node, &trunk) ==
	    CELL_DEADLINE_EXCEEDED)
		cell_error_slot(call)->code = CELL_UNAVAILABLE;
	if (cell_call_is_cancelled(call))
		carried_free(carried);
	else
		carry_go(carried, trunk, cell_error(call));
}

/* Mostly the resolver has just asked that node, so there is a link. */
void federation_carry(struct carried *carried)
{
	const struct cell_error why = { CELL_RESOURCE_EXHAUSTED,
					"the gateway cannot start another task" };
	struct gateway *gateway = carried->gateway;
	struct trunk *trunk = search_linked(gateway->federation, carried->node);

	if (trunk || cell_spawn_task(gateway->call, foreign_task, carried) < 0)
		carry_go(carried, trunk, &why);
}
