#include "host.h"

#include "../../runtime/libcell/call/client.h"
#include "../../runtime/libcell/call/describe.h"
#include "forward.h"
#include "ops.h"
#include "services.h"
#include "launch/launch.h"
#include "watcher.h"

#include <cell/defaults.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>

#include <ops.cell.h>

/* A program accepts this much more than the largest message, for the metadata. */
#define METADATA_ROOM_BYTES 1024

static void take_exits(struct host *host)
{
	const bool has_ended = child_reap(&host->child);

	/* The end of a server waits for orphans, too. */
	if (host->port.protocol && host->child.is_told_to_end)
		cell_event_set(&host->news);
	if (!has_ended)
		return;
	/* Its own children may hold the socket open. Its last answers are still read. */
	if (host->program && !host->program->is_broken)
		(void)shutdown(host->program->carrier.fd, SHUT_RD);
	if (host->port.protocol && host->is_registered)
		runtime_stop(host->rt, 0);
	cell_event_set(&host->news);
}

static void take_stop(struct host *host)
{
	if (host->is_registered) {
		cell_loop_stop(host->call);
		return;
	}
	host->is_stopped = true;
	host_hang_up(host);
	cell_event_set(&host->news);
}

static void on_signal(struct ev_loop *, ev_io *io, int)
{
	struct host *host = list_entry(io, struct host, signals);
	struct signalfd_siginfo info;

	if (read(io->fd, &info, sizeof info) != sizeof info)
		return;
	if (info.ssi_signo == SIGCHLD)
		take_exits(host);
	else if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT)
		take_stop(host);
	else
		child_signal(&host->child, (int)info.ssi_signo);
}

static int watch_signals(struct host *host, struct cell_error *err)
{
	const int fd = launch_signals_open(err);

	if (fd < 0)
		return fd;
	ev_io_init(&host->signals, on_signal, fd, EV_READ);
	runtime_io_start(host->rt, &host->signals);
	host->rt->reaps_children = true;
	return 0;
}

static void on_connect(struct ev_loop *, ev_io *io, int)
{
	cell_event_set(&list_entry(io, struct host, listener)->news);
}

static int open_sockets(struct host *host, struct cell_error *err)
{
	const struct socket_folder *folder = &host->folder;
	int fd, r = socket_folder_open(&host->folder, err);

	if (r == 0)
		r = loans_listen(host, err);
	if (r == 0)
		r = sock_listen(&fd, folder->host_socket, SOCK_STREAM, 0600, 1, err);
	if (r < 0)
		return r;
	ev_io_init(&host->listener, on_connect, fd, EV_READ);
	runtime_io_start(host->rt, &host->listener);
	if (setenv("CELL_HOST_SOCKET", folder->host_socket, 1) < 0 ||
	    setenv("CELL_RUNDIR", folder->path, 1) < 0)
		return no_memory(err, "the environment");
	return users_init(&host->users, err)
		       ?: relays_open(&host->relays, host->rt, &host->users,
				      folder->connect_socket, err);
}

/* The host has no work of its own at the end of a batch. It only wants the single write. */
static bool on_batch(void *)
{
	return false;
}

int host_start(struct host *host, struct cell_call *call, char *const *argv)
{
	struct cell_error *err = cell_error_slot(call);
	cell_cleanup(fd_close) int output = -1;
	struct connection *control;
	int r;

	*host = (struct host){ .call = call, .rt = call->root->rt };
	admission_init(&host->admission, call,
		       strtoull(getenv("CELL_MEMORY_MAX") ?: "", NULL, 10));
	loans_init(&host->loans);
	cell_on_batch(call, on_batch, NULL);
	cell_loop_busy_poll(call);
	/* Polling a ring would take the program's CPU, and miss its answer on the socket. */
	host->rt->wake_mode = WAKE_MODE_SLEEP;
	r = watch_signals(host, err);
	/* This also hides the control socket from the program. */
	if (r == 0 && !describe_is_wanted())
		r = runtime_control(host->rt, call, UINT64_MAX, &control);
	if (r == 0)
		r = open_sockets(host, err) ?: assist_open(host);
	if (r == 0)
		r = output_open(&host->output, host->rt, &output, err);
	if (r == 0)
		r = port_open(&host->port, call, &argv);
	/* The manifest alone describes a server on a port. */
	if (r < 0 || (host->port.protocol && describe_is_wanted()))
		return r;
	/* A server that outlives its wrapper becomes our child. */
	if (host->port.protocol)
		(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	return child_start(&host->child, argv, output, err);
}

static void on_broken(void *userdata, const char *text)
{
	struct host *host = userdata;

	if (!host->program->carrier.rx_ended)
		(void)cell_fail(&host->breach, CELL_INTERNAL, "%s", text);
	runtime_stop(host->rt, 0);
}

/* Make FD the host stream. The manifest's limits are for requests, so its hello has others.
 */
static int adopt(struct host *host, int fd, struct cell_error *err)
{
	static const uint64_t channels[] = { UINT64_MAX };
	const struct cell_peer peer = { .cell = host->rt->cell, .node = "", .principal = "" };
	struct runtime *rt = host->rt;
	struct transport *unlisted = transport_get(&rt->transports, TRANSPORT_OTHER, "");
	uint32_t message_max = rt->message_max;
	uint64_t payload_max = rt->payload_max;
	int r;

	cell_assert(unlisted); /* the control connection has made it */
	rt->message_max = CELL_MESSAGE_MAX_BYTES;
	rt->payload_max = 0;
	r = runtime_adopt(rt, &fd, 1, true, CONNECTION_CLIENT, &peer, 0, channels, 1,
			  &host->program, err);
	rt->message_max = message_max;
	rt->payload_max = payload_max;
	if (r < 0)
		return r;
	host->program->transport = unlisted;
	host->program->on_broken = on_broken;
	host->program->userdata = host;
	return 0;
}

/* cellcore ends this wait, after the manifest's ready-timeout. */
static int accept_program(struct host *host, struct cell_error *err)
{
	int fd = -1, r = SOCK_WAIT;

	while (r == SOCK_WAIT) {
		r = cell_event_wait(host->call, &host->news);
		if (r == 0 && (host->is_stopped || host->child.has_ended))
			r = cell_fail(err, CELL_UNAVAILABLE, "the program did not connect");
		if (r == 0)
			r = sock_accept(&fd, host->listener.fd, err);
	}
	watcher_close(host->rt, &host->listener);
	return r < 0 ? r : adopt(host, fd, err);
}

int host_register(struct host *host)
{
	struct cell_call *call = host->call;
	struct cell_error *err = cell_error_slot(call);
	struct services services = { 0 };
	struct ops_schema_report report;
	int r = accept_program(host, err);

	if (r < 0)
		return r;
	loans_accept(host);
	r = ops_ask_schema(host, &report);
	if (r == 0)
		r = services_build(&services, &report, forward_call, cell_arena(call), err);
	if (r == 0)
		r = validation_init(&host->validation, &services,
				    (struct cell_bytes){ .at = report.file_descriptor_set,
							 .len = report.n_file_descriptor_set },
				    forward_checked, cell_arena(call), err);
	for (size_t i = 0; r == 0 && i < services.n; i++)
		r = cell_serve(call, &services.all[i], NULL, host);
	if (r < 0)
		return cell_wrap(err, r, "the program's schema");
	/* libcell has cut the program's limit to that of a message. */
	if (host->program->theirs.message_max == FRAME_MESSAGE_MAX)
		host->program->theirs.message_max += METADATA_ROOM_BYTES;
	ops_take_over(host);
	host->is_registered = true;
	return 0;
}

void host_hang_up(struct host *host)
{
	if (!host->program)
		return;
	host->program->on_broken = NULL;
	connection_break(host->program, CELL_UNAVAILABLE, "the instance ends");
}

void host_deinit(struct host *host)
{
	host_hang_up(host);
	if (host->program)
		connection_unref(host->program);
	host->program = NULL;
	upstreams_close(&host->port.upstreams);
	relays_close(&host->relays);
	output_close(&host->output);
	watcher_close(host->rt, &host->listener);
	watcher_close(host->rt, &host->signals);
	assist_close(host);
	socket_folder_close(&host->folder);
}
