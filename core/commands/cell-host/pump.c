#include "pump.h"

#include "../../runtime/libcell/transport/sock.h"

#include <errno.h>
#include <sys/socket.h>

static void finish(struct pump *pump, enum pump_state state)
{
	pump_stop(pump);
	pump->state = state;
	cell_event_set(pump->ended);
}

static void wait_for(struct pump *pump, ev_io *io)
{
	if (ev_is_active(io))
		return;
	pump_stop(pump);
	runtime_io_start(pump->rt, io);
}

static void flush(struct pump *pump)
{
	ssize_t n = send(pump->target.fd, pump->bytes + pump->at, pump->end - pump->at,
			 MSG_NOSIGNAL | MSG_DONTWAIT);

	if (n < 0 && errno != EAGAIN) {
		/* The writer must not wait for us to read. */
		(void)shutdown(pump->source.fd, SHUT_RD);
		finish(pump, PUMP_REFUSED);
		return;
	}
	if (n > 0)
		pump->at += (size_t)n;
	wait_for(pump, pump->at < pump->end ? &pump->target : &pump->source);
}

static void on_writable(struct ev_loop *, ev_io *io, int)
{
	flush(list_entry(io, struct pump, target));
}

static bool is_edited(const struct frame *header)
{
	return header->kind == FRAME_HELLO ||
	       ((header->kind == FRAME_REQUEST || header->kind == FRAME_ONE_WAY) &&
		header->flags & FRAME_FLAG_METADATA && header->total);
}

/* The frame at *FROM has just begun. Returns false if more of it must arrive first. */
static bool frame_take(struct pump *pump, size_t *from)
{
	uint8_t *body = pump->bytes + *from + FRAME_HEADER_SIZE;
	struct frame header;

	if (pump->have - *from < FRAME_HEADER_SIZE)
		return false;
	frame_decode(&header, pump->bytes + *from);
	/* The receiver refuses a bad frame. */
	if (!is_edited(&header) || frame_check(&header, NULL) < 0) {
		pump->passing = FRAME_HEADER_SIZE + (size_t)header.length;
		return true;
	}
	if (pump->have - *from - FRAME_HEADER_SIZE < header.length)
		return false;
	*from += FRAME_HEADER_SIZE + header.length;
	pump->edit(pump, &header, body);
	frame_encode(&header, pump->bytes + pump->end);
	memmove(pump->bytes + pump->end + FRAME_HEADER_SIZE, body, header.length);
	pump->end += FRAME_HEADER_SIZE + header.length;
	return true;
}

/* Move END over all bytes that may leave. */
static void sift(struct pump *pump)
{
	size_t from = 0;

	while (from < pump->have) {
		size_t n = pump->have - from;

		if (pump->edit && !pump->passing) {
			if (!frame_take(pump, &from))
				break;
			continue;
		}
		if (pump->edit) {
			n = n < pump->passing ? n : pump->passing;
			pump->passing -= n;
		}
		if (from != pump->end)
			memmove(pump->bytes + pump->end, pump->bytes + from, n);
		pump->end += n;
		from += n;
	}
	memmove(pump->bytes + pump->end, pump->bytes + from, pump->have - from);
	pump->have -= from - pump->end;
}

/* Only hellos come before descriptors, so the target has room. If not, it gets none. */
static void pass_fds(struct pump *pump, const struct sock_packet *packet)
{
	const struct iovec first = { .iov_base = pump->bytes, .iov_len = 1 };

	pump->passes_fds = false;
	if (sock_send(pump->target.fd, &first, 1, packet->fds, packet->n_fds, NULL) == 0)
		pump->at = 1;
}

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct pump *pump = list_entry(io, struct pump, source);
	struct sock_packet packet;
	int r;

	pump->have -= pump->end;
	memmove(pump->bytes, pump->bytes + pump->end, pump->have);
	pump->at = pump->end = 0;
	r = sock_recv(io->fd, pump->bytes + pump->have, sizeof pump->bytes - pump->have,
		      &packet, NULL);
	/* The bytes count, even if there was no room for their descriptors. */
	if (packet.len > 0) {
		pump->have += packet.len;
		sift(pump);
		if (r == 0 && packet.n_fds > 0 && pump->passes_fds && pump->end > 0)
			pass_fds(pump, &packet);
		sock_packet_close(&packet);
		flush(pump);
	} else if (r != SOCK_WAIT) {
		finish(pump, PUMP_FINISHED);
	}
}

void pump_start(struct pump *pump, struct runtime *rt, int source, int target,
		struct cell_event *ended, pump_edit_fn *edit)
{
	pump->at = pump->end = pump->have = pump->passing = 0;
	pump->edit = edit;
	pump->passes_fds = false;
	pump->rt = rt;
	pump->state = PUMP_RUNNING;
	pump->ended = ended;
	ev_io_init(&pump->source, on_readable, source, EV_READ);
	ev_io_init(&pump->target, on_writable, target, EV_WRITE);
	runtime_io_start(rt, &pump->source);
}

void pump_stop(struct pump *pump)
{
	ev_io_stop(pump->rt->ev, &pump->source);
	ev_io_stop(pump->rt->ev, &pump->target);
}
