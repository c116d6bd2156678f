#include "socket.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define EVENTS_MAX 64

struct request {
	char text[BENCH_TEXT_BYTES];
	uint64_t number;
};

static int must(long r, const char *what)
{
	if (r < 0)
		bench_die("%s: %s", what, strerror(errno));
	return (int)r;
}

static int socket_make(const struct scale_side *side, struct sockaddr_un *ret_address)
{
	*ret_address = (struct sockaddr_un){ .sun_family = AF_UNIX };
	(void)snprintf(ret_address->sun_path, sizeof ret_address->sun_path, "%s/echo",
		       side->rundir);
	return must(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0), "socket");
}

static void watch(int poll_fd, int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	(void)must(epoll_ctl(poll_fd, EPOLL_CTL_ADD, fd, &event), "epoll_ctl");
}

static void answer(int fd)
{
	char reply[BENCH_REPLY_BYTES + 1];
	struct request request;

	if (read(fd, &request, sizeof request) != sizeof request) {
		(void)close(fd);
		return;
	}
	bench_answer(reply, request.text, request.number);
	(void)send(fd, reply, BENCH_REPLY_BYTES, MSG_NOSIGNAL);
}

static _Noreturn void serve(int listener)
{
	struct epoll_event events[EVENTS_MAX];
	int poll_fd = must(epoll_create1(EPOLL_CLOEXEC), "epoll_create1");
	struct rlimit files;

	(void)must(getrlimit(RLIMIT_NOFILE, &files), "getrlimit");
	files.rlim_cur = files.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &files);
	watch(poll_fd, listener);
	for (;;) {
		int n = epoll_wait(poll_fd, events, EVENTS_MAX, -1);

		for (int i = 0; i < n; i++)
			if (events[i].data.fd == listener)
				watch(poll_fd,
				      must(accept4(listener, NULL, NULL, SOCK_CLOEXEC),
					   "accept"));
			else
				answer(events[i].data.fd);
	}
}

pid_t socket_serve(const struct scale_side *side)
{
	struct sockaddr_un address;
	int listener = socket_make(side, &address);
	pid_t parent = getpid();
	pid_t pid;

	(void)must(bind(listener, (struct sockaddr *)&address, sizeof address), "bind");
	(void)must(listen(listener, SOMAXCONN), "listen");
	pid = must(fork(), "fork");
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(1);
		serve(listener);
	}
	(void)close(listener);
	return pid;
}

void socket_ask(const struct scale_side *side)
{
	static uint64_t number;
	static int fd = -1;
	struct request request = { .number = ++number };
	char reply[BENCH_REPLY_BYTES];

	if (fd < 0) {
		struct sockaddr_un address;

		fd = socket_make(side, &address);
		(void)must(connect(fd, (struct sockaddr *)&address, sizeof address),
			   "connect");
	}
	memcpy(request.text, BENCH_TEXT, BENCH_TEXT_BYTES);
	(void)must(write(fd, &request, sizeof request), "write");
	bench_check(reply, (size_t)must(read(fd, reply, sizeof reply), "read"), number);
}
