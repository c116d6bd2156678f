#include "membership.h"

#include "federation/federation.h"
#include "join.h"
#include "peer.h"
#include "server.h"
#include "subscriber.h"
#include "trunk.h"

#include <cell/internal/timer.h>
#include <string.h>

/* Changes within this time are sent and stored together, so a flood of them costs little. */
#define ROSTER_PAUSE_S 0.05
/* A disk that was full may have room again. */
#define ROSTER_RETRY_S 1.0

void membership_on_member(void *userdata, enum roster_change change,
			  const struct roster_member *member)
{
	struct gateway *gateway = userdata;
	bool is_self = memcmp(member->key, gateway->identity.key, IDENTITY_KEY_SIZE) == 0;
	struct peer *peer = peer_find(gateway, member->key);

	if (is_self && roster_is_given_up(member))
		cell_log(CELL_LOG_ERR, "roster", "given_up", "reason=\"%s\"",
			 "the mesh was recovered without this node; see cell-recover(1)");
	else if (is_self && change == ROSTER_REMOVED)
		cell_log(
			CELL_LOG_ERR, "roster", "removed_from_mesh", "reason=\"%s\"",
			"a majority of the members removed this node; `cell gateway invite` on "
			"a member prints the command to join again");
	/* Failures at its last address say nothing about this one. */
	if (peer && change == ROSTER_MOVED) {
		peer->retry_ns = peer->retry_at_ns = 0;
		peer->resolved.n = 0;
	}
	if (is_self || change == ROSTER_MOVED)
		return;
	cell_log(CELL_LOG_INFO, "roster", change == ROSTER_ADDED ? "member" : "removed",
		 "node=%s", member->name);
	subscriber_news(gateway,
			change == ROSTER_ADDED ? GATEWAY_NOTICE_KIND_MEMBER
					       : GATEWAY_NOTICE_KIND_REMOVED,
			member->name, 0, NULL);
}

static void roster_task(struct cell_call *call, void *userdata)
{
	struct gateway *gateway = userdata;
	uint64_t revision = roster_revision(gateway->roster);
	struct cell_error err = { 0 };
	int r;

	trunks_tell_roster(gateway);
	r = store_write_roster(gateway->store, call, gateway->roster, &err);
	if (cell_call_is_cancelled(call))
		return;
	if (r == 0)
		gateway->stored_revision = revision;
	else if (!gateway->unsafe.code)
		cell_log(CELL_LOG_ERR, "roster", "not_stored", "reason=\"%s\"", err.text);
	gateway->unsafe = r < 0 ? err : (struct cell_error){ 0 };
	gateway_tell_health(gateway);
	joins_welcome(gateway);
	timer_start_after(gateway->loop, &gateway->roster_pause,
			  r < 0 ? ROSTER_RETRY_S : ROSTER_PAUSE_S);
}

static void roster_settle(struct gateway *gateway)
{
	gateway->is_settling = gateway->stored_revision != roster_revision(gateway->roster) &&
			       cell_spawn_task(gateway->call, roster_task, gateway) == 0;
}

static void on_roster_pause_over(struct ev_loop *, ev_timer *timer, int)
{
	roster_settle(timer->data);
}

/* Links to removed nodes end now. Telling the members and storing follow in a task. */
static void on_roster_change(struct gateway *gateway)
{
	uint64_t revision = roster_revision(gateway->roster);

	if (revision == gateway->seen_revision)
		return;
	gateway->seen_revision = revision;
	trunks_cut(gateway);
	server_review(gateway);
	clocks_review(gateway);
	federation_roster_changed(gateway->federation);
	if (!gateway->is_settling)
		roster_settle(gateway);
}

void membership_start(struct gateway *gateway)
{
	gateway->on_roster_change = on_roster_change;
	ev_init(&gateway->roster_pause, on_roster_pause_over);
	gateway->roster_pause.data = gateway;
}
