#include "pump.h"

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

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct pump *pump = list_entry(io, struct pump, source);
	ssize_t n = recv(io->fd, pump->bytes, sizeof pump->bytes, MSG_DONTWAIT);

	if (n > 0) {
		pump->at = 0;
		pump->end = (size_t)n;
		flush(pump);
	} else if (n == 0 || errno != EAGAIN) {
		finish(pump, PUMP_FINISHED);
	}
}

void pump_start(struct pump *pump, struct runtime *rt, int source, int target,
		struct cell_event *ended)
{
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
