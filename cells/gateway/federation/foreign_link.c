#include "foreign_link.h"

#include "../dial.h"
#include "envelope.h"
#include "partner.h"
#include "state.h"

#include <cell/internal/clock.h>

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

void foreign_link_failed(struct partner_node *node, const struct cell_error *why)
{
	const char *name = node->partner->mesh.name;

	node->trunk = NULL;
	node->failed_ns = clock_ns(CLOCK_MONOTONIC);
	node->is_silent =
		why->code != CELL_PERMISSION_DENIED &&
		node->failed_ns - node->dialled_ns > (uint64_t)(DIAL_ADDRESS_S * 1e9);
	if (why->code == CELL_PERMISSION_DENIED)
		(void)cell_fail(
			&node->why, CELL_PERMISSION_DENIED,
			"mesh %s does not accept this mesh; its owner must run "
			"`cell mesh accept` with the key that `cell mesh key` shows here",
			name);
	else
		(void)cell_fail(&node->why, CELL_UNAVAILABLE, "no link from here to %s: %s",
				node->place, why->text);
	federation_wake(node->partner->federation);
}

/* A link that was never verified counts as a failed attempt. */
void foreign_link_down(struct trunk *trunk, const struct cell_error *why)
{
	struct foreign_link *link = &trunk->foreign;
	struct partner_node *node = link->node;

	if (node && !link->is_verified)
		foreign_link_failed(node, why);
	if (node)
		node->trunk = NULL;
	link->node = NULL;
	link->is_verified = false;
	link->is_closed = true;
	federation_wake(trunk->gateway->federation);
}

void foreign_link_close_with(struct trunk *trunk, const struct cell_error *why)
{
	foreign_link_down(trunk, why);
	link_close(trunk->link, why->text);
}

void foreign_link_close(struct trunk *trunk, const char *text)
{
	struct cell_error why;

	(void)cell_fail(&why, CELL_UNAVAILABLE, "%s", text);
	foreign_link_close_with(trunk, &why);
}

/* ---- sending --------------------------------------------------------------- */

bool foreign_link_send(struct trunk *trunk, const struct mesh_envelope *envelope)
{
	uint8_t bytes[1 + ENVELOPE_SIZE_MAX];

	bytes[0] = ENVELOPE_RECORD;
	return mux_send_mesh(trunk->mux, bytes, 1 + envelope_encode(envelope, bytes + 1));
}

/* If the link has no room, the next tick tries again. */
void foreign_link_show(struct trunk *trunk)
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
			foreign_link_show(trunk);
}

void foreign_link_begin(struct trunk *trunk, struct partner_node *node)
{
	trunk->foreign = (struct foreign_link){ .partner = node->partner,
						.payer = &node->partner->peer,
						.node = node };
	node->trunk = trunk;
	foreign_link_show(trunk);
}
