#include "dialer.h"

#include "../cellcore/broker.h"
#include "../cellcore/connect.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define LINE_TIMEOUT_S 10

static void dialer_free(struct dialer *dialer)
{
	ev_io_stop(dialer->launch->daemon.loop, &dialer->on_bytes);
	ev_timer_stop(dialer->launch->daemon.loop, &dialer->on_late);
	list_unlink(&dialer->in_daemon);
	fd_close(&dialer->fd);
	free(dialer);
}

static void dialer_refuse(struct dialer *dialer, int code)
{
	struct cell_error err = { 0 };

	(void)cell_fail(&err, code, "connect.sock needs a line first: CELL or CELL@NODE");
	stream_refuse(dialer->fd, &err);
	dialer_free(dialer);
}

/* Returns 0 when the line is whole, -EAGAIN if more must come, or -EPROTO. */
static int line_read(struct dialer *dialer)
{
	size_t len = strlen(dialer->line), room = sizeof dialer->line - 1 - len;
	char *at = dialer->line + len, *end;
	ssize_t n = recv(dialer->fd, at, room, MSG_PEEK | MSG_DONTWAIT);

	if (n <= 0)
		return n < 0 && (errno == EAGAIN || errno == EINTR) ? -EAGAIN : -EPROTO;
	end = memchr(at, '\n', (size_t)n);
	if (end)
		n = end + 1 - at;
	if (memchr(at, '\0', (size_t)n) || recv(dialer->fd, at, (size_t)n, MSG_DONTWAIT) != n)
		return -EPROTO;
	if (!end)
		return (size_t)n < room ? -EAGAIN : -EPROTO;
	*end = '\0';
	return 0;
}

static void dialer_submit(struct dialer *dialer)
{
	char *node = dialer->line;
	const char *cell = strsep(&node, "@");
	struct kernel_request *request;

	if (!cell_name_is_valid(cell) || (node && !settings_is_place(node))) {
		dialer_refuse(dialer, CELL_INVALID_ARGUMENT);
		return;
	}
	request = stream_request(&dialer->launch->daemon, cell, dialer->fd, dialer->uid);
	dialer->fd = -1;
	if (request) {
		(void)snprintf(request->node, sizeof request->node, "%s", node ? node : "");
		broker_submit(&dialer->launch->daemon.kernel, request, clock_ns(CLOCK_MONOTONIC));
	}
	dialer_free(dialer);
}

static void on_bytes(struct ev_loop *, ev_io *io, int)
{
	struct dialer *dialer = list_entry(io, struct dialer, on_bytes);
	struct launch *launch = dialer->launch;
	int r = line_read(dialer);

	if (r == 0)
		dialer_submit(dialer);
	else if (r != -EAGAIN)
		dialer_refuse(dialer, CELL_INVALID_ARGUMENT);
	daemon_settle(&launch->daemon);
}

static void on_late(struct ev_loop *, ev_timer *timer, int)
{
	dialer_refuse(list_entry(timer, struct dialer, on_late), CELL_DEADLINE_EXCEEDED);
}

struct dialer *dialer_new(struct launch *launch, int fd, uint32_t uid)
{
	struct dialer *dialer = malloc(sizeof *dialer);

	if (!dialer) {
		fd_close(&fd);
		return NULL;
	}
	*dialer = (struct dialer){ .launch = launch, .fd = fd, .uid = uid };
	list_append(&launch->dialers, &dialer->in_daemon);
	ev_io_init(&dialer->on_bytes, on_bytes, fd, EV_READ);
	ev_io_start(launch->daemon.loop, &dialer->on_bytes);
	ev_timer_init(&dialer->on_late, on_late, LINE_TIMEOUT_S, 0);
	ev_timer_start(launch->daemon.loop, &dialer->on_late);
	return dialer;
}

void dialer_free_all(struct launch *launch)
{
	struct dialer *dialer;

	list_walk(dialer, &launch->dialers, struct dialer, in_daemon)
		dialer_free(dialer);
}
