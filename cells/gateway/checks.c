#include "checks.h"

#include "gateway.cell.h"
#include "peer_link.h"
#include "trunk.h"

#include <cell/internal/checks.h>

/* Links are made on demand. New ones get a second to come up and to read the clock. */
#define POLLS   20
#define POLL_MS 50

static bool is_settled(const struct gateway *gateway)
{
	for (const struct peer *peer = gateway->peers; peer; peer = peer->next) {
		if (!peer->best && peer->dial)
			return false;
		if (peer->best && !peer->clock.offset_us && !peer->clock.is_mute)
			return false;
	}
	return true;
}

/* PEER may be NULL. */
static void member_check(struct checks *checks, const char *name, const struct peer *peer)
{
	if (!peer || !peer->best) {
		checks_fail(
			checks, "links", checks_text(checks, "it has no link to %s", name),
			checks_text(
				checks,
				"start %s, or open the way to it; `cell gateway` shows the cause",
				name));
		return;
	}
	if ((enum gateway_path)link_path(peer->best->link) == GATEWAY_PATH_RELAYED)
		checks_unknown(
			checks, "links",
			checks_text(checks, "its link to %s depends on a relay", name),
			"give one of them an address that the other can reach; see cell-nat(7)");
	if (!peer->clock.offset_us)
		checks_unknown(checks, "clocks",
			       checks_text(checks, "%s does not tell its time", name),
			       checks_text(checks, "upgrade Cell on %s", name));
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct gateway *gateway = self;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	peers_reach(gateway);
	for (int i = 0; i < POLLS && !is_settled(gateway); i++) {
		err = cell_sleep_ms(call, POLL_MS);
		if (err)
			return err;
	}
	for (size_t i = 0; i < roster_count(gateway->roster); i++) {
		const struct roster_member *member = roster_at(gateway->roster, i);

		if (member != roster_self(gateway->roster) && !member->statement.is_removed)
			member_check(&checks, member->name, peer_of(gateway, member));
	}
	clocks_review(gateway);
	if (gateway->clocks.fault.code)
		checks_fail(&checks, "clocks",
			    checks_text(&checks, "%s", gateway->clocks.fault.text),
			    "run NTP on all nodes");
	return checks.err;
}

int gateway_checks_serve(struct cell_call *call, struct gateway *gateway)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, gateway);
}
