#include "activate.h"

#include "../cellcore/broker.h"
#include "../cellcore/connect.h"
#include "dialer.h"

#include <cell/internal/clock.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Clients accepted from one socket in one turn of the loop. */
#define ACCEPTS_PER_TURN 32
#define LISTEN_BACKLOG 64
#define ACCEPT_AGAIN_S 0.5

struct activation {
	struct list in_daemon;
	struct launch *launch;
	struct kernel_cell *cell; /* NULL: the client names it */
	int listener;
	ev_io on_client;
	ev_timer again;
	char path[RUNDIR_PATH_MAX];
};

static void activate_client(struct activation *activation, int fd)
{
	struct launch *launch = activation->launch;
	struct sock_creds creds;
	struct cell_error err = { 0 };
	struct kernel_request *request;

	if (daemon_peer(&launch->daemon, fd, &creds, &err) < 0) {
		stream_refuse(fd, &err);
		(void)close(fd);
		return;
	}
	if (!activation->cell) {
		(void)dialer_new(launch, fd, creds.uid);
		return;
	}
	request = stream_request(&launch->daemon, activation->cell->name, fd, creds.uid);
	if (request)
		broker_submit(&launch->daemon.kernel, request, clock_ns(CLOCK_MONOTONIC));
}

static void on_client(struct ev_loop *loop, ev_io *io, int)
{
	struct activation *activation = list_entry(io, struct activation, on_client);
	struct launch *launch = activation->launch;
	struct cell_error err = { 0 };
	int fd, r = 0;

	for (int n = 0; n < ACCEPTS_PER_TURN; n++) {
		r = sock_accept(&fd, activation->listener, &err);
		if (r != 0)
			break;
		activate_client(activation, fd);
	}
	if (r < 0) {
		cell_log(CELL_LOG_WARN, "activate", "accept_failed", "path=\"%s\" reason=\"%s\"",
			 activation->path, err.text);
		ev_io_stop(loop, io);
		ev_timer_start(loop, &activation->again);
	}
	daemon_settle(&launch->daemon);
}

static void on_again(struct ev_loop *loop, ev_timer *timer, int)
{
	struct activation *activation = list_entry(timer, struct activation, again);

	ev_io_start(loop, &activation->on_client);
}

static bool serves_others(const struct cell_manifest *manifest)
{
	return manifest && (manifest->serves_any_uid || manifest->n_serves_uids > 0);
}

/* Only a cell that serves other users gets a public socket. Every uid is checked anyway. */
static mode_t activation_mode(const struct kernel_cell *cell)
{
	const struct kernel_revision *revision;

	if (!cell)
		return 0600;
	list_walk(revision, &cell->revisions, struct kernel_revision, in_cell)
		if (serves_others(revision->manifest))
			return 0666;
	return serves_others(cell->manifest) ? 0666 : 0600;
}

static struct activation *activation_new(struct launch *launch, struct kernel_cell *cell,
					 int listener, struct cell_error *err)
{
	struct activation *activation = calloc(1, sizeof *activation);
	int r = 0;

	if (!activation) {
		(void)cell_fail(err, -ENOMEM, "no memory");
		return NULL;
	}
	activation->listener = listener;
	if (cell)
		(void)rundir_path(&launch->rundir, activation->path, "cells/%s.sock", cell->name);
	else
		(void)rundir_path(&launch->rundir, activation->path, "connect.sock");
	if (listener < 0)
		r = sock_listen(&activation->listener, activation->path, SOCK_STREAM,
				activation_mode(cell), LISTEN_BACKLOG, err);
	if (r < 0) {
		free(activation);
		return NULL;
	}
	return activation;
}

struct activation *activate_open(struct launch *launch, struct kernel_cell *cell, int listener)
{
	struct cell_error err = { 0 };
	struct activation *activation = activation_new(launch, cell, listener, &err);

	if (!activation) {
		cell_log(CELL_LOG_WARN, "activate", "listen_failed", "cell_name=%s reason=\"%s\"",
			 cell ? cell->name : "*", QUOTED(err.text));
		return NULL;
	}
	activation->launch = launch;
	activation->cell = cell;
	list_append(&launch->activations, &activation->in_daemon);
	ev_timer_init(&activation->again, on_again, ACCEPT_AGAIN_S, 0);
	ev_io_init(&activation->on_client, on_client, activation->listener, EV_READ);
	ev_io_start(launch->daemon.loop, &activation->on_client);
	return activation;
}

void activate_update(struct activation *activation)
{
	(void)chmod(activation->path, activation_mode(activation->cell));
}

int activate_listener(const struct launch *launch, const struct kernel_cell *cell)
{
	const struct activation *activation;

	list_walk(activation, &launch->activations, struct activation, in_daemon)
		if (activation->cell == cell)
			return activation->listener;
	return -1;
}

void activate_close(struct activation *activation)
{
	ev_io_stop(activation->launch->daemon.loop, &activation->on_client);
	ev_timer_stop(activation->launch->daemon.loop, &activation->again);
	(void)close(activation->listener);
	(void)unlink(activation->path);
	list_unlink(&activation->in_daemon);
	free(activation);
}
