/*
 * A Unix stream socket with protobuf-c and an arena, blocking: what one writes without
 * any library. Pipelined, 128 requests leave in one write, and so do their replies.
 *
 * `relays` has two processes between them, linked by TCP, that do nothing but pass the bytes:
 * what the machine charges for the way that calls take through two gateways.
 */
#include "bench.h"
#include "frames.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

struct unix_peer {
	struct frames frames;
	int fds[2]; /* client, server */
	int fd;     /* that of this process */
};

static void unix_prepare(struct bench_pair *pair)
{
	struct unix_peer *peer = calloc(1, sizeof *peer);

	if (!peer || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, peer->fds) < 0)
		bench_die("socketpair: %s", strerror(errno));
	frames_init(&peer->frames);
	pair->state = peer;
}

/* ---- relays ------------------------------------------------------------------------ */

static void tcp_pair(int ret_fds[2])
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr = { htonl(INADDR_LOOPBACK) } };
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
	socklen_t size = sizeof address;

	ret_fds[0] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (bind(listener, (struct sockaddr *)&address, size) < 0 ||
	    listen(listener, 1) < 0 ||
	    getsockname(listener, (struct sockaddr *)&address, &size) < 0 ||
	    connect(ret_fds[0], (struct sockaddr *)&address, size) < 0 ||
	    (ret_fds[1] = accept(listener, NULL, NULL)) < 0)
		bench_die("a TCP connection: %s", strerror(errno));
	for (int i = 0; i < 2; i++)
		(void)setsockopt(ret_fds[i], IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
	(void)close(listener);
}

/* Whichever has something, the other gets it. */
static __attribute__((noreturn)) void relay_run(int fds[2])
{
	struct pollfd wait[2] = { { fds[0], POLLIN, 0 }, { fds[1], POLLIN, 0 } };
	static uint8_t bytes[65536];

	for (;;) {
		if (poll(wait, 2, -1) < 0)
			_exit(1);
		for (int i = 0; i < 2; i++) {
			ssize_t n = wait[i].revents ? read(fds[i], bytes, sizeof bytes) : 0;

			if (wait[i].revents &&
			    (n <= 0 || write(fds[!i], bytes, (size_t)n) != n))
				_exit(0);
		}
	}
}

static void relay_start(struct bench_pair *pair, int one, int other)
{
	pid_t parent = getpid(), pid = fork();

	if (pid < 0)
		bench_die("fork: %s", strerror(errno));
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(1);
		relay_run((int[]){ one, other });
	}
	bench_account(pair, pid);
	(void)close(one);
	(void)close(other);
}

static void relays_prepare(struct bench_pair *pair)
{
	struct unix_peer *peer;
	int there[2], link[2];

	unix_prepare(pair);
	peer = pair->state;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, there) < 0)
		bench_die("socketpair: %s", strerror(errno));
	tcp_pair(link);
	relay_start(pair, peer->fds[1], link[0]);
	relay_start(pair, link[1], there[0]);
	peer->fds[1] = there[1];
}

/* ---- both -------------------------------------------------------------------------- */

static void unix_connect(struct bench_pair *pair)
{
	struct unix_peer *peer = pair->state;

	peer->fd = peer->fds[0];
}

size_t stream_write(struct frames *frames, const uint8_t *bytes, size_t len)
{
	ssize_t n = write(((struct unix_peer *)frames)->fd, bytes, len);

	if (n < 0)
		bench_die("write: %s", strerror(errno));
	return (size_t)n;
}

size_t stream_read(struct frames *frames, uint8_t *bytes, size_t len)
{
	ssize_t n = read(((struct unix_peer *)frames)->fd, bytes, len);

	if (n <= 0)
		bench_die("read: %s", n < 0 ? strerror(errno) : "the peer is gone");
	return (size_t)n;
}

static void unix_serve(struct bench_pair *pair)
{
	struct unix_peer *peer = pair->state;

	peer->fd = peer->fds[1];
	bench_ready(pair);
	frames_serve(&peer->frames);
}

static const struct bench_variant variants[] = {
	{ .name = "unix",
	  .prepare = unix_prepare,
	  .serve = unix_serve,
	  .connect = unix_connect,
	  .call = frames_call,
	  .pipeline = frames_pipeline,
	  .store = frames_store },
	{ .name = "relays",
	  .prepare = relays_prepare,
	  .serve = unix_serve,
	  .connect = unix_connect,
	  .call = frames_call,
	  .pipeline = frames_pipeline,
	  .store = frames_store },
};

BENCH_MAIN(variants)
