#include "trunk.h"

#include "peer.h"

#include <stdlib.h>
#include <string.h>

static struct trunk *trunk_new(struct gateway *gateway)
{
	struct trunk *trunk = calloc(1, sizeof *trunk);

	if (!trunk)
		return NULL;
	trunk->gateway = gateway;
	trunk->next = gateway->trunks;
	trunk->at = &gateway->trunks;
	if (trunk->next)
		trunk->next->at = &trunk->next;
	gateway->trunks = trunk;
	return trunk;
}

void trunk_free(struct trunk *trunk)
{
	*trunk->at = trunk->next;
	if (trunk->next)
		trunk->next->at = trunk->at;
	if (!trunk->gateway->trunks)
		ev_timer_stop(trunk->gateway->loop, &trunk->gateway->tick);
	mux_free(trunk->mux);
	free(trunk);
}

int trunk_connect(struct trunk **ret_trunk, struct gateway *gateway,
		  const struct link_route *route, const uint8_t key[IDENTITY_KEY_SIZE],
		  struct dial *dial, struct cell_error *err)
{
	struct trunk *trunk = trunk_new(gateway);
	int r;

	if (!trunk)
		return cell_fail(err, -ENOMEM, "a link to %s", route->address);
	memcpy(trunk->key, key, IDENTITY_KEY_SIZE);
	trunk->dial = dial;
	r = link_connect_by(&trunk->link, gateway->loop, route, &gateway->identity,
			    gateway->link_events, trunk, err);
	if (r < 0)
		trunk_free(trunk);
	else
		*ret_trunk = trunk;
	return r;
}

bool trunk_accept(void *userdata, struct link *link, const struct link_events **ret_events,
		  void **ret_userdata)
{
	struct trunk *trunk = trunk_new(userdata);

	if (!trunk)
		return false;
	trunk->link = link;
	*ret_events = trunk->gateway->link_events;
	*ret_userdata = trunk;
	return true;
}

void trunk_tell(void *userdata, const uint8_t *bytes, size_t len)
{
	/* If the link has no room, the next digest makes up for it. */
	(void)mux_send_mesh(((struct trunk *)userdata)->mux, bytes, len);
}

void trunks_stop(struct gateway *gateway)
{
	while (link_count() > 0) {
		for (struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next)
			link_close(trunk->link, "the gateway ends");
		ev_run(gateway->loop, EVRUN_ONCE);
	}
}

void trunks_tell(struct gateway *gateway, const uint8_t *bytes, size_t len)
{
	for (struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next)
		if (trunk->peer && trunk->peer->best == trunk)
			trunk_tell(trunk, bytes, len);
}

void trunks_tell_roster(struct gateway *gateway)
{
	uint8_t digest[ROSTER_RECORD_MAX];

	trunks_tell(gateway, digest, roster_digest(gateway->roster, digest));
}

static const char *cut_reason(const struct trunk *trunk)
{
	const struct roster_member *member = roster_find(trunk->gateway->roster, trunk->key);

	return member && member->is_blocked ? "blocked by the node's owner"
					    : "removed from the mesh";
}

void trunks_cut(struct gateway *gateway)
{
	for (struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next)
		if (trunk->peer && !roster_trusts(gateway->roster, trunk->key))
			link_close(trunk->link, cut_reason(trunk));
}
