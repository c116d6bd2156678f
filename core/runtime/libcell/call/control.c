/*
 * The client end of the control protocol (proto/core.proto). The control socket is itself a
 * connection, so calls on it are ordinary calls.
 */
#include "control.h"

#include "../base/clock.h"
#include "../base/rundir.h"
#include "../transport/auth.h"
#include "../transport/sock.h"
#include "client.h"
#include "inherited.h"
#include "test_node.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <core.cell.h>

/* A server that does not answer is told of so often, by each of its clients. */
#define UNANSWERED_AGAIN_NS 1000000000ull

struct turn_wait {
	struct list node;
	struct waiter *waiter;
};

const struct cell_method *core_method(const char *name)
{
	for (size_t i = 0; i < core_service.n_methods; i++)
		if (strcmp(core_service.methods[i].name, name) == 0)
			return &core_service.methods[i];
	cell_assert(false); /* proto/core.proto has it */
	return NULL;
}

void control_wake_all(struct runtime *rt, struct list *waiters)
{
	for (struct list *at = waiters->next; at != waiters; at = at->next)
		runtime_wake(rt, list_entry(at, struct turn_wait, node)->waiter);
}

int control_wait_turn(struct runtime *rt, struct call_root *root, struct list *waiters,
		     const bool *is_busy, uint64_t deadline_ns)
{
	struct turn_wait wait = { .waiter = NULL };
	int r = 0;

	list_append(waiters, &wait.node);
	while (*is_busy && r == 0)
		r = runtime_wait(rt, root, &wait.waiter, deadline_ns);
	list_unlink(&wait.node);
	return *is_busy ? r : 0;
}

/* --- the control connection ---------------------------------------------------------- */

static int open_socket(struct runtime *rt, int *ret_fd, struct cell_error *err)
{
	char rundir[RUNDIR_MAX], path[RUNDIR_MAX + 16];
	int r;

	if (inherited_exists()) {
		rt->is_spawned = true;
		return inherited_open(ret_fd, err);
	}
	r = cell_rundir_find(rundir, sizeof rundir);
	if (r < 0)
		return cell_fail(err, CELL_UNAVAILABLE,
				 "no node is running here (run: cell up, or set CELL_RUNDIR)");
	(void)snprintf(path, sizeof path, "%s/core.sock", rundir);
	r = sock_connect(ret_fd, path, SOCK_SEQPACKET, CELL_CONNECT_TIMEOUT_MS, err);
	if (r == -EACCES || r == -EPERM)
		return cell_rundir_denied(rundir, err);
	if (r < 0)
		return cell_fail(err, CELL_UNAVAILABLE, "no node answers at %s: %s (run: cell up)",
				 path, strerror(-r));
	return 0;
}

static void copy_text(char *out, size_t size, const char *text)
{
	(void)snprintf(out, size, "%s", text);
}

static void take_welcome(struct runtime *rt, const struct core_welcome *welcome)
{
	copy_text(rt->node, sizeof rt->node, welcome->node);
	copy_text(rt->cell, sizeof rt->cell, welcome->cell);
	copy_text(rt->resolver, sizeof rt->resolver, welcome->resolver);
	rt->is_development = welcome->development;
	rt->instance = welcome->instance;
	rt->self.instance = welcome->instance;
	rt->self.is_outside = !rt->is_spawned;
	if (!welcome->limits)
		return;
	if (welcome->limits->connections)
		rt->connections_max = welcome->limits->connections;
	if (welcome->limits->calls)
		rt->calls_max = welcome->limits->calls;
	if (welcome->limits->message_bytes && welcome->limits->message_bytes < rt->message_max)
		rt->message_max = welcome->limits->message_bytes;
	if (welcome->limits->payload_bytes)
		rt->payload_max = welcome->limits->payload_bytes;
	if (welcome->limits->call_timeout_ms)
		rt->call_timeout_ns = welcome->limits->call_timeout_ms * 1000000;
	if (welcome->limits->drain_timeout_ms)
		rt->drain_timeout_ns = welcome->limits->drain_timeout_ms * 1000000;
}

static int prove(struct runtime *rt, struct cell_call *call, struct connection *conn,
		 const struct core_welcome *welcome, uint64_t deadline_ns)
{
	struct cell_error *err = &call->root->error;
	uint8_t key[AUTH_KEY_SIZE], mac[AUTH_MAC_SIZE];
	struct core_proof proof = { .n_mac = sizeof mac, .mac = mac };
	char rundir[RUNDIR_MAX], path[RUNDIR_MAX + 16];
	struct core_welcome answer;
	int r;

	if (welcome->n_nonce != AUTH_NONCE_SIZE)
		return cell_fail(err, CELL_INTERNAL, "cellcore sent a nonce of %zu bytes",
				 welcome->n_nonce);
	if (cell_rundir_find(rundir, sizeof rundir) < 0)
		return cell_fail(err, CELL_UNAVAILABLE, "the run directory is gone");
	(void)snprintf(path, sizeof path, "%s/key", rundir);
	r = auth_key_load(key, path, err);
	if (r < 0)
		return cell_fail(err, CELL_PERMISSION_DENIED, "%s: %s", path, strerror(-r));
	auth_prove(mac, key, welcome->nonce);
	auth_key_wipe(key);
	r = connection_invoke(conn, call, core_method("Authenticate"), &proof, &answer,
			      deadline_ns, NULL, NULL);
	if (r == 0)
		take_welcome(rt, &answer);
	return r;
}

static int shake_hands(struct runtime *rt, struct cell_call *call, struct connection *conn,
		       uint64_t deadline_ns)
{
	struct core_hello_request hello = { .version = 1, .program = rt->program, .as = "" };
	struct core_welcome welcome;
	int r;

	r = connection_invoke(conn, call, core_method("Hello"), &hello, &welcome,
			      deadline_ns, NULL, NULL);
	if (r < 0)
		return r;
	if (welcome.version != 1)
		return call_refuse(call, CELL_FAILED_PRECONDITION,
				   "cellcore speaks control version %u, this program 1",
				   welcome.version);
	if (welcome.n_nonce)
		return prove(rt, call, conn, &welcome, deadline_ns);
	take_welcome(rt, &welcome);
	return 0;
}

int runtime_control(struct runtime *rt, struct cell_call *call, uint64_t deadline_ns,
		    struct connection **ret_conn)
{
	struct cell_peer core = { .cell = "core", .node = "", .principal = "" };
	struct cell_error *err = &call->root->error;
	struct connection *conn;
	struct carrier carrier;
	int fd, r;

	if (rt->control_connecting) {
		r = control_wait_turn(rt, call->root, &rt->control_waiters, &rt->control_connecting,
			      deadline_ns);
		if (r < 0)
			return cell_fail(err, r, "joining the node: %s", cell_status_name(r));
	}
	if (rt->control) {
		*ret_conn = rt->control;
		return 0;
	}
	r = open_socket(rt, &fd, err);
	if (r < 0)
		return r;
	r = carrier_open_socket(&carrier, CARRIER_PACKET, fd, err);
	if (r < 0) {
		(void)close(fd);
		return r;
	}
	r = connection_new(&conn, rt, &carrier, CONNECTION_CONTROL, &core, err);
	if (r < 0)
		return r;
	conn->channels[0] = 1;
	if (rt->is_spawned)
		inherited_watch(conn);
	rt->control_connecting = true;
	r = shake_hands(rt, call, conn, deadline_ns);
	if (r == 0 && rt->is_development)
		r = test_node_join(rt, call, conn, deadline_ns);
	rt->control_connecting = false;
	if (r == 0 && conn->is_broken)
		r = cell_fail(err, CELL_UNAVAILABLE, "cellcore closed the connection");
	if (r == CELL_UNAVAILABLE && rt->is_spawned)
		(void)cell_wrap(err, r, "joining the node (cellcore's log says why)");
	if (r < 0) {
		connection_break(conn, CELL_UNAVAILABLE, "not welcome");
		connection_unref(conn);
	} else {
		targets_forgive(rt);
		rt->control = conn;
		*ret_conn = conn;
	}
	control_wake_all(rt, &rt->control_waiters);
	return r;
}

/* --- connections --------------------------------------------------------------------- */

/* What cellcore counts for it is free again. */
static void say_of_connection(struct runtime *rt, const char *what, uint64_t id)
{
	const struct cell_method *method = core_method(what);
	struct core_closed_note note = { .n_connections = 1, .connections = &id };
	struct frame frame = { .kind = FRAME_ONE_WAY, .code = method->hash };

	if (!id || !rt->control || rt->control->is_broken)
		return;
	frame.call_id = rt->control->next_id++;
	(void)connection_send(rt->control, &frame, method->in, &note, NULL, false, NULL);
}

void runtime_say_failed(struct runtime *rt, struct cell_call *call, int status,
			const char *text)
{
	uint64_t deadline_ns = clock_coarse_ns() + CELL_CONNECT_TIMEOUT_MS * 1000000ull;
	struct connection *control;

	if (inherited_exists() && runtime_control(rt, call, deadline_ns, &control) == 0)
		/* It answers no question of cellcore's. */
		connection_send_status(control, FRAME_ERROR, 0, UINT64_MAX, status, text);
}

void runtime_say_closed(struct runtime *rt, uint64_t id)
{
	say_of_connection(rt, "Closed", id);
}

void runtime_say_answered(struct runtime *rt, uint64_t id)
{
	say_of_connection(rt, "Answered", id);
}

void runtime_say_unanswered(struct runtime *rt, struct connection *conn)
{
	uint64_t now_ns = clock_coarse_ns();

	if (conn->unanswered_ns && now_ns - conn->unanswered_ns < UNANSWERED_AGAIN_NS)
		return;
	conn->unanswered_ns = now_ns;
	say_of_connection(rt, "Unanswered", conn->id);
}

void runtime_connection_closed(struct runtime *rt, struct connection *conn)
{
	target_forget(conn);
	if (conn == rt->control) {
		rt->control = NULL;
		connection_unref(conn);
		if (rt->is_spawned)
			runtime_stop(rt, CELL_UNAVAILABLE);
		return;
	}
	runtime_say_closed(rt, conn->id);
	if (role_serves(conn->role))
		connection_unref(conn); /* the runtime held it since the introduction */
	if (conn->is_left)
		connection_unref(conn);
	runtime_check_drained(rt);
}

int runtime_adopt(struct runtime *rt, const int *fds, size_t n_fds, bool is_stream,
		  enum connection_role role, const struct cell_peer *peer, uint64_t id,
		  const uint64_t *channels, size_t n_channels, struct connection **ret_conn,
		  struct cell_error *err)
{
	struct connection *conn;
	struct carrier carrier;
	int r;

	if (n_fds != (is_stream ? 1u : 4u)) {
		r = cell_fail(err, CELL_INTERNAL, "cellcore passed %zu descriptors", n_fds);
	} else if (is_stream) {
		r = carrier_open_socket(&carrier, CARRIER_STREAM, fds[0], err);
	} else {
		r = carrier_open_ring(&carrier, fds[0], role == CONNECTION_SERVER, fds[1], fds[2], fds[3],
				   err);
		if (r == 0 && rt->keeps_memfds)
			carrier.memfd = fds[0];
		else if (r == 0)
			(void)close(fds[0]);
	}
	if (r < 0) {
		for (size_t i = 0; i < n_fds; i++)
			(void)close(fds[i]);
		return r;
	}
	r = connection_new(&conn, rt, &carrier, role, peer, err);
	if (r < 0)
		return r;
	conn->id = id;
	for (size_t i = 0; i < n_channels && i < 4; i++)
		conn->channels[i] = channels[i];
	*ret_conn = conn;
	return 0;
}

struct cell_peer control_peer(const struct core_peer *peer)
{
	if (!peer)
		return (struct cell_peer){ .cell = "", .node = "", .principal = "" };
	return (struct cell_peer){
		.cell = peer->cell, .node = peer->node, .instance = peer->instance,
		.uid = peer->uid, .is_outside = peer->outside, .principal = "",
		.is_owner = peer->owner, .is_observer = peer->observer,
	};
}
