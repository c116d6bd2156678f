/*
 * app-floor ADDRESS: what the wake-ups of a page cost, without any work.
 *
 * Seven processes wake each other as http and the six cells must. Each sleeps in a read of
 * its eventfd, and none polls. There are no messages. The first process serves one connection
 * at a time, and always gives the same reply, which has the size of a page.
 */
#include <arpa/inet.h>
#include <err.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#define OFFERS     8
#define PAGE_BYTES 1300

enum process { HTTP, FRONT, CARTS, RECOMMENDER, CATALOG, SHIPPING, CURRENCY, PROCESSES };

static struct {
	bool is_serial;
	struct {
		int bell;
		enum process caller;
		atomic_int awaited; /* replies; only the last one wakes */
	} of[PROCESSES];
} * shared;

static enum process self;

static void wake(enum process process)
{
	if (eventfd_write(shared->of[process].bell, 1) < 0)
		err(1, "writing an eventfd");
}

static void await(void)
{
	eventfd_t count;

	if (eventfd_read(shared->of[self].bell, &count) < 0)
		err(1, "reading an eventfd");
}

/* Call all processes of SET at once, and wait for them. */
static void call(unsigned set)
{
	shared->of[self].awaited = __builtin_popcount(set);
	for (enum process process = 0; process < PROCESSES; process++) {
		if (set & 1u << process) {
			shared->of[process].caller = self;
			wake(process);
		}
	}
	await();
}

static void page_serial(void)
{
	call(1u << CARTS);
	call(1u << RECOMMENDER);
	for (int i = 0; i < OFFERS; i++)
		call(1u << CATALOG);
	call(1u << SHIPPING);
	for (int i = 0; i <= OFFERS; i++)
		call(1u << CURRENCY);
}

static void page_parallel(void)
{
	call(1u << CARTS | 1u << RECOMMENDER);
	call(1u << CATALOG | 1u << SHIPPING);
	call(1u << CURRENCY);
}

static _Noreturn void serve_calls(void)
{
	for (;;) {
		enum process caller;

		await();
		caller = shared->of[self].caller;
		if (self == RECOMMENDER)
			call(1u << CATALOG);
		else if (self == FRONT && shared->is_serial)
			page_serial();
		else if (self == FRONT)
			page_parallel();
		if (--shared->of[caller].awaited == 0)
			wake(caller);
	}
}

/* A request is small, so one read takes it whole. */
static void serve_connection(int fd)
{
	char request[1024] = "", reply[100 + PAGE_BYTES];
	int size = snprintf(reply, sizeof reply,
			    "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%*s", PAGE_BYTES,
			    PAGE_BYTES, "");

	while (read(fd, request, sizeof request) > 0) {
		shared->is_serial =
			memcmp(request, "GET /serial/", strlen("GET /serial/")) == 0;
		call(1u << FRONT);
		if (send(fd, reply, (size_t)size, MSG_NOSIGNAL) != size)
			return;
	}
}

static int listen_at(char *text)
{
	struct sockaddr_in address = { .sin_family = AF_INET };
	const char *host = strsep(&text, ":");
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (!text || !inet_aton(host, &address.sin_addr))
		errx(2, "the address must be IP:PORT");
	address.sin_port = htons((uint16_t)atoi(text));
	if (bind(fd, (struct sockaddr *)&address, sizeof address) < 0 || listen(fd, 8) < 0)
		err(1, "listening on %s:%s", host, text);
	return fd;
}

static void start(enum process process)
{
	pid_t pid = fork();

	if (pid < 0)
		err(1, "fork");
	if (pid > 0)
		return;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	self = process;
	serve_calls();
}

int main(int argc, char **argv)
{
	int listener;

	if (argc != 2)
		errx(2, "usage: app-floor IP:PORT");
	listener = listen_at(argv[1]);
	shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE,
		      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
		err(1, "mmap");
	for (enum process process = 0; process < PROCESSES; process++)
		shared->of[process].bell = eventfd(0, 0);
	for (enum process process = FRONT; process < PROCESSES; process++)
		start(process);
	for (;;) {
		int fd = accept(listener, NULL, NULL);

		if (fd < 0)
			err(1, "accept");
		serve_connection(fd);
		(void)close(fd);
	}
}
