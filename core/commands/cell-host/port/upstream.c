#include "upstream.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>

/*
 * A request is lost if it crosses the server's close of an idle connection. gunicorn closes
 * after 2 s, and others later.
 */
#define IDLE_MAX_S 1.0

static void upstream_free(struct upstream *upstream)
{
	if (upstream->codec)
		upstream->codec->ops->free(upstream->codec);
	socket_close(&upstream->socket);
	free(upstream);
}

/* An idle connection has nothing to say but that it ends. */
static bool is_stale(const struct upstreams *all, const struct upstream *upstream)
{
	return upstream->socket.is_readable ||
	       ev_now(all->loop) - upstream->idle_since >= IDLE_MAX_S / 2;
}

static void on_sweep(struct ev_loop *loop, ev_timer *timer, int)
{
	struct upstreams *all = list_entry(timer, struct upstreams, sweep);
	struct upstream *oldest;

	while ((oldest = list_first(&all->idle, struct upstream, in_idle)) &&
	       is_stale(all, oldest)) {
		list_unlink(&oldest->in_idle);
		upstream_free(oldest);
	}
	if (!oldest)
		ev_timer_stop(loop, timer);
}

void upstreams_init(struct upstreams *all, struct cell_call *call,
		    const struct codec_ops *ops, uint16_t port)
{
	*all = (struct upstreams){ .ops = ops, .port = port, .loop = cell_loop_ev(call) };
	list_init(&all->idle);
	ev_timer_init(&all->sweep, on_sweep, IDLE_MAX_S / 2, IDLE_MAX_S / 2);
}

void upstreams_close(struct upstreams *all)
{
	struct upstream *upstream;

	if (!all->loop)
		return;
	ev_timer_stop(all->loop, &all->sweep);
	while ((upstream = list_first(&all->idle, struct upstream, in_idle))) {
		list_unlink(&upstream->in_idle);
		upstream_free(upstream);
	}
}

static struct upstream *idle_take(struct upstreams *all)
{
	while (!list_is_empty(&all->idle)) {
		struct upstream *newest =
			list_entry(all->idle.prev, struct upstream, in_idle);

		list_unlink(&newest->in_idle);
		if (!is_stale(all, newest))
			return newest;
		upstream_free(newest);
	}
	return NULL;
}

int upstream_take(struct upstreams *all, struct cell_call *call, bool may_reuse,
		  struct upstream **ret_upstream)
{
	struct upstream *upstream = may_reuse ? idle_take(all) : NULL;
	int fd;

	if (upstream) {
		upstream->has_heard = false;
		*ret_upstream = upstream;
		return 0;
	}
	fd = socket_connect(call, all->port);
	if (fd < 0)
		return fd;
	upstream = calloc(1, sizeof *upstream);
	if (!upstream) {
		(void)close(fd);
		return cell_refuse(call, -ENOMEM, "no memory for a connection");
	}
	socket_open(&upstream->socket, call, fd);
	upstream->codec = all->ops->new(&upstream->socket.out);
	if (!upstream->codec) {
		upstream_free(upstream);
		return cell_refuse(call, -ENOMEM, "no memory for a connection");
	}
	*ret_upstream = upstream;
	return 0;
}

void upstream_give(struct upstreams *all, struct upstream *upstream)
{
	if (!upstream->codec->is_reusable || !upstream_flush(upstream) || upstream->is_deaf ||
	    buffer_len(&upstream->socket.out)) {
		upstream_free(upstream);
		return;
	}
	upstream->codec->is_reusable = false;
	upstream->idle_since = ev_now(all->loop);
	list_append(&all->idle, &upstream->in_idle);
	if (!ev_is_active(&all->sweep))
		ev_timer_again(all->loop, &all->sweep);
}

bool upstream_flush(struct upstream *upstream)
{
	struct socket *socket = &upstream->socket;

	/* A server may reply and close before it has read the body. Reading tells the rest.
	 */
	if (!upstream->is_deaf && socket_flush(socket) < 0)
		upstream->is_deaf = true;
	return !upstream->is_deaf &&
	       buffer_len(&socket->out) + buffer_len(&upstream->codec->unsent) <
		       SOCKET_PIECE_MAX;
}

int upstream_read(struct upstream *upstream, struct cell_error *err)
{
	struct codec *codec = upstream->codec;
	const struct codec_reply *reply = &codec->reply;
	const uint8_t *bytes;
	const ssize_t n = socket_read(&upstream->socket, &bytes);
	int r;

	if (upstream->socket.out.failed)
		return cell_fail(err, -ENOMEM, "no memory for a request");
	if (n == -EAGAIN)
		return -EAGAIN;
	if (n < 0)
		return cell_fail(err, (int)n, "%s", strerror((int)-n));
	upstream->has_heard |= n > 0;
	upstream->has_closed = n == 0;
	r = codec->ops->take(codec, (struct cell_bytes){ .at = bytes, .len = (size_t)n },
			     err);
	if (r == 0 && (reply->headers.failed || reply->body.failed || reply->trailers.failed))
		return cell_fail(err, -ENOMEM, "no memory for a reply");
	return r;
}
