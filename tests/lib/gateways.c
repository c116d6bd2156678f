#include "gateways.h"
#include "must.h"

#include "gateway/dispatch.h"
#include "gateway/nearby.h"
#include "gateway/peer_link.h"
#include "gateway/trunk.h"
#include "libcell/call/callstate.h"
#include "libcell/call/loop.h"
#include "libcell/transport/sock.h"

#include <cell/internal/clock.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* ---- one of them
 * ---------------------------------------------------------------------------- */

void gateways_identify(struct identity *identity, const char *name)
{
	uint8_t seed[IDENTITY_KEY_SIZE] = { 0 };

	memcpy(seed, name, strlen(name));
	identity_from_seed(identity, seed);
}

static void gateway_open(struct gateway *gateway, const char *name)
{
	struct cell_error err;

	*gateway = (struct gateway){ .call = cell_open("gateway") };
	must(gateway->call->root->rt != NULL, "cell_open");
	gateway->loop = cell_loop_ev(gateway->call);
	dispatch_start(gateway);
	(void)snprintf(gateway->node, sizeof gateway->node, "%s", name);
	gateways_identify(&gateway->identity, name);
	must(roster_new(&gateway->roster, &gateway->identity, name, clock_ms(CLOCK_REALTIME),
			NULL, NULL, &err) == 0,
	     err.text);
}

/* OTHER is a member, too (at ADDRESS, unless that is NULL). */
static void gateway_trust(struct gateway *gateway, const char *other, const char *address)
{
	struct roster_addresses addresses = { .n = address != NULL };
	struct identity identity;
	struct cell_error err;

	gateways_identify(&identity, other);
	if (address)
		(void)snprintf(addresses.at[0], sizeof addresses.at[0], "%s", address);
	must(roster_add(gateway->roster, identity.key, other, &addresses,
			clock_ms(CLOCK_REALTIME), NULL, &err) == 0,
	     err.text);
	gateway->nearby = nearby_new(gateway);
	must(gateway->nearby != NULL, "nearby_new");
}

/* Until it is told to end; who ends otherwise has failed. */
static _Noreturn void gateway_run(struct gateway *gateway)
{
	_exit(runtime_run(gateway->call->root->rt, gateway->call->root) != 0);
}

/* ---- the servers' ---------------------------------------------------------- */

static int *server_fds;
static size_t n_servers;

/* The instance is the number of the connection, from 1. */
static int connect_server(struct cell_call *call, const char *cell, uint64_t instance,
			  const struct cell_principal *as, int *ret_fd,
			  uint64_t *ret_connection)
{
	if (instance < 1 || instance > n_servers || strcmp(cell, "trial") != 0 ||
	    strcmp(as->node, "near") != 0 || strcmp(as->cell, "client") != 0)
		return cell_refuse(call, CELL_NOT_FOUND, "no %s for %s of %s", cell, as->cell,
				   as->node);
	*ret_fd = server_fds[instance - 1];
	*ret_connection = 0;
	return 0;
}

static _Noreturn void run_far(const char *const *others, typeof(cell_connect_as) *connect_as,
			      int address_out)
{
	struct link_listener *listener;
	struct gateway gateway;
	struct cell_error err;
	const char *address;

	gateway_open(&gateway, "far");
	for (; *others; others++)
		gateway_trust(&gateway, *others, NULL);
	gateway.connect_as = connect_as;
	must(link_listen(&listener, gateway.loop, "127.0.0.1:0", &gateway.identity,
			 trunk_accept, &gateway, &err) == 0,
	     err.text);
	address = link_listener_address(listener);
	must(write(address_out, address, strlen(address)) == (ssize_t)strlen(address),
	     "write");
	(void)close(address_out);
	gateway_run(&gateway);
}

pid_t gateways_start_one(const char *const *others, typeof(cell_connect_as) *connect_as,
			 char ret_address[ROSTER_ADDRESS_SIZE])
{
	int address[2];
	ssize_t len;
	pid_t pid;

	must(pipe(address) == 0, "pipe");
	pid = duo_fork();
	if (pid == 0)
		run_far(others, connect_as, address[1]);
	(void)close(address[1]);
	len = read(address[0], ret_address, ROSTER_ADDRESS_SIZE - 1);
	must(len > 0, "read");
	ret_address[len] = '\0';
	(void)close(address[0]);
	return pid;
}

/* ---- the clients' ---------------------------------------------------------- */

static _Noreturn void run_near(enum duo_link link, const int *fds, size_t n, int address_in)
{
	static const uint64_t all_channels[4] = { UINT64_MAX, UINT64_MAX, UINT64_MAX,
						  UINT64_MAX };
	static const struct cell_peer client = { .cell = "client",
						 .node = "",
						 .principal = "" };
	char address[ROSTER_ADDRESS_SIZE] = "";
	struct gateway gateway;
	struct cell_error err;
	struct peer *peer;

	must(read(address_in, address, sizeof address - 1) > 0, "read");
	(void)close(address_in);
	gateway_open(&gateway, "near");
	gateway_trust(&gateway, "far", address);
	peer = peer_named(&gateway, "far", &err);
	must(peer != NULL, "peer_named");
	gateway.transport = link == DUO_TLS ? LINK_TLS : LINK_QUIC;
	for (size_t i = 0; i < n; i++)
		dispatch_client(&gateway,
				&(struct cell_carried){ .node = "far",
							.cell = "trial",
							.instance = i + 1,
							.peer = &client,
							.channels = all_channels },
				fds[i]);
	gateway_run(&gateway);
}

/* ---- both ------------------------------------------------------------------ */

static void close_all(const int *fds, size_t n)
{
	for (size_t i = 0; i < n; i++)
		(void)close(fds[i]);
}

/* Who has an end open that is not its own hides that the other has closed it. */
void gateways_start(enum duo_link link, int *fds, size_t n, pid_t ret_pids[2])
{
	int address[2], clients[GATEWAYS_CLIENTS_MAX];
	struct cell_error err;

	must(n <= GATEWAYS_CLIENTS_MAX && pipe(address) == 0, "pipe");
	ret_pids[1] = duo_fork();
	if (ret_pids[1] == 0) {
		(void)close(address[0]);
		server_fds = fds;
		n_servers = n;
		run_far((const char *const[]){ "near", NULL }, connect_server, address[1]);
	}
	close_all(fds, n);
	(void)close(address[1]);
	for (size_t i = 0; i < n; i++) {
		int ends[2];

		must(sock_pair(ends, SOCK_STREAM, &err) == 0, "sock_pair");
		fds[i] = ends[0];
		clients[i] = ends[1];
	}
	ret_pids[0] = duo_fork();
	if (ret_pids[0] == 0) {
		close_all(fds, n);
		run_near(link, clients, n, address[0]);
	}
	close_all(clients, n);
	(void)close(address[0]);
}
