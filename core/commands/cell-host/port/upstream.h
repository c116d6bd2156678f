/* Connections to the program's HTTP server. An idle one is kept for the next request. */
#pragma once

#include "codec.h"

#include <cell/internal/http/socket.h>
#include <cell/internal/list.h>

struct upstreams {
	const struct codec_ops *ops;
	uint16_t port;
	struct ev_loop *loop;
	struct list idle; /* the newest is last */
	ev_timer sweep;
};

struct upstream {
	struct list in_idle;
	struct socket socket;
	struct codec *codec;
	ev_tstamp idle_since; /* 0 if it has not been used before */
	bool has_heard;       /* the program has sent bytes since the request began */
	bool has_closed;      /* the program has closed the connection */
	bool is_deaf;         /* it takes no more of the request, but may still reply */
};

void upstreams_init(struct upstreams *all, struct cell_call *call,
		    const struct codec_ops *ops, uint16_t port);

/* Close the idle connections. Accepts a zeroed one. */
void upstreams_close(struct upstreams *all);

/*
 * An idle connection if MAY_REUSE and there is one, or else a new one. May wait. Returns 0,
 * or an error with its text in CALL.
 */
int upstream_take(struct upstreams *all, struct cell_call *call, bool may_reuse,
		  struct upstream **ret_upstream);

/* Keep it if it can take another request, or else close it. */
void upstream_give(struct upstreams *all, struct upstream *upstream);

/* Send what waits. Returns whether there is room for more of the request. */
bool upstream_flush(struct upstream *upstream);

/* Add the program's next bytes to the codec's reply. Returns 0, -EAGAIN, or an error in ERR.
 */
int upstream_read(struct upstream *upstream, struct cell_error *err);
