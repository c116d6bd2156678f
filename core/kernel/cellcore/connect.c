#include "connect.h"

#include "../../runtime/libcell/transport/bell.h"
#include "../../runtime/libcell/transport/ring.h"
#include "link.h"
#include "process.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/foreign.h>
#include <cell/internal/node.h>
#include <core.cell.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The descriptors of a connection; -1: not made. A stream needs only the socket pair. */
struct ends {
	int memfd;
	int bell_client, bell_server;
	int life[2]; /* the client's, the server's */
};

static void ends_close(struct ends *ends)
{
	fd_close(&ends->memfd);
	fd_close(&ends->bell_client);
	fd_close(&ends->bell_server);
	fd_close(&ends->life[0]);
	fd_close(&ends->life[1]);
}

static int ends_make(struct ends *ends, bool is_stream, struct cell_error *err)
{
	int r;

	*ends = (struct ends){ -1, -1, -1, { -1, -1 } };
	if (is_stream)
		return sock_pair(ends->life, SOCK_STREAM, err);
	r = ring_create(&ends->memfd, err);
	if (r < 0)
		return r;
	ends->bell_client = bell_create();
	ends->bell_server = bell_create();
	if (ends->bell_client < 0 || ends->bell_server < 0)
		return cell_fail(err, -errno, "making doorbells: %s", strerror(errno));
	return sock_pair(ends->life, SOCK_SEQPACKET, err);
}

#define NAME_SIZE (SETTINGS_NODE_MAX + 1 + CELL_NAME_MAX + 1)

/*
 * Cells grant rights by their caller's name. So a caller from another mesh has a name that no
 * cell here can have: "mesh:acme/billing", or "mesh:acme" for a program.
 */
static const char *remote_name(const struct kernel_request *request,
			       char out[static NAME_SIZE])
{
	if (!foreign_has_prefix(request->as_node))
		return request->as_cell;
	if (!request->as_cell[0])
		return request->as_node;
	(void)snprintf(out, NAME_SIZE, "%s/%s", request->as_node, request->as_cell);
	return out;
}

/* The client as the server sees it. The strings live as long as the request and NAME. */
static struct core_peer client_peer(const struct daemon *daemon,
				    const struct kernel_request *request,
				    char name[static NAME_SIZE])
{
	const struct kernel_asker *asker = request->asker;
	const struct kernel_instance *instance = asker->instance;
	const struct cell_manifest *manifest =
		instance ? kernel_instance_manifest(instance) : NULL;

	/* A remote cell has no instance here, and gets a uid that no user has. */
	if (request->as_node[0])
		return (struct core_peer){ .cell = remote_name(request, name),
					   .node = request->as_node,
					   .uid = UINT32_MAX,
					   .outside = true,
					   .observer = request->is_observer };
	if (asker->command)
		return (struct core_peer){ .cell = asker->command->manifest->name,
					   .node = daemon->conf.node,
					   .uid = asker->uid };
	if (!instance)
		return (struct core_peer){ .cell = "", .node = daemon->conf.node,
					   .uid = asker->uid, .outside = true,
					   .owner = asker->is_owner };
	return (struct core_peer){ .cell = instance->cell->name, .instance = instance->id,
				   .node = daemon->conf.node, .uid = instance->uid,
				   .speaks_for = manifest && manifest->speaks_for_remote };
}

/* The server as the client sees it: the cell it asked for, even through the gateway. */
static struct core_peer server_peer(const struct daemon *daemon,
				    const struct kernel_request *request)
{
	const struct kernel_instance *server = request->link->server;

	if (request->remote.is_set)
		return (struct core_peer){ .cell = request->cell_name,
					   .node = request->remote.node,
					   .instance = request->remote.instance &
						       ~CELL_PLACE_PREFERRED,
					   .uid = UINT32_MAX };
	return (struct core_peer){ .cell = server->cell->name, .instance = server->id,
				   .node = daemon->conf.node, .uid = server->uid };
}

static struct core_resolve_answer remote_answer(const struct kernel_remote *remote)
{
	return (struct core_resolve_answer){ .node = remote->node, .instance = remote->instance };
}

/*
 * The client will be placed anew if it connects again. A shed connection stays open for its
 * streams, so shedding stops before it can use up a client's quota.
 */
static bool is_movable(const struct kernel_request *request)
{
	if (quota_is_tight(request->quota))
		return false;
	if (request->as_node[0])
		return request->instance_id & CELL_PLACE_PREFERRED &&
		       !(request->instance_id & KERNEL_PLACE_STAYS);
	return !request->node[0] && !request->instance_id;
}

/* Whether the client is a user's cell with the name of a shipped one. */
static bool is_namesake(const struct kernel_request *request)
{
	const struct kernel_instance *asker = request->asker->instance;

	if (request->as_node[0])
		return request->as_namesake;
	if (request->asker->command)
		return facts_shipped(request->asker->command->manifest->name);
	return asker && (asker->revision || asker->cell->origin.is_user) &&
	       facts_shipped(asker->cell->name);
}

static int introduce(struct daemon *daemon, struct kernel_request *request, const int *fds,
		     size_t n_fds, struct cell_error *err)
{
	struct kernel_asker *server = request->link->server->asker;
	struct core_resolve_answer remote = remote_answer(&request->remote);
	char name[NAME_SIZE];
	struct core_peer peer = client_peer(daemon, request, name);
	struct core_introduction introduction = {
		.peer = &peer,
		.connection = request->link->id,
		.n_channels = 4,
		.channels = request->channels.bits,
		.stream = request->link->is_stream,
		.movable = is_movable(request),
		.namesake = is_namesake(request),
		.shipped = request->wants_shipped,
		.cell = request->remote.is_set ? request->cell_name : "",
		.remote = request->remote.is_set ? &remote : NULL,
	};

	if (remote.instance & CELL_PLACE_PREFERRED && !introduction.movable)
		remote.instance |= KERNEL_PLACE_STAYS;
	if (!server)
		return cell_fail(err, CELL_UNAVAILABLE, "%s has just ended",
				 request->link->server->cell->name);
	if (process_of(server)->n_outgoing >= PROCESS_INTRODUCTIONS_MAX)
		return cell_fail(err, CELL_UNAVAILABLE, "%s does not take connections now",
				 process_of(server)->name);
	return process_order(process_of(server), FRAME_ONE_WAY, "Introduce", &introduction, fds,
			     n_fds, NULL, err);
}

static void tell_client(struct daemon *daemon, struct kernel_request *request,
			const struct ends *ends)
{
	const int ring[] = { ends->memfd, ends->bell_client, ends->bell_server, ends->life[0] };
	bool is_stream = ends->memfd < 0;
	struct core_resolve_answer remote = remote_answer(&request->remote);
	struct core_peer peer = server_peer(daemon, request);
	struct core_connection connection = {
		.peer = &peer,
		.connection = request->link->id,
		.n_channels = 4,
		.channels = request->channels.bits,
		.remote = request->remote.is_set ? &remote : NULL,
	};

	remote.instance &= ~CELL_PLACE_PREFERRED;
	process_reply(process_of(request->asker), request->call_id, &core_connection_type,
		      &connection, is_stream ? &ends->life[0] : ring, is_stream ? 1 : 4);
}

static int connect_pair(struct daemon *daemon, struct kernel_request *request,
			struct cell_error *err)
{
	bool is_stream = request->link->is_stream;
	struct ends ends;
	int r = ends_make(&ends, is_stream, err);

	if (r == 0) {
		const int ring[] = { ends.memfd, ends.bell_server, ends.bell_client, ends.life[1] };

		r = introduce(daemon, request, is_stream ? &ends.life[1] : ring,
			      is_stream ? 1 : 4, err);
	}
	if (r == 0)
		tell_client(daemon, request, &ends);
	ends_close(&ends);
	return r;
}

static int connect_make(struct daemon *daemon, struct kernel_request *request,
			struct cell_error *err)
{
	return request->stream >= 0 ? introduce(daemon, request, &request->stream, 1, err)
				    : connect_pair(daemon, request, err);
}

/* If the server has ended since the grant, another instance may take the request. */
bool connect_grant(struct daemon *daemon, struct kernel_request *request)
{
	struct kernel_link *link = link_find(&daemon->kernel, request->link_id);
	struct cell_error err = { 0 };
	bool has_ended;

	request->link = link;
	if (request->asker && link && connect_make(daemon, request, &err) == 0)
		return true;
	link = link_find(&daemon->kernel, request->link_id);
	has_ended = !link || !link->server->asker;
	if (link)
		link_drop(&daemon->kernel, link);
	if (request->asker && has_ended) {
		broker_request_deinit(request);
		request->link = NULL;
		request->remote.is_set = false;
		broker_submit(&daemon->kernel, request, clock_ns(CLOCK_MONOTONIC));
		return false;
	}
	if (request->stream >= 0)
		request->err = err;
	else if (request->asker)
		process_refuse(process_of(request->asker), request->call_id, &err);
	return true;
}

/* An accepted socket on its way to an instance. */
struct stream {
	struct kernel_asker asker;
	struct kernel_request request;
};

static void stream_free(struct stream *stream)
{
	fd_close(&stream->request.stream);
	quota_unref(stream->asker.quota);
	free(stream);
}

void stream_refuse(int fd, const struct cell_error *err)
{
	uint8_t bytes[FRAME_REFUSAL_MAX];

	(void)send(fd, bytes, frame_refusal_encode(err, bytes), MSG_NOSIGNAL | MSG_DONTWAIT);
}

struct kernel_request *stream_request(struct daemon *daemon, const char *cell, int fd,
				      uint32_t uid)
{
	struct stream *stream = calloc(1, sizeof *stream);
	struct kernel_request *request;

	if (!stream) {
		(void)close(fd);
		return NULL;
	}
	request = &stream->request;
	request->stream = fd;
	broker_asker_init(&stream->asker);
	stream->asker.uid = uid;
	stream->asker.is_owner = uid == daemon->uid || uid == 0;
	stream->asker.is_stream = true;
	stream->asker.quota = kernel_quota_uid(&daemon->kernel, uid, stream->asker.is_owner);
	if (!stream->asker.quota) {
		stream_free(stream);
		return NULL;
	}
	request->order = KERNEL_CONNECT;
	request->asker = &stream->asker;
	(void)snprintf(request->cell_name, sizeof request->cell_name, "%s", cell);
	return request;
}

void stream_outcome(struct daemon *daemon, struct kernel_request *request)
{
	struct stream *stream = list_entry(request, struct stream, request);

	if (request->outcome == KERNEL_GRANTED && !connect_grant(daemon, request))
		return;
	if (request->err.code) {
		cell_log(CELL_LOG_DEBUG, "activate", "stream_refused",
			 "cell_name=%s reason=\"%s\"", request->cell_name, request->err.text);
		stream_refuse(request->stream, &request->err);
	}
	broker_request_deinit(request);
	stream_free(stream);
}
