#include "process.h"

#include "control.h"
#include "instance.h"
#include "remote.h"
#include "watch.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/log.h>
#include <core.cell.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <steering.cell.h>
#include <string.h>
#include <unistd.h>

#define PACKET_MAX (FRAME_HEADER_SIZE + CELL_CONTROL_BODY_MAX)
#define ACCEPT_AGAIN_S 0.5
/* An encoder needs room for its upper bound, which is more than it writes. */
#define BODY_ROOM (4 * CELL_CONTROL_BODY_MAX)

static void packet_free(struct process *process, struct packet *packet)
{
	list_unlink(&packet->in_outgoing);
	process->n_outgoing--;
	for (size_t i = 0; i < packet->n_fds; i++)
		fd_close(&packet->fds[i]);
	free(packet);
}

/* ---- out ------------------------------------------------------------------------------ */

/* Queue a packet. We stop reading from a peer until it has read its queue. */
static struct packet *packet_new(struct process *process, size_t len)
{
	struct packet *packet = calloc(1, sizeof *packet + len);

	if (!packet)
		return NULL;
	packet->len = len;
	list_append(&process->outgoing, &packet->in_outgoing);
	process->n_outgoing++;
	ev_io_start(process->daemon->loop, &process->on_writable);
	ev_io_stop(process->daemon->loop, &process->on_readable);
	return packet;
}

bool process_requeue(struct process *process, const void *bytes, size_t len, const int *fds,
		     size_t n_fds)
{
	struct packet *packet = packet_new(process, len);

	if (!packet)
		return false;
	memcpy(packet->bytes, bytes, len);
	memcpy(packet->fds, fds, n_fds * sizeof *fds);
	packet->n_fds = n_fds;
	return true;
}

static int packet_queue(struct process *process, const struct iovec parts[2], const int *fds,
			size_t n_fds, struct cell_error *err)
{
	unsigned introductions = process->asker.instance ? PROCESS_INTRODUCTIONS_MAX : 0;
	struct packet *packet;

	if (process->n_outgoing >= CELL_CONTROL_QUEUE_MAX + introductions)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "%s does not read its control socket",
				 process->name);
	packet = packet_new(process, parts[0].iov_len + parts[1].iov_len);
	if (!packet)
		return cell_fail(err, -ENOMEM, "queueing for %s", process->name);
	memcpy(packet->bytes, parts[0].iov_base, parts[0].iov_len);
	memcpy(packet->bytes + parts[0].iov_len, parts[1].iov_base, parts[1].iov_len);
	for (; packet->n_fds < n_fds; packet->n_fds++) {
		int fd = fcntl(fds[packet->n_fds], F_DUPFD_CLOEXEC, 0);

		if (fd < 0) {
			int r = cell_fail(err, -errno, "queueing for %s: %s", process->name,
					  strerror(errno));

			packet_free(process, packet);
			return r;
		}
		packet->fds[packet->n_fds] = fd;
	}
	return 0;
}

static int body_encode(uint8_t out[static BODY_ROOM], const struct cell_message_type *type,
		       const void *message, size_t *ret_len, struct cell_error *err)
{
	if (type->bound(message) > BODY_ROOM)
		return cell_fail(err, CELL_INTERNAL, "%s is too large for a packet", type->name);
	*ret_len = (size_t)(type->encode(message, out) - out);
	if (*ret_len > CELL_CONTROL_BODY_MAX)
		return cell_fail(err, CELL_INTERNAL, "%s of %zu bytes, limit %d", type->name, *ret_len,
				 CELL_CONTROL_BODY_MAX);
	return 0;
}

/* The body is MESSAGE of TYPE, or a text if TYPE is NULL. It is queued if it must wait. */
static int process_send(struct process *process, struct frame *header,
		 const struct cell_message_type *type, const void *message, const int *fds,
		 size_t n_fds, struct cell_error *err)
{
	uint8_t head[FRAME_HEADER_SIZE], body[BODY_ROOM];
	struct iovec parts[2] = { { head, sizeof head }, { body, 0 } };
	int r = 0;

	if (process->is_dropped)
		return cell_fail(err, CELL_UNAVAILABLE, "%s is gone", process->name);
	if (type)
		r = body_encode(body, type, message, &parts[1].iov_len, err);
	else
		parts[1] = (struct iovec){ (void *)message, message ? strlen(message) : 0 };
	if (r < 0)
		return r;
	header->length = (uint32_t)parts[1].iov_len;
	frame_encode(header, head);
	r = SOCK_WAIT;
	if (list_is_empty(&process->outgoing))
		r = sock_send(process->fd, parts, 2, fds, n_fds, err);
	if (r == SOCK_WAIT)
		r = packet_queue(process, parts, fds, n_fds, err);
	if (r == -EPIPE || r == -ECONNRESET)
		process_drop(process, "closed its control socket");
	return r;
}

static const struct cell_method *order_method(const char *name)
{
	for (size_t i = 0; i < core_instance_service.n_methods; i++)
		if (strcmp(core_instance_service.methods[i].name, name) == 0)
			return &core_instance_service.methods[i];
	return NULL;
}

int process_order(struct process *process, enum frame_kind kind, const char *method,
		  const void *message, const int *fds, size_t n_fds, uint64_t *ret_call_id,
		  struct cell_error *err)
{
	const struct cell_method *order = order_method(method);
	const struct cell_message_type *type = order->in;
	struct frame header = { .kind = (uint8_t)kind, .call_id = process->next_call_id++,
				.code = order->hash };

	if (kind == FRAME_REQUEST)
		header.timeout_ns = CELL_RESOLVE_TIMEOUT_MS * UINT64_C(1000000);
	if (ret_call_id)
		*ret_call_id = header.call_id;
	if (type == &core_resolve_request_type)
		type = &steering_question_type;
	return process_send(process, &header, type, message, fds, n_fds, err);
}

/* If the answer cannot be sent, drop the asker, so that it does not wait for ever. */
static void answer(struct process *process, struct frame *header,
		   const struct cell_message_type *type, const void *message, const int *fds,
		   size_t n_fds)
{
	struct cell_error err = { 0 };

	if (process->is_dropped || header->call_id == 0)
		return;
	if (process_send(process, header, type, message, fds, n_fds, &err) < 0)
		process_drop(process, err.text);
}

void process_reply(struct process *process, uint64_t call_id, const struct cell_message_type *type,
		   const void *message, const int *fds, size_t n_fds)
{
	struct frame header = { .kind = FRAME_REPLY, .call_id = call_id };

	answer(process, &header, type, message, fds, n_fds);
}

void process_refuse(struct process *process, uint64_t call_id, const struct cell_error *err)
{
	struct frame header = { .kind = FRAME_ERROR, .call_id = call_id,
				.code = cell_status_to_wire(err->code) };

	answer(process, &header, NULL, err->text, NULL, 0);
}

static void on_writable(struct ev_loop *loop, ev_io *io, int)
{
	struct process *process = list_entry(io, struct process, on_writable);
	struct daemon *daemon = process->daemon;
	struct cell_error err = { 0 };
	struct packet *packet;

	while ((packet = list_first(&process->outgoing, struct packet, in_outgoing))) {
		struct iovec part = { packet->bytes, packet->len };
		int r = sock_send(process->fd, &part, 1, packet->fds, packet->n_fds, &err);

		if (r == SOCK_WAIT)
			return;
		if (r < 0) {
			process_drop(process, err.text);
			daemon_settle(daemon);
			return;
		}
		packet_free(process, packet);
	}
	ev_io_stop(loop, &process->on_writable);
	ev_io_start(loop, &process->on_readable);
	watch_process_reads(process);
	daemon_settle(daemon);
}

/* ---- in ------------------------------------------------------------------------------- */

/* A packet is exactly one frame, never a fragment. */
static int packet_frame(const uint8_t *bytes, size_t len, struct frame *ret_frame,
			const uint8_t **ret_body, size_t *ret_len, struct cell_error *err)
{
	struct frame_metadata metadata;
	size_t skip = 0;
	int r;

	if (len < FRAME_HEADER_SIZE)
		return cell_fail(err, -EPROTO, "a packet of %zu bytes", len);
	frame_decode(ret_frame, bytes);
	r = frame_check(ret_frame, err);
	if (r < 0)
		return r;
	if (ret_frame->length != len - FRAME_HEADER_SIZE ||
	    (ret_frame->flags & (FRAME_FLAG_MORE | FRAME_FLAG_MEMFD)))
		return cell_fail(err, -EPROTO, "a packet of %zu bytes with a frame of %u", len,
				 (unsigned)ret_frame->length);
	if (ret_frame->flags & FRAME_FLAG_METADATA)
		r = frame_metadata_decode(&metadata, &skip, bytes + FRAME_HEADER_SIZE,
					  ret_frame->length, err);
	*ret_body = bytes + FRAME_HEADER_SIZE + skip;
	*ret_len = ret_frame->length - skip;
	return r;
}

/* Take one packet. SOCK_WAIT: there is none. */
static int process_take(struct process *process, struct cell_error *err)
{
	static uint8_t bytes[PACKET_MAX];
	struct sock_packet packet;
	struct frame frame;
	const uint8_t *body = NULL;
	size_t len = 0;
	int r;

	r = sock_recv(process->fd, bytes, sizeof bytes, &packet, err);
	if (r != 0)
		return r;
	r = packet_frame(bytes, packet.len, &frame, &body, &len, err);
	if (r == 0) {
		process->packet = &packet;
		r = control_packet(process, &frame, body, len, err);
		process->packet = NULL;
	}
	/* An order that wants a descriptor has copied it. */
	sock_packet_close(&packet);
	return r;
}

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct process *process = list_entry(io, struct process, on_readable);
	struct daemon *daemon = process->daemon;
	struct cell_error err = { 0 };
	int r = 0;

	for (int n = 0; n < CELL_CONTROL_PACKETS_PER_TURN && r == 0; n++) {
		r = process_take(process, &err);
		if (process->is_dropped || !list_is_empty(&process->outgoing))
			break;
	}
	if (r == SOCK_END)
		process_drop(process, "closed its control socket");
	else if (r < 0)
		process_drop(process, err.text);
	daemon_settle(daemon);
}

static struct process *process_find(struct daemon *daemon,
				    const struct kernel_instance *instance)
{
	struct process *process;

	list_walk(process, &daemon->processes, struct process, in_daemon)
		if (process->asker.instance == instance)
			return process;
	return NULL;
}

/* The reason of a failure may wait on any of its sockets, such as that of its launcher. */
void process_finish(struct daemon *daemon, const struct kernel_instance *instance,
		    const char *reason)
{
	struct cell_error err = { 0 };
	struct process *process;

	while ((process = process_find(daemon, instance))) {
		for (int n = 0; !process->is_dropped && n < CELL_CONTROL_PACKETS_PER_TURN; n++)
			if (process_take(process, &err) != 0)
				break;
		process_drop(process, reason);
	}
}

/* ---- life ----------------------------------------------------------------------------- */

static void on_unproven(struct ev_loop *, ev_timer *timer, int)
{
	struct process *process = list_entry(timer, struct process, on_unproven);
	struct daemon *daemon = process->daemon;

	process_drop(process, "did not authenticate in time");
	daemon_settle(daemon);
}

int process_new(struct daemon *daemon, int fd, struct kernel_instance *instance, uint32_t uid,
		struct process **ret, struct cell_error *err)
{
	struct process *process = calloc(1, sizeof *process);
	bool is_owner = !instance && (uid == daemon->uid || uid == 0);

	if (process) {
		broker_asker_init(&process->asker);
		process->asker.quota = instance ? kernel_quota_cell(&daemon->kernel, instance->cell)
						: kernel_quota_uid(&daemon->kernel, uid, is_owner);
	}
	if (!process || !process->asker.quota) {
		free(process);
		(void)close(fd);
		return cell_fail(err, -ENOMEM, "a control connection");
	}
	process->daemon = daemon;
	process->fd = fd;
	process->next_call_id = 1;
	process->asker.instance = instance;
	process->asker.uid = uid;
	process->asker.is_owner = is_owner;
	list_init(&process->outgoing);
	list_init(&process->watches);
	list_append(&daemon->processes, &process->in_daemon);
	ev_io_init(&process->on_readable, on_readable, fd, EV_READ);
	ev_io_init(&process->on_writable, on_writable, fd, EV_WRITE);
	ev_timer_init(&process->on_unproven, on_unproven, CELL_CONTROL_UNPROVEN_MS / 1e3, 0);
	ev_io_start(daemon->loop, &process->on_readable);
	if (instance) {
		instance->asker = &process->asker;
		(void)kernel_instance_name(instance, process->name);
	} else {
		(void)snprintf(process->name, sizeof process->name, "outside uid %u", (unsigned)uid);
		daemon->n_clients++;
	}
	*ret = process;
	return 0;
}

int process_attach(struct daemon *daemon, int fd, struct kernel_instance *instance,
		   struct process **ret, struct cell_error *err)
{
	struct kernel_asker *first = instance->asker;
	int r = process_new(daemon, fd, instance, 0, ret, err);

	if (r < 0)
		return r;
	instance->asker = first;
	(*ret)->is_attached = true;
	(*ret)->asker.quota->used[QUOTA_CONNECTIONS]++;
	return 0;
}

int process_admit(struct daemon *daemon, int fd, struct kernel_command *command,
		  struct cell_error *err)
{
	struct process *process;
	const int r = process_new(daemon, fd, NULL, KERNEL_COMMAND_UID, &process, err);

	if (r < 0)
		return r;
	if (command)
		command->refs++;
	process->asker.command = command;
	process->is_attached = true;
	process->asker.quota->used[QUOTA_CONNECTIONS]++;
	return 0;
}

void command_unref(struct kernel_command *command)
{
	if (!command || --command->refs)
		return;
	cell_manifest_free(command->manifest);
	free(command);
}

void process_drop(struct process *process, const char *reason)
{
	struct daemon *daemon = process->daemon;
	struct kernel_instance *instance = process->asker.instance;
	bool is_lost = instance && instance->asker == &process->asker;

	if (process->is_dropped)
		return;
	process->is_dropped = true;
	cell_log(is_lost ? CELL_LOG_INFO : CELL_LOG_DEBUG, "process", "control_closed",
		 "peer=\"%s\" reason=\"%s\"", process->name, QUOTED(reason));
	ev_io_stop(daemon->loop, &process->on_readable);
	ev_io_stop(daemon->loop, &process->on_writable);
	daemon->hooks->on_closed(process);
	broker_asker_deinit(&daemon->kernel, &process->asker);
	fd_close(&process->fd);
	list_move(&daemon->dropped, &process->in_daemon);
	if (process->is_attached)
		quota_release(process->asker.quota, QUOTA_CONNECTIONS, 1);
	if (is_lost) {
		instance->asker = NULL;
		if (strcmp(instance->cell->name, daemon->conf.resolver) == 0)
			remote_resolver_lost(&daemon->kernel);
		kernel_instance_lost(&daemon->kernel, instance,
				     clock_ns(CLOCK_MONOTONIC));
	} else if (!instance) {
		daemon->n_clients--;
		process_proven(process);
		process_listen(daemon);
	}
}

void process_free(struct process *process)
{
	struct packet *packet;

	list_walk(packet, &process->outgoing, struct packet, in_outgoing)
		packet_free(process, packet);
	watch_free_all(process);
	command_unref(process->asker.command);
	quota_unref(process->asker.quota);
	list_unlink(&process->in_daemon);
	free(process);
}

/* ---- core.sock ------------------------------------------------------------------------ */

void process_proven(struct process *process)
{
	if (!process->is_counted)
		return;
	process->is_counted = false;
	process->daemon->n_unproven--;
	ev_timer_stop(process->daemon->loop, &process->on_unproven);
	process_listen(process->daemon);
}

void process_unproven(struct process *process)
{
	process->is_counted = true;
	process->daemon->n_unproven++;
	ev_timer_start(process->daemon->loop, &process->on_unproven);
}

static int client_check(const struct daemon *daemon, int fd, struct sock_creds *ret_creds,
			struct cell_error *err)
{
	int r = daemon_peer(daemon, fd, ret_creds, err);

	if (r < 0)
		return r;
	if (ret_creds->uid != daemon->uid && ret_creds->uid != 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "uid %u does not own this node; other users connect to cells/NAME.sock",
				 (unsigned)ret_creds->uid);
	return 0;
}

static void client_accept(struct daemon *daemon, int fd)
{
	struct sock_creds creds;
	struct cell_error err = { 0 };
	struct process *process;
	int r;

	r = client_check(daemon, fd, &creds, &err);
	if (r < 0) {
		(void)close(fd);
	} else {
		r = process_new(daemon, fd, NULL, creds.uid, &process, &err);
	}
	if (r < 0) {
		cell_log(CELL_LOG_WARN, "process", "client_refused", "reason=\"%s\"", err.text);
		return;
	}
	daemon->hooks->on_accepted(daemon, creds.pid);
	process_unproven(process);
}

static bool has_place(const struct daemon *daemon)
{
	return daemon->n_unproven < CELL_CONTROL_UNPROVEN_MAX &&
	       daemon->n_clients < CELL_CONTROL_CLIENTS_MAX;
}

/*
 * Too many clients have not authenticated. That takes milliseconds, so drop the oldest one if
 * it is late. Returns 0, or the seconds that it has left.
 */
static double stranger_gives_way(struct daemon *daemon)
{
	struct process *process;
	double left_s = 0;

	list_walk(process, &daemon->processes, struct process, in_daemon) {
		if (!process->is_counted)
			continue;
		left_s = ev_timer_remaining(daemon->loop, &process->on_unproven) -
			 (CELL_CONTROL_UNPROVEN_MS - CELL_CONTROL_PATIENCE_MS) / 1e3;
		if (left_s <= 0)
			process_drop(process, "did not authenticate, and others wait");
		break;
	}
	return left_s > 0 ? left_s : 0;
}

static void accept_later(struct daemon *daemon, double after_s)
{
	ev_timer_stop(daemon->loop, &daemon->accept_again);
	ev_timer_set(&daemon->accept_again, after_s, 0);
	ev_timer_start(daemon->loop, &daemon->accept_again);
}

/* When we are full, clients wait in the socket's backlog, not in our memory. */
static void on_client(struct ev_loop *loop, ev_io *io, int)
{
	struct daemon *daemon = list_entry(io, struct daemon, on_client);
	struct cell_error err = { 0 };
	double wait_s = 0;
	int fd, r = 0;

	if (daemon->n_unproven >= CELL_CONTROL_UNPROVEN_MAX)
		wait_s = stranger_gives_way(daemon);
	while (has_place(daemon) && (r = sock_accept(&fd, daemon->listener, &err)) == 0)
		client_accept(daemon, fd);
	if (r < 0) {
		/* Perhaps we are out of descriptors. No event says when that is over. */
		cell_log(CELL_LOG_WARN, "process", "accept_failed", "reason=\"%s\"", err.text);
		accept_later(daemon, ACCEPT_AGAIN_S);
	} else if (wait_s > 0) {
		accept_later(daemon, wait_s);
	}
	if (daemon->n_clients >= CELL_CONTROL_CLIENTS_MAX)
		cell_log(CELL_LOG_WARN, "process", "clients_full",
			 "limit=%d reason=\"more programs wait until one has left\"",
			 CELL_CONTROL_CLIENTS_MAX);
	if (r < 0 || wait_s > 0 || daemon->n_clients >= CELL_CONTROL_CLIENTS_MAX)
		ev_io_stop(loop, &daemon->on_client);
	daemon_settle(daemon);
}

static void on_accept_again(struct ev_loop *, ev_timer *timer, int)
{
	process_listen(list_entry(timer, struct daemon, accept_again));
}

void process_listen(struct daemon *daemon)
{
	if (daemon->listener < 0)
		return;
	ev_timer_stop(daemon->loop, &daemon->accept_again);
	if (!ev_is_active(&daemon->on_client))
		ev_io_init(&daemon->on_client, on_client, daemon->listener, EV_READ);
	ev_set_cb(&daemon->accept_again, on_accept_again);
	if (daemon->n_clients < CELL_CONTROL_CLIENTS_MAX)
		ev_io_start(daemon->loop, &daemon->on_client);
}
