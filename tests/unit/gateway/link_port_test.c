/* Links that leave from a listening socket, and links through a relay. */
#include "link_ends.h"

#include "gateway/link/datagram.h"
#include "gateway/link/quic_port.h"
#include "test.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define CIRCUIT 77

static struct link_listener *own; /* the client's */

static void end_all(void)
{
	link_listener_close(own);
	teardown();
}

#define CASE(claim, ...)                                                                     \
	TEST(claim, .timeout_s = 60, .before = setup, .after = end_all, __VA_ARGS__)

static struct link_listener *listen_at(const char *address, const struct identity *identity)
{
	struct link_listener *it;
	struct cell_error err;

	ck_assert_ok(link_listen(&it, loop, address, identity, on_accept, NULL, &err), &err);
	return it;
}

static void dial_by(struct link_route route)
{
	route.transport = LINK_QUIC;
	route.address = route.address ? route.address : link_listener_address(listener);
	route.port = link_listener_port(own);
	ck_assert_int_eq(link_connect_by(&client.link, loop, &route, &client.identity,
					 &events, &client, NULL),
			 0);
}

static void bytes_pass(size_t len)
{
	send_bytes(&client, 1, len);
	send_bytes(&server, 1, len);
	run_until(client.is_down || (client.n_received[1] == server.n_sent[1] &&
				     server.n_received[1] == client.n_sent[1]));
	ck_assert_msg(!client.is_down, "%s", client.why.text);
	ck_assert(!client.is_garbled && !server.is_garbled);
}

/* ---- the listening socket ---- */

CASE(a_link_leaves_from_the_listening_socket)
{
	own = listen_at("127.0.0.2:0", &client.identity);
	dial_by((struct link_route){ 0 });
	run_until(client.is_up && server.is_up);
	ck_assert_str_eq(link_address(server.link), link_listener_address(own));
	ck_assert_int_eq(link_path(server.link), LINK_DIRECT);
	bytes_pass(100000);
}

CASE(a_link_takes_another_socket_if_it_must_leave_from_elsewhere)
{
	own = listen_at("127.0.0.2:0", &client.identity);
	dial_by((struct link_route){ .from = "127.0.0.3:0" });
	run_until(client.is_up && server.is_up);
	ck_assert_mem_eq(link_address(server.link), "127.0.0.3:", 10);
}

/* The old socket stays open for its link, and the kernel gives all packets to the new one. */
CASE(a_link_outlives_the_listener_of_its_socket)
{
	char address[ADDRESS_TEXT_SIZE];

	own = listen_at("127.0.0.2:0", &client.identity);
	(void)snprintf(address, sizeof address, "%s", link_listener_address(own));
	dial_by((struct link_route){ 0 });
	run_until(client.is_up && server.is_up);
	link_listener_close(own);
	own = listen_at(address, &client.identity);
	bytes_pass(100000);
}

/* In a process of its own the client listens at ADDRESS, and dials if it is to. */
static pid_t client_fork(const char *address, bool dials)
{
	int ready[2];
	char byte;
	pid_t pid;

	ck_assert_int_eq(pipe(ready), 0);
	pid = fork();
	if (pid == 0) {
		loop = ev_loop_new(EVFLAG_AUTO);
		own = listen_at(address, &client.identity);
		if (dials)
			dial_by((struct link_route){ 0 });
		(void)close(ready[1]);
		ev_run(loop, 0);
		_exit(0);
	}
	(void)close(ready[1]);
	ck_assert_int_eq(read(ready[0], &byte, 1), 0);
	(void)close(ready[0]);
	return pid;
}

static void client_kill(pid_t pid)
{
	ck_assert_int_eq(kill(pid, SIGKILL), 0);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

CASE(a_client_that_was_started_anew_says_so)
{
	char address[ADDRESS_TEXT_SIZE];
	pid_t pid = client_fork("127.0.0.2:0", true);

	run_until(server.is_up);
	(void)snprintf(address, sizeof address, "%s", link_address(server.link));
	client_kill(pid);
	pid = client_fork(address, false);
	run_until(server.is_down);
	client_kill(pid);
	ck_assert_has(server.why.text, ": it has restarted");
}

/* ---- a relay ---- */

static struct {
	struct link_listener *listener;
	struct quic_path ends[2]; /* the server, the client */
	size_t n_bytes, longest;
	bool saw_plain_text;
} relay;
static bool is_relay_welcome;
static unsigned n_asked;

static bool relay_forward(void *userdata, const struct quic_path *path,
			  const struct datagram *datagram)
{
	bool is_from_server = address_is_equal(&path->remote, &relay.ends[0].remote);
	uint8_t plain[12];

	(void)userdata;
	ck_assert(datagram->type == DATAGRAM_RELAYED && datagram->id == CIRCUIT);
	for (size_t i = 0; i < sizeof plain; i++)
		plain[i] = byte_at(1, i);
	relay.saw_plain_text |=
		memmem(datagram->bytes, datagram->len, plain, sizeof plain) ||
		memmem(datagram->bytes, datagram->len, client.identity.key, 32);
	relay.n_bytes += datagram->len;
	relay.longest = datagram->len > relay.longest ? datagram->len : relay.longest;
	relay.ends[!is_from_server] = *path;
	quic_port_send(link_listener_port(relay.listener), &relay.ends[is_from_server],
		       datagram->bytes, datagram->len);
	return true;
}

static bool not_forwarded(void *userdata, const struct quic_path *path,
			  const struct datagram *datagram)
{
	(void)userdata, (void)path, (void)datagram;
	return false;
}

static bool is_relay(void *userdata, const union address *remote)
{
	(void)userdata, (void)remote;
	n_asked++;
	return is_relay_welcome;
}

static void dial_relayed(void)
{
	static const struct quic_port_events of_relay = { .on_datagram = relay_forward };
	static const struct quic_port_events of_server = { not_forwarded,
							   .is_relay = is_relay };
	struct identity identity;

	identity_of(&identity, 3);
	relay.listener = listen_at("127.0.0.3:0", &identity);
	ck_assert_int_eq(address_parse(&relay.ends[0].remote, link_listener_address(listener),
				       NULL),
			 0);
	quic_port_watch(link_listener_port(relay.listener), &of_relay, NULL);
	quic_port_watch(link_listener_port(listener), &of_server, NULL);
	own = listen_at("127.0.0.2:0", &client.identity);
	dial_by((struct link_route){ .address = link_listener_address(relay.listener),
				     .path = LINK_RELAYED,
				     .circuit = CIRCUIT });
}

CASE(a_relay_passes_only_ciphertext)
{
	is_relay_welcome = true;
	dial_relayed();
	run_until(client.is_up && server.is_up);
	ck_assert_int_eq(link_path(server.link), LINK_RELAYED);
	ck_assert_mem_eq(client.seen_key, server.identity.key, IDENTITY_KEY_SIZE);
	ck_assert_mem_eq(server.seen_key, client.identity.key, IDENTITY_KEY_SIZE);
	bytes_pass(100000);
	ck_assert_uint_gt(relay.n_bytes, 200000);
	ck_assert(!relay.saw_plain_text);
	ck_assert_uint_le(relay.longest, 1280 - 48); /* it fits every IPv6 path */
	link_listener_close(relay.listener);
}

CASE(a_node_takes_links_only_through_its_own_relays)
{
	dial_relayed();
	/* The client has repeated its first packet, so there was time for an answer. */
	run_until(n_asked >= 2 || client.is_down);
	ck_assert(!server.link && !client.is_up);
	link_listener_close(relay.listener);
}
