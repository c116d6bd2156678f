/* Orders while it runs: a line in, a line out, on standard input and at a Unix socket. */
#include "cmd_chaos.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#define LINE_SIZE   512
#define TALKERS_MAX 16

/* Somebody who gives orders. */
struct talker {
	struct console *console;
	ev_io io;
	int answers; /* where they go */
	size_t len;
	char line[LINE_SIZE];
};

struct console {
	struct chaos *chaos;
	struct talker talkers[TALKERS_MAX]; /* the first is standard input */
	ev_io io;
	char path[sizeof((struct sockaddr_un *)0)->sun_path];
};

static void talker_stop(struct talker *talker)
{
	if (!ev_is_active(&talker->io))
		return;
	ev_io_stop(talker->console->chaos->loop, &talker->io);
	if (talker->io.fd != STDIN_FILENO)
		(void)close(talker->io.fd);
	talker->len = 0;
}

static void answer(struct talker *talker, const char *line)
{
	char out[FAULTS_STATUS_SIZE];
	struct cell_error err;
	int r = chaos_order(talker->console->chaos, line, &err);
	int n;

	if (r == FAULTS_STATUS)
		faults_status(&talker->console->chaos->faults, out);
	else
		(void)snprintf(out, sizeof out - 1, r < 0 ? "error: %s" : "ok", err.text);
	n = (int)strlen(out);
	out[n++] = '\n';
	(void)!write(talker->answers, out, (size_t)n);
}

static void on_talk(struct ev_loop *, ev_io *io, int)
{
	struct talker *talker = io->data;
	ssize_t n = read(io->fd, talker->line + talker->len, LINE_SIZE - 1 - talker->len);

	if (n <= 0) {
		if (n == 0 || errno != EAGAIN)
			talker_stop(talker);
		return;
	}
	talker->len += (size_t)n;
	talker->line[talker->len] = 0;
	for (char *end; (end = strchr(talker->line, '\n'));) {
		*end = 0;
		if (end > talker->line)
			answer(talker, talker->line);
		talker->len -= (size_t)(end + 1 - talker->line);
		memmove(talker->line, end + 1, talker->len + 1);
	}
	/* No order is as long. */
	if (talker->len == LINE_SIZE - 1)
		talker_stop(talker);
}

static void talker_start(struct console *console, struct talker *talker, int fd, int answers)
{
	talker->console = console;
	talker->answers = answers;
	talker->len = 0;
	ev_io_init(&talker->io, on_talk, fd, EV_READ);
	talker->io.data = talker;
	ev_io_start(console->chaos->loop, &talker->io);
}

static void on_talker(struct ev_loop *, ev_io *io, int)
{
	struct console *console = io->data;
	int fd = accept4(io->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	for (size_t i = 1; fd >= 0 && i < TALKERS_MAX; i++) {
		if (!ev_is_active(&console->talkers[i].io)) {
			talker_start(console, &console->talkers[i], fd, fd);
			return;
		}
	}
	if (fd >= 0)
		(void)close(fd);
}

static int name_socket(struct sockaddr_un *ret, const char *path, struct cell_error *err)
{
	*ret = (struct sockaddr_un){ .sun_family = AF_UNIX };
	if ((size_t)snprintf(ret->sun_path, sizeof ret->sun_path, "%s", path) >=
	    sizeof ret->sun_path)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a socket's path has at most %zu bytes: '%.80s'",
				 sizeof ret->sun_path - 1, path);
	return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
}

static int socket_open(struct console *console, const char *path, struct cell_error *err)
{
	struct sockaddr_un name;
	int fd = name_socket(&name, path, err), r = 0;
	mode_t mask;

	if (fd < 0)
		return fd;
	/* Only its owner may give orders. */
	mask = umask(077);
	if (bind(fd, (struct sockaddr *)&name, sizeof name) < 0 ||
	    listen(fd, TALKERS_MAX) < 0)
		r = -errno;
	(void)umask(mask);
	if (r < 0) {
		(void)close(fd);
		return cell_fail(err, r, "taking orders at '%s': %s", path, strerror(-r));
	}
	(void)snprintf(console->path, sizeof console->path, "%s", path);
	ev_io_init(&console->io, on_talker, fd, EV_READ);
	console->io.data = console;
	ev_io_start(console->chaos->loop, &console->io);
	return 0;
}

int console_open(struct console **ret_console, struct chaos *chaos, const char *path,
		 struct cell_error *err)
{
	struct console *console = calloc(1, sizeof *console);
	int r;

	if (!console)
		return cell_fail(err, -ENOMEM, "taking orders");
	console->chaos = chaos;
	/* In the background of a terminal, reading fails rather than stops us. */
	(void)signal(SIGTTIN, SIG_IGN);
	talker_start(console, &console->talkers[0], STDIN_FILENO, STDOUT_FILENO);
	r = path ? socket_open(console, path, err) : 0;
	if (r < 0) {
		console_close(console);
		return r;
	}
	*ret_console = console;
	return 0;
}

void console_close(struct console *console)
{
	if (!console)
		return;
	for (size_t i = 0; i < TALKERS_MAX; i++)
		if (console->talkers[i].console)
			talker_stop(&console->talkers[i]);
	if (console->path[0]) {
		ev_io_stop(console->chaos->loop, &console->io);
		(void)close(console->io.fd);
		(void)unlink(console->path);
	}
	free(console);
}

int console_tell(const char *path, const char *line, struct cell_error *err)
{
	char text[FAULTS_STATUS_SIZE] = "";
	struct sockaddr_un name;
	int fd = name_socket(&name, path, err);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "r+e");
	int r = 0;

	if (!file)
		return fd < 0 ? fd : -errno;
	if (connect(fd, (struct sockaddr *)&name, sizeof name) < 0)
		r = cell_fail(err, CELL_UNAVAILABLE,
			      "cannot reach the control socket '%s': %s", path,
			      strerror(errno));
	else if (dprintf(fd, "%s\n", line) < 0 || !fgets(text, sizeof text, file))
		r = cell_fail(err, CELL_UNAVAILABLE, "'%s' does not answer", path);
	(void)fclose(file);
	text[strcspn(text, "\n")] = 0;
	if (strncmp(text, "error: ", 7) == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", text + 7);
	if (!r && strcmp(text, "ok") != 0)
		puts(text);
	return r;
}
