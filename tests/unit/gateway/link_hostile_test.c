/*
 * Links and those who mean no good, or are not well: floods, garbage, silence,
 * death.
 */
#include "link_ends.h"

#include <arpa/inet.h>
#include <cell/internal/clock.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "chance.h"
#include "test.h"

/* ---- a clock that tests turn ----------------------------------------------------------- */

static long turned_s;

/* The one that libev and the gateway call. */
int clock_gettime(clockid_t id, struct timespec *ret_time)
{
	int r = (int)syscall(SYS_clock_gettime, id, ret_time);

	ret_time->tv_sec += turned_s;
	return r;
}

/* ---- a listener that takes everybody ----------------------------------------------------
 */

static struct crowd {
	int n_now, n_most, n_up, n_down;
	int n_silent; /* of those that went down: they never said a thing */
} crowd;

static void on_crowd_up(void *userdata, struct link *link)
{
	(void)userdata, (void)link;
	crowd.n_up++;
}

static size_t on_crowd_bytes(void *userdata, struct link *link, unsigned lane,
			     const uint8_t *bytes, size_t len)
{
	(void)userdata, (void)link, (void)lane, (void)bytes;
	return len;
}

static bool on_crowd_key(void *userdata, struct link *link, const uint8_t *key)
{
	(void)userdata, (void)link, (void)key;
	return true;
}

static void on_crowd_down(void *userdata, struct link *link, const struct cell_error *why)
{
	(void)userdata, (void)link;
	crowd.n_silent += strstr(why->text, ": no answer within 5000 ms") != NULL;
	crowd.n_down++;
	crowd.n_now--;
}

static const struct link_events crowd_events = {
	.on_key = on_crowd_key,
	.on_up = on_crowd_up,
	.on_bytes = on_crowd_bytes,
	.on_down = on_crowd_down,
};

static bool on_crowd(void *userdata, struct link *link, const struct link_events **ret_events,
		     void **ret_userdata)
{
	(void)userdata, (void)link, (void)ret_userdata;
	*ret_events = &crowd_events;
	crowd.n_now++;
	crowd.n_most = crowd.n_now > crowd.n_most ? crowd.n_now : crowd.n_most;
	return true;
}

static void setup_crowd(void)
{
	struct cell_error err;

	setup();
	link_listener_close(listener);
	crowd = (struct crowd){ 0 };
	ck_assert_ok(link_listen(&listener, loop, "127.0.0.1:0", &server.identity, on_crowd,
				 NULL, &err),
		     &err);
}

/* A bare socket, connected to the listener. */
static int dial_bare(int type)
{
	struct sockaddr_in to = { .sin_family = AF_INET,
				  .sin_addr = { htonl(INADDR_LOOPBACK) } };
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);

	to.sin_port = htons((uint16_t)atoi(strchr(link_listener_address(listener), ':') + 1));
	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
	return fd;
}

static void dial_and_leave(int by)
{
	int n_up = crowd.n_up;

	transport = by;
	client.is_up = client.is_down = false;
	dial();
	run_until(client.is_up && crowd.n_up > n_up);
	link_close(client.link, "seen enough");
	run_until(client.is_down);
}

/* ---- claims: strangers ------------------------------------------------------------------
 */

TEST_DEFAULTS(.before = setup_crowd, .after = teardown);

TEST(garbage_costs_its_sender_the_connection)
{
	uint8_t bytes[1400];
	int udp = dial_bare(SOCK_DGRAM), fds[8];

	for (int i = 0; i < 8; i++) {
		fds[i] = dial_bare(SOCK_STREAM);
		memset(bytes, i * 37, sizeof bytes);
		if (i & 1) /* begins as a hello of TLS does */
			memcpy(bytes, "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11);
		ck_assert_int_eq(send(fds[i], bytes, sizeof bytes, 0), sizeof bytes);
	}
	for (int i = 0; i < 2000; i++) {
		draw_bytes(bytes, sizeof bytes);
		if (i & 1) /* begins as a first packet of QUIC does, with ids of 16 bytes */
			memcpy(bytes, "\xc3\x00\x00\x00\x01\x10", 6);
		(void)!send(udp, bytes, i & 2 ? sizeof bytes : draw(1400), 0);
		if (i % 50 == 0)
			ev_run(loop, EVRUN_NOWAIT);
	}
	turned_s +=
		1 + LINK_HANDSHAKE_TIMEOUT_MS / 1000; /* one may look like the first half */
	run_until(crowd.n_down == 8);
	ck_assert_int_eq(crowd.n_now, 0);
	ck_assert_int_eq(crowd.n_up, 0);
	for (int i = 0; i < 8; i++)
		(void)close(fds[i]);
	(void)close(udp);
	dial_and_leave(LINK_TLS);
	dial_and_leave(LINK_QUIC);
}

TEST(strangers_who_say_nothing_hold_nobody_up)
{
	int fds[3 * LINK_STRANGERS_MAX];

	for (int i = 0; i < 3 * LINK_STRANGERS_MAX; i++) {
		fds[i] = dial_bare(SOCK_STREAM);
		ev_run(loop, EVRUN_NOWAIT);
	}
	run_until(crowd.n_now + crowd.n_down == 3 * LINK_STRANGERS_MAX);
	ck_assert_int_le(crowd.n_most, LINK_STRANGERS_MAX + 16);
	dial_and_leave(LINK_TLS);
	dial_and_leave(LINK_QUIC);
	ck_assert_int_gt(crowd.n_now, 0);
	turned_s += 1 + LINK_HANDSHAKE_TIMEOUT_MS / 1000;
	run_until(crowd.n_now == 0);
	ck_assert_int_gt(crowd.n_silent, 0);
	for (int i = 0; i < 3 * LINK_STRANGERS_MAX; i++)
		(void)close(fds[i]);
}

/* ---- claims: the other end --------------------------------------------------------------
 */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(where_nobody_listens_is_said_at_once, .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	char address[64];

	transport = _i;
	(void)snprintf(address, sizeof address, "%s", link_listener_address(listener));
	dial();
	link_listener_close(listener);
	listener = NULL;
	run_until(client.is_down);
	ck_assert_int_eq(client.why.code, CELL_UNAVAILABLE);
	ck_assert_msg(strncmp(client.why.text, address, strlen(address)) == 0, "%s",
		      client.why.text);
}

TEST(two_seconds_of_standstill_end_nothing, .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	transport = _i;
	dial_up();
	turned_s += 2;
	send_bytes(&client, 1, 1000);
	run_until(server.n_received[1] == 1000);
	turned_s += 2;
	send_bytes(&server, 1, 1000);
	run_until(client.n_received[1] == 1000);
	ck_assert(!client.is_down && !server.is_down);
}

/* The server has a loop of its own, which stands still. */
TEST(who_does_not_read_costs_a_bounded_amount,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	struct ev_loop *others = ev_loop_new(EVFLAG_AUTO);
	struct cell_error err;

	transport = _i;
	link_listener_close(listener);
	ck_assert_int_eq(link_listen(&listener, others, "127.0.0.1:0", &server.identity,
				     on_accept, NULL, &err),
			 0);
	dial();
	while (!client.is_up || !server.is_up) {
		ev_run(loop, EVRUN_NOWAIT);
		ev_run(others, EVRUN_NOWAIT);
	}
	client.to_send = 30 << 20;
	for (int i = 0; i < 50; i++) {
		send_while_room(&client);
		ev_run(loop, EVRUN_NOWAIT);
	}
	ck_assert_uint_eq(link_room(client.link), 0);
	ck_assert_uint_gt(client.to_send, 10 << 20);

	/* It goes on where it was. */
	while (server.n_received[1] < 30 << 20) {
		ev_run(loop, EVRUN_NOWAIT);
		ev_run(others, EVRUN_NOWAIT);
	}
	ck_assert(!server.is_garbled);

	/* Who sends without asking for room loses the link, not the process. */
	for (int i = 0; i < 4000 && !client.is_down; i++) {
		send_bytes(&client, 1, 8192);
		ev_run(loop, EVRUN_NOWAIT);
	}
	ck_assert(client.is_down);
	ck_assert_int_eq(client.why.code, CELL_RESOURCE_EXHAUSTED);
	link_close(server.link, "the test is over");
	link_listener_close(listener);
	listener = NULL;
	ev_run(others, 0);
	ev_loop_destroy(others);
}

/* The listener in a process of its own. Its address comes through a pipe. */
static pid_t server_fork(char address[64], const char *at)
{
	int ends[2];
	pid_t pid;

	ck_assert_int_eq(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		loop = ev_loop_new(EVFLAG_AUTO);
		if (link_listen(&listener, loop, at, &server.identity, on_crowd, NULL, NULL) <
		    0)
			_exit(1);
		(void)!write(ends[1], link_listener_address(listener), 64);
		ev_run(loop, 0);
		_exit(0);
	}
	ck_assert_int_gt(read(ends[0], address, 64), 0);
	(void)close(ends[0]);
	(void)close(ends[1]);
	return pid;
}

static void server_kill(pid_t pid)
{
	ck_assert_int_eq(kill(pid, SIGKILL), 0);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

static double seconds(void)
{
	return (double)clock_ns(CLOCK_MONOTONIC) / 1e9;
}

TEST(the_death_of_the_other_process_is_seen_within_a_second,
     .from = LINK_QUIC, .to = LINK_TLS + 1)
{
	char address[64];
	pid_t pid = server_fork(address, "127.0.0.1:0");
	double killed_at;

	ck_assert_int_eq(link_connect(&client.link, loop, (enum link_transport)_i, address,
				      &client.identity, &events, &client, NULL),
			 0);
	run_until(client.is_up);
	server_kill(pid);
	killed_at = seconds();
	run_until(client.is_down);
	ck_assert_double_lt(seconds() - killed_at, 1);
	ck_assert_int_eq(client.why.code, CELL_UNAVAILABLE);
}

TEST(a_process_that_was_started_anew_says_so)
{
	char address[64];
	pid_t pid = server_fork(address, "127.0.0.1:0");

	ck_assert_int_eq(link_connect(&client.link, loop, LINK_QUIC, address,
				      &client.identity, &events, &client, NULL),
			 0);
	run_until(client.is_up);
	server_kill(pid);
	pid = server_fork(address, address);
	run_until(client.is_down);
	ck_assert_has(client.why.text, ": it has restarted");
	server_kill(pid);
}
