#include "health.h"

#include "peer.h"

#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <cell/internal/health.h>

/* The members of an earlier mesh dial within this time. Later callers are strangers. */
#define DIALLED_WITHIN_NS (UINT64_C(10) * 60 * 1000000000)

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

/* Whether this node has never met another, and is no server or has just become one. */
static bool may_be_emptied(const struct gateway *gateway)
{
	return roster_count(gateway->roster) == 1 &&
	       (gateway->server.founded_ns || !gateway_is_server(gateway));
}

/*
 * The members of an earlier mesh still dial this address, and refuse the new key before they
 * show theirs. A stranger can do the same, so nothing but the health depends on it.
 */
static int check_second_mesh(const struct gateway *gateway, struct cell_error *err)
{
	if (!gateway->has_wrong_key || !may_be_emptied(gateway))
		return 0;
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"callers expect another key. If this node lost its state, run "
		"`cell gateway trust remove %s` on the others, %sand invite it. "
		"Else run: cell retire gateway",
		gateway->node,
		gateway_is_server(gateway) ? "then start it on an empty state, " : "");
}

static void on_ask(struct cell_call *, void *userdata)
{
	struct gateway *gateway = userdata;

	gateway->misplaced = (struct cell_error){ 0 };
	if (check_second_mesh(gateway, &gateway->misplaced) == 0 &&
	    check_server_key(gateway, &gateway->misplaced) == 0)
		(void)check_loopback(gateway, &gateway->misplaced);
	gateway_tell_health(gateway);
}

void health_start(struct gateway *gateway)
{
	health_on_ask(gateway->call, on_ask, gateway);
}

void health_note_refusal(struct gateway *gateway, const struct cell_error *why)
{
	const uint64_t since_ns = gateway->server.founded_ns ?: gateway->started_ns;

	if (gateway->has_wrong_key || !may_be_emptied(gateway))
		return;
	if (clock_ns(CLOCK_REALTIME) > since_ns + DIALLED_WITHIN_NS)
		return;
	gateway->has_wrong_key = true;
	cell_log(CELL_LOG_ERR, "health", "other_key_expected", "reason=\"%s\"", why->text);
	on_ask(gateway->call, gateway);
}
