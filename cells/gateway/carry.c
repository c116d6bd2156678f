#include "carry.h"

#include "peer.h"
#include "trunk.h"

#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/foreign.h>
#include <cell/internal/timer.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define WARN_EVERY_MS 60000

/* Scratch space for one turn. */
static uint8_t buffer[FRAME_HEADER_SIZE + MUX_CHUNK_MAX];

/* ---- the local stream ------------------------------------------------------ */

void carried_free(struct carried *carried)
{
	struct ev_loop *loop = carried->gateway->loop;

	ev_io_stop(loop, &carried->readable);
	ev_io_stop(loop, &carried->writable);
	ev_timer_stop(loop, &carried->linger);
	if (carried->fd >= 0) {
		(void)close(carried->fd);
		cell_carried_closed(carried->gateway->call, carried->connection);
	}
	free(carried->out);
	free(carried);
}

/* Nothing more is to be said to either side. */
static void finish(struct carried *carried, int code, const char *text)
{
	if (carried->session)
		mux_close(carried->trunk->mux, carried->session, code, text);
	carried->session = NULL;
	carried_free(carried);
}

/* Keep what the local end did not take. */
static bool out_keep(struct carried *carried, const uint8_t *bytes, size_t len)
{
	size_t have = carried->out_end - carried->out_at, size = carried->out_size;
	uint8_t *out = carried->out;

	if (have + len > size) {
		while (size < have + len)
			size = size ? 2 * size : 4096;
		out = malloc(size);
		if (!out)
			return false;
	}
	if (have)
		memmove(out, carried->out + carried->out_at, have);
	if (out != carried->out)
		free(carried->out);
	memcpy(out + have, bytes, len);
	carried->out = out;
	carried->out_size = size;
	carried->out_at = 0;
	carried->out_end = have + len;
	return true;
}

/* How many bytes the stream took: 0 if it is full; -1 if its other end is gone. */
static ssize_t stream_send(const struct carried *carried, const uint8_t *bytes, size_t len)
{
	ssize_t n;

	do
		n = send(carried->fd, bytes, len, MSG_NOSIGNAL | MSG_DONTWAIT);
	while (n < 0 && errno == EINTR);
	return n >= 0 ? n : errno == EAGAIN || errno == EWOULDBLOCK ? 0 : -1;
}

static void taken(struct carried *carried, size_t len)
{
	if (carried->session && len)
		mux_taken(carried->trunk->mux, carried->session, len);
}

/* A slow reader's megabytes are not kept for the next time. */
static void out_drop(struct carried *carried)
{
	free(carried->out);
	carried->out = NULL;
	carried->out_at = carried->out_end = carried->out_size = 0;
	ev_io_stop(carried->gateway->loop, &carried->writable);
}

/* It has closed. What it said before still counts: its end is seen when reading. */
static void stop_sending(struct carried *carried)
{
	carried->is_deaf = true;
	taken(carried, carried->out_end - carried->out_at);
	out_drop(carried);
}

static void on_writable(struct ev_loop *, ev_io *io, int)
{
	struct carried *carried = io->data;
	size_t left = carried->out_end - carried->out_at;
	ssize_t n = stream_send(carried, carried->out + carried->out_at, left);

	if (n < 0) {
		stop_sending(carried);
	} else {
		carried->out_at += (size_t)n;
		taken(carried, (size_t)n);
		if ((size_t)n < left)
			return;
		out_drop(carried);
	}
	if (carried->state == CARRY_FLUSHING)
		carried_free(carried);
}

static void replies_follow(struct carried *carried, const uint8_t *bytes, size_t len)
{
	const bool had_answer = carried->replies.has_answer;

	filter_follow(&carried->replies, bytes, len);
	if (!had_answer && carried->replies.has_answer &&
	    facts_have_node_data(facts_shipped(carried->cell)))
		cell_carried_answered(carried->gateway->call, carried->connection);
}

void carry_data(struct carried *carried, const uint8_t *bytes, size_t len)
{
	ssize_t n = 0;

	if (carried->state != CARRY_OPEN)
		return;
	if (carried->is_client)
		replies_follow(carried, bytes, len);
	if (!carried->out && !carried->is_deaf)
		n = stream_send(carried, bytes, len);
	if (n < 0)
		stop_sending(carried);
	if (carried->is_deaf)
		n = (ssize_t)len;
	taken(carried, (size_t)n);
	if ((size_t)n == len)
		return;
	if (out_keep(carried, bytes + n, len - (size_t)n))
		ev_io_start(carried->gateway->loop, &carried->writable);
	else
		finish(carried, CELL_RESOURCE_EXHAUSTED, "no memory for queued frames");
}

/* ---- a client that is refused ---------------------------------------------- */

static void on_linger(struct ev_loop *, ev_timer *timer, int)
{
	carried_free(timer->data);
}

/* Its calls are answered, so that the next ones may find another way. */
static void refused_end(struct carried *carried)
{
	uint8_t last[REFUSAL_ROOM];
	size_t len;

	refusal_end(&carried->refusal, &carried->why, last, &len);
	(void)stream_send(carried, last, len);
	timer_start_after(carried->gateway->loop, &carried->linger, CARRY_LINGER_S);
}

/* Answer LEN bytes of BUFFER. False: it makes no sense, or does not read. */
static bool refused_answer(struct carried *carried, size_t len)
{
	const uint8_t *at = buffer, *end = buffer + len;
	uint8_t answer[4 * REFUSAL_ROOM];
	struct cell_error err = { 0 };
	size_t used, answer_len;

	while (at < end) {
		if (filter_refuse(&carried->refusal, &carried->why, at, (size_t)(end - at),
				  &used, answer, sizeof answer, &answer_len, &err) < 0 ||
		    stream_send(carried, answer, answer_len) != (ssize_t)answer_len)
			return false;
		at += used;
	}
	return true;
}

static void refused_readable(struct carried *carried)
{
	ssize_t n = recv(carried->fd, buffer, sizeof buffer, MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0 ||
	    (!ev_is_active(&carried->linger) && !refused_answer(carried, (size_t)n)))
		carried_free(carried);
	else if (carried->refusal.is_answered && !ev_is_active(&carried->linger))
		refused_end(carried);
}

static bool means_gone(int code)
{
	return code == CELL_UNAVAILABLE || code == CELL_DEADLINE_EXCEEDED ||
	       code == CELL_NOT_FOUND;
}

/* The resolver only preferred this place, and it is gone. That is usual in a rollout. */
static bool may_go_elsewhere(const struct carried *carried, int code)
{
	return carried->instance & CELL_PLACE_PREFERRED && means_gone(code);
}

/* Clients ask for a node that is down many times a second. One warning stands for them. */
static bool is_warned_of(const struct carried *carried)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct cell_error ignored;
	struct peer *peer = peer_named(carried->gateway, carried->node, &ignored);

	if (!peer || peer->best)
		return false;
	if (now_ms < peer->warn_at_ms)
		return true;
	peer->warn_at_ms = now_ms + WARN_EVERY_MS;
	return false;
}

static void refuse(struct carried *carried, const struct cell_error *why)
{
	enum cell_log_level level = CELL_LOG_WARN;
	char text[CELL_ERROR_TEXT_MAX];

	carried->why = *why;
	if (!carried->why.code)
		carried->why.code = CELL_UNAVAILABLE;
	carried->state = CARRY_REFUSED;
	carried->refusal.sends_elsewhere = may_go_elsewhere(carried, carried->why.code);
	carried->refusal.spares_http = carried->instance && means_gone(carried->why.code);
	if (carried->refusal.sends_elsewhere || is_warned_of(carried))
		level = CELL_LOG_DEBUG;
	cell_log(level, "carry", "refused", "node=%s cell=%s client=%s reason=\"%s\"",
		 carried->node, carried->cell, carried->as_cell,
		 cell_log_quote(text, sizeof text, carried->why.text));
	ev_io_start(carried->gateway->loop, &carried->readable);
}

/* ---- from the local stream to the session ---------------------------------- */

/* Read and drop its bytes: a local end that cannot write may not read either. */
static void flushing_readable(struct carried *carried)
{
	ssize_t n = recv(carried->fd, buffer, sizeof buffer, MSG_DONTWAIT);

	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		carried_free(carried);
}

static void carry_turn(struct carried *carried, const struct mux_turn *turn)
{
	struct mux *mux = carried->trunk->mux;
	struct cell_error err = { 0 };
	size_t held = carried->is_client ? filter_resume(&carried->filter, buffer) : 0;
	size_t len = held;
	ssize_t n;
	bool more;

	do
		n = recv(carried->fd, buffer + held, turn->max - held, MSG_DONTWAIT);
	while (n < 0 && errno == EINTR);
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EWOULDBLOCK)) {
		finish(carried, 0, NULL);
		return;
	}
	if (n > 0)
		len += (size_t)n;
	more = len == turn->max;
	if (carried->is_client &&
	    (filter_forward(&carried->filter, buffer, len,
			    turn->waited_ns + mux_rtt_ns(mux) / 2, &len, &err) < 0 ||
	     (carried->leaves_mesh &&
	      border_blank(&carried->border, buffer, len, &err) < 0))) {
		cell_log(CELL_LOG_WARN, "carry", "client_dropped", "client=%s reason=\"%s\"",
			 carried->as_cell, err.text);
		finish(carried, err.code == -EPROTO ? CELL_INTERNAL : err.code, err.text);
		return;
	}
	mux_send(mux, carried->session, buffer, len, more);
	if (!more)
		ev_io_start(carried->gateway->loop, &carried->readable);
}

void carry_pump(struct trunk *trunk, uint64_t now_ns)
{
	struct mux_turn turn;

	while (mux_next(trunk->mux, now_ns, &turn)) {
		trunk->used_ns = now_ns;
		carry_turn(turn.session->owner, &turn);
	}
}

static void on_readable(struct ev_loop *loop, ev_io *io, int)
{
	struct carried *carried = io->data;

	if (carried->state == CARRY_REFUSED) {
		refused_readable(carried);
	} else if (carried->state == CARRY_FLUSHING) {
		flushing_readable(carried);
	} else if (carried->session && mux_is_waiting(carried->session)) {
		/* Watched again when it has had its turn and found nothing more. */
		ev_io_stop(loop, io);
	} else if (carried->session) {
		struct trunk *trunk = carried->trunk;
		uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

		/* Mostly its turn is now. */
		mux_ready(trunk->mux, carried->session, now_ns);
		carry_pump(trunk, now_ns);
	}
}

/* ---- beginning ------------------------------------------------------------- */

static void stream_set(struct carried *carried, int fd, uint64_t connection)
{
	carried->fd = fd;
	carried->connection = connection;
	ev_io_init(&carried->readable, on_readable, fd, EV_READ);
	ev_io_init(&carried->writable, on_writable, fd, EV_WRITE);
	carried->readable.data = carried->writable.data = carried;
}

static struct carried *carried_new(struct gateway *gateway, const char *node,
				   const char *cell, uint64_t instance, const char *as_cell,
				   const uint64_t *channels)
{
	struct carried *carried = calloc(1, sizeof *carried);

	if (!carried)
		return NULL;
	carried->gateway = gateway;
	carried->fd = -1;
	carried->instance = instance;
	(void)snprintf(carried->node, sizeof carried->node, "%s", node);
	(void)snprintf(carried->cell, sizeof carried->cell, "%s", cell);
	(void)snprintf(carried->as_cell, sizeof carried->as_cell, "%s", as_cell);
	memcpy(carried->channels, channels, sizeof carried->channels);
	ev_init(&carried->readable, on_readable);
	ev_init(&carried->writable, on_writable);
	ev_init(&carried->linger, on_linger);
	carried->linger.data = carried;
	return carried;
}

struct carried *carry_pop(struct carried **list)
{
	struct carried *carried = *list;

	if (carried)
		*list = carried->next;
	return carried;
}

void carry_push(struct carried **list, struct carried *carried)
{
	while (*list)
		list = &(*list)->next;
	carried->next = NULL;
	*list = carried;
}

static void carry_take_out(struct carried **list, const struct carried *carried)
{
	while (*list != carried)
		list = &(*list)->next;
	*list = carried->next;
}

struct carried *carry_new_client(struct gateway *gateway,
				 const struct cell_carried *requested, int fd)
{
	struct carried *carried =
		carried_new(gateway, requested->node, requested->cell, requested->instance,
			    requested->peer->cell, requested->channels);

	if (!carried) {
		(void)close(fd);
		cell_carried_closed(gateway->call, requested->connection);
		return NULL;
	}
	carried->is_client = true;
	if (requested->wants_shipped)
		carried->flags |= MUX_WANTS_SHIPPED;
	if (requested->is_namesake)
		carried->flags |= MUX_IS_NAMESAKE;
	carried->leaves_mesh = foreign_has_prefix(requested->node);
	carried->since_ns = clock_ns(CLOCK_MONOTONIC);
	carried->filter.channels = carried->channels;
	stream_set(carried, fd, requested->connection);
	return carried;
}

void carry_go(struct carried *carried, struct trunk *trunk, const struct cell_error *why)
{
	struct mux_request request = { .cell = carried->cell,
				       .instance = carried->instance,
				       .as_cell = carried->as_cell,
				       .flags = carried->flags };
	struct cell_error err = { 0 };

	carried->next = NULL;
	memcpy(request.channels, carried->channels, sizeof request.channels);
	if (!trunk) {
		refuse(carried, why);
		return;
	}
	carried->trunk = trunk;
	if (mux_open(trunk->mux, &request, carried, clock_ns(CLOCK_MONOTONIC),
		     &carried->session, &err) < 0) {
		refuse(carried, &err);
		return;
	}
	carried->state = CARRY_OPEN;
	/* The client's first call is waiting: its time runs while the session opens. */
	mux_ready(trunk->mux, carried->session, carried->since_ns);
}

/* Only now is anything read from the client: what it sent before waits in its socket. */
void carry_accepted(struct carried *carried)
{
	ev_io_start(carried->gateway->loop, &carried->readable);
}

/* ---- a cell of this node is wanted ----------------------------------------- */

static void refuse_session(struct carried *carried, int code, const char *reason)
{
	char text[CELL_ERROR_TEXT_MAX];

	carried->gateway->refused++;
	cell_log(may_go_elsewhere(carried, code) ? CELL_LOG_DEBUG : CELL_LOG_WARN, "carry",
		 "not_served", "node=%s client=%s cell=%s reason=\"%s\"", carried->node,
		 carried->as_cell, carried->cell, cell_log_quote(text, sizeof text, reason));
	/* cellcore's other reasons name this node, its files and its limits. */
	if (foreign_has_prefix(carried->node) && code != CELL_PERMISSION_DENIED) {
		(void)snprintf(text, sizeof text, "the other mesh cannot connect to %s: %s",
			       carried->cell, cell_status_name(code));
		reason = text;
	}
	finish(carried, code, reason);
}

/* Only a node's owner may use every channel, even those that no manifest can name. */
static bool is_owner(const uint64_t *channels)
{
	/* Nobody gets the ticket channel of a cell with the role no-ticket. */
	const uint64_t first = channels[0] | UINT64_C(1) << CELL_CHANNEL_TICKET;

	return (first & channels[1] & channels[2] & channels[3]) == UINT64_MAX;
}

static void connect_next(struct gateway *gateway);

static void connect_task(struct cell_call *call, void *userdata)
{
	struct carried *carried = userdata;
	const struct cell_principal as = {
		.node = carried->node,
		.cell = carried->as_cell,
		.is_owner = !carried->as_cell[0] && !foreign_has_prefix(carried->node) &&
			    is_owner(carried->channels),
		.is_namesake = carried->flags & MUX_IS_NAMESAKE,
		.wants_shipped = carried->flags & MUX_WANTS_SHIPPED,
	};
	struct gateway *gateway = carried->gateway;
	struct peer *peer = carried->peer;
	uint64_t connection;
	int fd, r;

	r = gateway->connect_as(call, carried->cell, carried->instance, &as, &fd,
				&connection);
	if (r == 0)
		stream_set(carried, fd, connection);
	if (carried->is_cancelled) {
		finish(carried, 0, NULL);
	} else if (r < 0) {
		refuse_session(carried, r, cell_error(call)->text);
	} else {
		carried->state = CARRY_OPEN;
		mux_accept(carried->trunk->mux, carried->session);
		ev_io_start(carried->gateway->loop, &carried->readable);
	}
	/* When the gateway ends its peers are gone before its tasks. */
	if (cell_call_is_cancelled(call))
		return;
	peer->n_connecting--;
	gateway->n_connecting--;
	connect_next(gateway);
}

static void connect_begin(struct peer *peer, struct carried *carried)
{
	carried->state = CARRY_CONNECTING;
	if (cell_spawn_task(peer->gateway->call, connect_task, carried) < 0) {
		refuse_session(carried, CELL_RESOURCE_EXHAUSTED,
			       "the gateway cannot start another task");
		return;
	}
	peer->n_connecting++;
	peer->gateway->n_connecting++;
}

static void connect_next_of(struct peer *peers)
{
	for (struct peer *peer = peers; peer; peer = peer->next)
		while (peer->asked && peer_may_connect(peer))
			connect_begin(peer, carry_pop(&peer->asked));
}

static void connect_next(struct gateway *gateway)
{
	connect_next_of(gateway->peers);
	connect_next_of(gateway->foreign_peers);
}

void carry_open(struct trunk *trunk, struct peer *peer, struct mux_session *session,
		const struct mux_request *request)
{
	/* The link's key names the client's node. That node names the client's cell. */
	struct carried *carried =
		carried_new(trunk->gateway, peer->name, request->cell, request->instance,
			    request->as_cell, request->channels);

	if (!carried) {
		mux_close(trunk->mux, session, CELL_RESOURCE_EXHAUSTED,
			  "no memory for a session");
		return;
	}
	carried->trunk = trunk;
	carried->session = session;
	carried->flags = request->flags;
	carried->peer = peer;
	session->owner = carried;
	carried->state = CARRY_ASKED;
	carry_push(&peer->asked, carried);
	connect_next(trunk->gateway);
}

/* ---- the session has ended ------------------------------------------------- */

/* A client's calls end with what happened, not just with the end of its stream. */
static void cut(struct carried *carried, const struct cell_error *why)
{
	uint8_t last[FILTER_CUT_ROOM];
	size_t len = why->code ? filter_cut(&carried->replies, why, last) : 0;

	if (carried->out)
		(void)out_keep(carried, last, len);
	else
		(void)stream_send(carried, last, len);
}

void carry_end(struct carried *carried, bool was_accepted, const struct cell_error *why)
{
	struct ev_loop *loop = carried->gateway->loop;

	if (carried->is_client && was_accepted)
		cut(carried, why);

	mux_close(carried->trunk->mux, carried->session, 0, NULL);
	carried->session = NULL;
	ev_io_stop(loop, &carried->readable);
	if (carried->state == CARRY_ASKED) {
		carry_take_out(&carried->peer->asked, carried);
		carried_free(carried);
	} else if (carried->state == CARRY_CONNECTING) {
		carried->is_cancelled = true;
	} else if (carried->is_client && !was_accepted) {
		refuse(carried, why);
	} else if (carried->out) {
		carried->state = CARRY_FLUSHING;
		ev_io_start(loop, &carried->readable);
	} else {
		carried_free(carried);
	}
}
