#include "duo.h"
#include "must.h"

#include "libcell/transport/bell.h"
#include "libcell/call/callstate.h"
#include "libcell/call/loop.h"
#include "libcell/transport/ring.h"
#include "libcell/transport/sock.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <signal.h>
#include <unistd.h>

duo_gateways_fn *duo_gateways;

static void all_channels(struct connection *conn)
{
	memset(conn->channels, 0xff, sizeof conn->channels);
	conn->peer.is_owner = true;
}

static struct trial *trial_shared(void)
{
	void *trial = mmap(NULL, sizeof(struct trial), PROT_READ | PROT_WRITE,
			   MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	must(trial != MAP_FAILED, "mmap");
	return trial;
}

static void on_early_end(int number)
{
	(void)number;
	_exit(0);
}

pid_t duo_fork(void)
{
	sigset_t term, before;
	pid_t pid;

	(void)sigemptyset(&term);
	(void)sigaddset(&term, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &term, &before);
	pid = fork();
	must(pid >= 0, "fork");
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)signal(SIGTERM, on_early_end);
	}
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return pid;
}

static void serve(struct carrier *carrier, struct trial *trial)
{
	struct cell_call *call = cell_open("trial");
	struct cell_peer peer = { .cell = "client", .node = "", .principal = "" };
	struct connection *conn;
	struct cell_error err;

	must(call->root->rt != NULL, "cell_open");
	must(cell_serve(call, &trial_service, &trial_handlers, trial) == 0, "cell_serve");
	must(connection_new(&conn, call->root->rt, carrier, CONNECTION_SERVER, &peer, &err) == 0,
	     err.text);
	all_channels(conn);
	runtime_run(call->root->rt, call->root);
	cell_close(call);
	_exit(0);
}

struct ends {
	int memfd, bells[2], lifeline[2];
};

static void make_ends(struct ends *ends, enum duo_link kind)
{
	struct cell_error err;

	*ends = (struct ends){ .memfd = -1 };
	must(sock_pair(ends->lifeline, kind == DUO_RING ? SOCK_SEQPACKET : SOCK_STREAM, &err) == 0,
	     "sock_pair");
	if (kind != DUO_RING)
		return;
	must(ring_create(&ends->memfd, &err) == 0, "ring_create");
	for (int i = 0; i < 2; i++) {
		ends->bells[i] = bell_create();
		must(ends->bells[i] >= 0, "eventfd");
	}
}

static void open_side(struct carrier *carrier, const struct ends *ends, enum duo_link kind, unsigned side)
{
	struct cell_error err;

	if (kind == DUO_RING)
		must(carrier_open_ring(carrier, ends->memfd, side, ends->bells[side], ends->bells[!side],
				    ends->lifeline[side], &err) == 0, "carrier_open_ring");
	else
		must(carrier_open_socket(carrier, CARRIER_STREAM, ends->lifeline[side], &err) == 0,
		     "carrier_open_socket");
}

/* The server has its end after this, and nobody else. */
static pid_t fork_server(const struct ends *ends, enum duo_link kind, struct trial *trial)
{
	struct carrier carrier;
	pid_t pid = duo_fork();

	(void)close(ends->lifeline[pid > 0]);
	if (pid > 0)
		return pid;
	open_side(&carrier, ends, kind, 1);
	if (kind == DUO_RING)
		(void)close(ends->memfd);
	serve(&carrier, trial);
	_exit(1);
}

/* The client's end is that of a gateway from now on, where KIND wants it so. */
static void put_gateways(struct ends *ends, enum duo_link kind, pid_t ret_pids[2])
{
	ret_pids[0] = ret_pids[1] = 0;
	if (kind != DUO_TLS && kind != DUO_QUIC)
		return;
	must(duo_gateways != NULL, "duo_gateways");
	duo_gateways(kind, &ends->lifeline[0], 1, ret_pids);
}

static struct cell_call *client_of(struct carrier *carrier, enum duo_link kind)
{
	bool is_far = kind == DUO_TLS || kind == DUO_QUIC;
	struct cell_peer peer = { .cell = "trial", .node = is_far ? "far" : "", .instance = 1,
				  .principal = "" };
	struct cell_call *call = cell_open("client");
	struct connection *conn;
	struct cell_error err;

	must(call->root->rt != NULL, "cell_open");
	must(connection_new(&conn, call->root->rt, carrier, CONNECTION_CLIENT, &peer, &err) == 0,
	     err.text);
	all_channels(conn);
	must(runtime_set_target(call->root->rt, "trial", conn) == 0, "target");
	return call;
}

struct cell_call *duo_client(int stream)
{
	struct carrier carrier;
	struct cell_error err;

	must(carrier_open_socket(&carrier, CARRIER_STREAM, stream, &err) == 0, err.text);
	return client_of(&carrier, DUO_STREAM);
}

void duo_start(struct duo *duo, enum duo_link kind)
{
	struct trial *trial = trial_shared();
	struct ends ends;
	struct carrier carrier;

	make_ends(&ends, kind);
	duo->trial = trial;
	duo->server_pid = fork_server(&ends, kind, trial);
	put_gateways(&ends, kind, duo->gateway_pids);
	open_side(&carrier, &ends, kind, 0);
	if (kind == DUO_RING)
		(void)close(ends.memfd);
	duo->client = client_of(&carrier, kind);
}

static int reap(pid_t pid)
{
	int status;

	while (waitpid(pid, &status, 0) < 0)
		must(errno == EINTR, "waitpid");
	return status;
}

void duo_stop_gateways(const pid_t pids[2])
{
	for (int i = 0; i < 2; i++) {
		int status;

		if (!pids[i])
			continue;
		(void)kill(pids[i], SIGTERM);
		status = reap(pids[i]);
		must(status == 0, "a gateway did not end well");
	}
}

int duo_stop(struct duo *duo)
{
	int status;

	if (duo->client)
		cell_close(duo->client);
	(void)kill(duo->server_pid, SIGTERM);
	status = reap(duo->server_pid);
	duo_stop_gateways(duo->gateway_pids);
	(void)munmap((void *)(uintptr_t)duo->trial, sizeof *duo->trial);
	return status;
}

void duo_start_raw(struct duo_raw *raw, enum duo_link kind)
{
	struct ends ends;

	make_ends(&ends, kind);
	raw->server_pid = fork_server(&ends, kind, trial_shared());
	put_gateways(&ends, kind, raw->gateway_pids);
	raw->memfd = ends.memfd;
	raw->bell = ends.bells[0];
	raw->peer_bell = ends.bells[1];
	raw->lifeline = kind == DUO_RING ? ends.lifeline[0] : -1;
	raw->stream = kind == DUO_RING ? -1 : ends.lifeline[0];
}

int duo_stop_raw(struct duo_raw *raw)
{
	int status;

	if (raw->stream >= 0) {
		(void)close(raw->stream);
	} else {
		(void)close(raw->memfd);
		(void)close(raw->bell);
		(void)close(raw->peer_bell);
		(void)close(raw->lifeline);
	}
	(void)kill(raw->server_pid, SIGTERM);
	status = reap(raw->server_pid);
	duo_stop_gateways(raw->gateway_pids);
	return status;
}
