/*
 * Links over networks: that lose packets, that somebody listens to and plays back, where a
 * host has several addresses and packets are short.
 */
#include "link_ends.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "test.h"

/* ---- somebody between the ends ----------------------------------------------------------
 */

#define HEARD_MAX 64

static struct relay {
	int type;                /* SOCK_DGRAM, SOCK_STREAM */
	int listener, near, far; /* NEAR is towards the client */
	ev_io accepting, from_near, from_far;
	struct sockaddr_in client;
	unsigned n_passed, n_lost, lose_every;
	unsigned n_answers; /* from the server */
	/* What the client said. */
	uint8_t *heard[HEARD_MAX];
	size_t heard_len[HEARD_MAX];
	unsigned n_heard;
} relay;

static struct sockaddr_in address_of(const char *text)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr = { htonl(INADDR_LOOPBACK) } };

	address.sin_port = htons((uint16_t)atoi(strchr(text, ':') + 1));
	return address;
}

static int dial_server(void)
{
	struct sockaddr_in to = address_of(link_listener_address(listener));
	int fd = socket(AF_INET, relay.type | SOCK_CLOEXEC, 0);

	ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
	ck_assert_int_eq(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
	return fd;
}

static void hear(const uint8_t *bytes, size_t len)
{
	if (relay.n_heard == HEARD_MAX)
		return;
	relay.heard[relay.n_heard] = malloc(len);
	memcpy(relay.heard[relay.n_heard], bytes, len);
	relay.heard_len[relay.n_heard++] = len;
}

/* Of datagrams every 20th comes twice. */
static void relay_pass(int from, int to, bool to_client)
{
	uint8_t bytes[65536];
	struct sockaddr_in sender;
	socklen_t size = sizeof sender;
	ssize_t n = recvfrom(from, bytes, sizeof bytes, 0, (struct sockaddr *)&sender, &size);
	bool is_told = to_client && relay.type == SOCK_DGRAM;

	if (n <= 0)
		return;
	relay.n_answers += to_client;
	if (!to_client) {
		relay.client = sender;
		hear(bytes, (size_t)n);
	}
	if (relay.lose_every && ++relay.n_passed % relay.lose_every == 0) {
		relay.n_lost++;
		return;
	}
	for (int i = 0; i < (relay.lose_every && relay.n_passed % 20 == 0 ? 2 : 1); i++)
		(void)!sendto(to, bytes, (size_t)n, MSG_NOSIGNAL,
			      is_told ? (struct sockaddr *)&relay.client : NULL,
			      is_told ? sizeof relay.client : 0);
}

static void on_relay(struct ev_loop *l, ev_io *io, int revents)
{
	(void)l, (void)revents;
	if (io == &relay.from_near)
		relay_pass(relay.near, relay.far, false);
	else
		relay_pass(relay.far, relay.near, true);
}

static void relay_join(int near)
{
	relay.near = near;
	relay.far = dial_server();
	ck_assert_int_eq(fcntl(relay.near, F_SETFL, O_NONBLOCK), 0);
	ev_io_init(&relay.from_near, on_relay, relay.near, EV_READ);
	ev_io_init(&relay.from_far, on_relay, relay.far, EV_READ);
	ev_io_start(loop, &relay.from_near);
	ev_io_start(loop, &relay.from_far);
}

static void on_relay_accept(struct ev_loop *l, ev_io *io, int revents)
{
	(void)revents;
	ev_io_stop(l, io);
	relay_join(accept(relay.listener, NULL, NULL));
}

static void relay_start(char address[64], int by, unsigned lose_every)
{
	struct sockaddr_in at = address_of(":0");
	socklen_t size = sizeof at;
	int fd;

	relay = (struct relay){ .type = by == LINK_TLS ? SOCK_STREAM : SOCK_DGRAM,
				.lose_every = lose_every,
				.listener = -1 };
	fd = socket(AF_INET, relay.type | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&at, &size), 0);
	(void)snprintf(address, 64, "127.0.0.1:%u", ntohs(at.sin_port));
	if (by == LINK_QUIC) {
		relay_join(fd);
		return;
	}
	relay.listener = fd;
	ck_assert_int_eq(listen(fd, 1), 0);
	ev_io_init(&relay.accepting, on_relay_accept, fd, EV_READ);
	ev_io_start(loop, &relay.accepting);
}

static void relay_stop(void)
{
	ev_io_stop(loop, &relay.from_near);
	ev_io_stop(loop, &relay.from_far);
	(void)close(relay.near);
	(void)close(relay.far);
	if (relay.listener >= 0)
		(void)close(relay.listener);
	for (unsigned i = 0; i < relay.n_heard; i++)
		free(relay.heard[i]);
}

static void dial_to(const char *address)
{
	struct cell_error err;

	ck_assert_ok(link_connect(&client.link, loop, (enum link_transport)transport, address,
				  &client.identity, &events, &client, &err),
		     &err);
	run_until((client.is_up && server.is_up) || client.is_down);
	ck_assert_msg(!client.is_down, "%s", client.why.text);
}

static void exchange(size_t len)
{
	client.to_send = server.to_send = len;
	send_while_room(&client);
	send_while_room(&server);
	run_until(client.n_received[1] == len && server.n_received[1] == len);
	ck_assert(!client.is_garbled && !server.is_garbled);
}

/* ---- claims -----------------------------------------------------------------------------
 */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(what_the_network_loses_is_sent_again)
{
	char address[64];

	transport = LINK_QUIC;
	relay_start(address, transport, 50);
	dial_to(address);
	exchange(6 << 20);
	ck_assert_uint_ge(relay.n_lost, 10);
	link_close(client.link, "done");
	run_until(client.is_down && server.is_down);
	relay_stop();
}

static void on_waited(struct ev_loop *, ev_timer *, int)
{
}

static void run_for(double seconds)
{
	ev_timer timer;

	ev_timer_init(&timer, on_waited, seconds, 0);
	ev_now_update(loop);
	ev_timer_start(loop, &timer);
	run_until(!ev_is_active(&timer));
}

/* Whether the server is silent while it gets four small messages, 4 ms apart. */
static bool takes_in_silence(void)
{
	unsigned before = relay.n_answers;

	for (int i = 0; i < 4; i++) {
		send_bytes(&client, 1, 100);
		run_until(server.n_received[1] == client.n_sent[1]);
		run_for(0.004);
	}
	return relay.n_answers == before;
}

/* A busy machine can spoil a try, and can make the link count as lossy for 10 s. */
TEST(small_messages_get_no_packet_that_only_acknowledges)
{
	char address[64];
	int n_tries = 0;

	transport = LINK_QUIC;
	relay_start(address, transport, 0);
	dial_to(address);
	while (!takes_in_silence()) {
		ck_assert_int_lt(++n_tries, 400);
		run_for(0.1);
	}
	link_close(client.link, "done");
	run_until(client.is_down && server.is_down);
	relay_stop();
}

TEST(a_lost_last_packet_is_sent_again, .from = 2, .to = 6)
{
	char address[64];

	transport = LINK_QUIC;
	relay_start(address, transport, 0);
	dial_to(address);
	relay.lose_every = (unsigned)_i + 1;
	for (size_t len = 100; len <= 2000; len += 100) {
		send_bytes(&client, 1, 100);
		run_until(server.n_received[1] == len);
		send_bytes(&server, 2, 100);
		run_until(client.n_received[2] == len);
	}
	ck_assert(!client.is_garbled && !server.is_garbled);
	ck_assert_uint_ge(relay.n_lost, 5);
	relay.lose_every = 0;
	link_close(client.link, "done");
	run_until(client.is_down && server.is_down);
	relay_stop();
}

static bool is_refused;

static bool on_key_again(void *userdata, struct link *link, const uint8_t *key)
{
	(void)userdata, (void)link, (void)key;
	ck_abort_msg("a recording has proved to have a key");
}

static void on_down_again(void *userdata, struct link *link, const struct cell_error *why)
{
	(void)userdata, (void)link, (void)why;
	is_refused = true;
}

static bool on_accept_again(void *userdata, struct link *link,
			    const struct link_events **ret_events, void **ret_userdata)
{
	static const struct link_events again = { .on_key = on_key_again,
						  .on_down = on_down_again };

	if (!server.link && !server.is_down)
		return on_accept(userdata, link, ret_events, ret_userdata);
	*ret_events = &again;
	return true;
}

static void check_nothing_is_plain(void)
{
	uint8_t plain[16];

	for (size_t i = 0; i < sizeof plain; i++)
		plain[i] = byte_at(1, i);
	ck_assert_uint_gt(relay.n_heard, 0);
	for (unsigned i = 0; i < relay.n_heard; i++)
		ck_assert_ptr_null(
			memmem(relay.heard[i], relay.heard_len[i], plain, sizeof plain));
}

TEST(who_plays_back_what_it_heard_gets_nowhere,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	char address[64];

	transport = _i;
	link_listener_close(listener);
	ck_assert_int_eq(link_listen(&listener, loop, "127.0.0.1:0", &server.identity,
				     on_accept_again, NULL, NULL),
			 0);
	relay_start(address, transport, 0);
	dial_to(address);
	send_bytes(&client, 1, 1000);
	run_until(server.n_received[1] == 1000);
	link_close(client.link, "done");
	run_until(client.is_down && server.is_down);
	check_nothing_is_plain();
	if (transport == LINK_TLS) {
		ev_io_stop(loop, &relay.from_far);
		(void)close(relay.far);
		relay.far = dial_server();
	}
	/* From the same address, while its token is good. */
	is_refused = false;
	for (unsigned i = 0; i < relay.n_heard; i++)
		(void)!send(relay.far, relay.heard[i], relay.heard_len[i], MSG_NOSIGNAL);
	if (transport == LINK_TLS)
		run_until(is_refused);
	else
		run_until(recv(relay.far, address, sizeof address, 0) > 0);
	ck_assert_uint_eq(server.n_received[1], 1000);
	relay_stop();
}

/* The loopback device of a network of our own, with an address as other hosts have them. */
static bool network_make(const char *address)
{
	struct ifreq request = { .ifr_name = "lo" };
	struct sockaddr_in at = { .sin_family = AF_INET };
	int fd;

	if (unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0)
		return false;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	request.ifr_flags = IFF_UP;
	ck_assert_int_eq(ioctl(fd, SIOCSIFFLAGS, &request), 0);
	(void)strcpy(request.ifr_name, "lo:1");
	ck_assert_int_eq(inet_pton(AF_INET, address, &at.sin_addr), 1);
	memcpy(&request.ifr_addr, &at, sizeof at);
	ck_assert_int_eq(ioctl(fd, SIOCSIFADDR, &request), 0);
	(void)close(fd);
	return true;
}

/* Where a namespace is not permitted, the loopback device has other addresses, too. */
TEST(a_host_answers_from_the_address_it_was_asked_at,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	char address[64];
	bool is_real;

	transport = _i;
	is_real = network_make("10.9.9.9");
	link_listener_close(listener);
	ck_assert_int_eq(link_listen(&listener, loop, is_real ? "0.0.0.0:0" : "127.0.0.2:0",
				     &server.identity, on_accept, NULL, NULL),
			 0);
	(void)snprintf(address, sizeof address, "%s%s", is_real ? "10.9.9.9" : "127.0.0.2",
		       strchr(link_listener_address(listener), ':'));
	dial_to(address);
	ck_assert_str_eq(link_address(client.link), address);
	exchange(4 << 20);
}

TEST(ipv6_is_as_good, .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	struct cell_error err;

	transport = _i;
	link_listener_close(listener);
	listener = NULL;
	if (link_listen(&listener, loop, "[::1]:0", &server.identity, on_accept, NULL, &err) <
	    0) {
		ck_assert_int_eq(err.code, -EADDRNOTAVAIL); /* a machine without */
		return;
	}
	dial_to(link_listener_address(listener));
	exchange(1 << 20);
}
