/*
 * gateway: links this node to others, and carries connections between their cells
 * (cell-gateway(8)). README.md says which file does what.
 */
#include "checks.h"
#include "clocks.cell.h"
#include "dispatch.h"
#include "federation/federation.h"
#include "gateway.cell.h"
#include "gateway_alarms.cell.h"
#include "health.h"
#include "keys.h"
#include "listen.h"
#include "membership.h"
#include "mesh.cell.h"
#include "metrics.h"
#include "nearby.h"
#include "peer_link.h"
#include "server.h"
#include "store_text.h"
#include "trunk.h"

#include <cell/internal/clock.h>
#include <cell/internal/health.h>
#include <cell/internal/state.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Without a list of members the key has signed nothing, so nobody misses it. */
static void empty_key_remove(const char *path)
{
	char members[4096];
	struct stat status;

	(void)snprintf(members, sizeof members, "%s/members", cell_state_folder());
	if (lstat(path, &status) == 0 && status.st_size == 0 && access(members, F_OK) < 0 &&
	    errno == ENOENT)
		(void)unlink(path);
}

static int open_state(struct gateway *gateway, struct cell_error *err)
{
	const char *folder = cell_state_folder(), *node = getenv("CELL_NODE");
	char path[4096];
	int r;

	if (!folder || !node)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"a gateway is started by its node: `gateway = gateway` in node.conf");
	(void)snprintf(gateway->node, sizeof gateway->node, "%s", node);
	(void)snprintf(path, sizeof path, "%s/key", folder);
	empty_key_remove(path);
	r = identity_load(&gateway->identity, path, err);
	if (r == CELL_DATA_LOSS)
		return cell_fail(
			err, r,
			"%s is damaged: stop the node and restore it; or remove it and the file members, "
			"and repeat `cell join` or `cell init --server`",
			path);
	if (r == 0)
		r = roster_new(&gateway->roster, &gateway->identity, gateway->node,
			       clock_ms(CLOCK_REALTIME), membership_on_member, gateway, err);
	if (r == 0)
		keys_load_proof(gateway, folder);
	if (r == 0)
		r = store_open(&gateway->store, folder, err);
	if (r == 0)
		r = store_read_roster(gateway->store, gateway->roster, err);
	if (r == 0)
		r = store_read_settings(gateway->store, &gateway->settings, err);
	if (r == 0)
		r = store_read_history(gateway->store, &gateway->history, err);
	gateway->marks.is_on = r == 0;
	gateway->stored_revision = gateway->roster ? roster_revision(gateway->roster) : 0;
	if (r == 0)
		keys_take_over(gateway);
	return r;
}

/* The environment overrides the settings, and is not stored. */
static int choose_transport(struct gateway *gateway, struct cell_error *err)
{
	const char *text = getenv("CELL_GATEWAY_TRANSPORT");

	gateway->transport = gateway->settings.transport;
	if (text && *text && !store_parse_transport(&gateway->transport, text))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "CELL_GATEWAY_TRANSPORT=%.40s: not auto, quic or tls", text);
	return 0;
}

static void on_health_ask(struct cell_call *, void *gateway)
{
	clocks_review(gateway);
	health_review(gateway);
}

static int start(struct gateway *gateway)
{
	struct cell_call *call = gateway->call;
	struct cell_error *err = cell_error_slot(call);
	int r = open_state(gateway, err);

	if (r == 0)
		r = cell_serve(call, &gateway_service, &gateway_handlers, gateway);
	if (r == 0)
		r = cell_serve(call, &clocks_service, &gateway_clocks_handlers, gateway);
	if (r == 0)
		r = cell_serve(call, &gateway_alarms_service, &health_alarms_handlers,
			       gateway);
	if (r == 0)
		r = cell_serve(call, &gateway_keys_service, &keys_handlers, gateway);
	if (r == 0)
		r = gateway_metrics_serve(call, gateway);
	if (r == 0)
		r = gateway_checks_serve(call, gateway);
	if (r < 0)
		return r;
	gateway->loop = cell_loop_ev(call);
	cell_loop_busy_poll(call);
	dispatch_start(gateway);
	membership_start(gateway);
	gateway->nearby = nearby_new(gateway);
	if (!gateway->nearby)
		return cell_fail(err, -ENOMEM, "the nodes nearby");
	cell_on_carry(call, dispatch_client, gateway);
	r = clocks_start(gateway, err);
	if (r < 0)
		return r;
	health_on_ask(call, on_health_ask, gateway);
	health_start(gateway);
	r = choose_transport(gateway, err);
	if (r == 0)
		r = server_start(gateway);
	if (r == 0)
		r = listen_start(gateway, err);
	if (r == 0)
		r = federation_start(gateway, cell_state_folder(), err);
	if (r == 0)
		r = cell_serve(call, &mesh_service, &federation_handlers,
			       gateway->federation);
	if (r < 0)
		return r;
	/* Each member must see the new key, and so drop the old one. */
	if (gateway->has_proof) {
		gateway_roster_changed(gateway);
		peers_reach(gateway);
	}
	return listen_remember(gateway);
}

int main(void)
{
	struct gateway gateway = { .call = cell_open("gateway"),
				   .connect_as = cell_connect_as,
				   .started_ns = clock_ns(CLOCK_REALTIME) };
	int err = start(&gateway);

	if (!err)
		err = cell_loop_run(gateway.call);
	marks_stop(&gateway);
	federation_stop(gateway.federation);
	listen_stop(&gateway);
	trunks_stop(&gateway);
	peers_free(&gateway);
	nearby_free(gateway.nearby);
	store_close(gateway.store);
	roster_free(gateway.roster);
	identity_wipe(&gateway.identity);
	err = cell_exit(gateway.call, err);
	federation_free(gateway.federation);
	return err;
}
