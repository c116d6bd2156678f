#include "health.h"

#include "peer.h"

#include <cell/internal/address.h>
#include <cell/internal/health.h>

/* Whether only programs of its own machine reach MEMBER. */
static bool is_on_loopback(const struct roster_member *member)
{
	const struct roster_addresses *addresses = &member->card.addresses;
	union address address;
	struct cell_error ignored;

	for (size_t i = 0; i < addresses->n; i++)
		if (address_parse(&address, addresses->at[i], &ignored) < 0 ||
		    !address_is_loopback(&address))
			return false;
	return addresses->n > 0;
}

/* In a mesh of several machines, two members on loopback cannot link. */
static int check_loopback(const struct gateway *gateway, struct cell_error *err)
{
	const struct roster *roster = gateway->roster;
	const struct roster_member *self = roster_self(roster), *unlinked = NULL;
	bool has_other_machine = false;

	if (!is_on_loopback(self))
		return 0;
	for (size_t i = 0; i < roster_count(roster); i++) {
		const struct roster_member *member = roster_at(roster, i);
		const struct peer *peer = peer_find(gateway, member->key);

		if (!roster_trusts(roster, member->key))
			continue;
		if (!is_on_loopback(member))
			has_other_machine = true;
		else if (peer && !peer->best && peer->why.code)
			unlinked = member;
	}
	if (!has_other_machine || !unlinked)
		return 0;
	return cell_fail(err, CELL_UNAVAILABLE,
			 "%s and %s have no link, since both listen on loopback only; run: "
			 "cell gateway listen 0.0.0.0",
			 self->name, unlinked->name);
}

static int check_server_key(const struct gateway *gateway, struct cell_error *err)
{
	if (!gateway->server.is_wanted || gateway_is_server(gateway) ||
	    roster_appointment(gateway->roster, gateway->identity.key) ||
	    !roster_any_server(gateway->roster))
		return 0;
	return cell_wrap(err, roster_may_be_first(gateway->roster, err),
			 "node.conf says \"server =\", but this node is none");
}

static void on_ask(struct cell_call *, void *userdata)
{
	struct gateway *gateway = userdata;

	gateway->misplaced = (struct cell_error){ 0 };
	if (check_server_key(gateway, &gateway->misplaced) == 0)
		(void)check_loopback(gateway, &gateway->misplaced);
	gateway_tell_health(gateway);
}

void health_start(struct gateway *gateway)
{
	health_on_ask(gateway->call, on_ask, gateway);
}
