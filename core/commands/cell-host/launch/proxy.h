/*
 * A transparent proxy on the sockets that cell-sandbox has opened. It answers the program's
 * questions for names, and has egress make each connection. Only egress judges those.
 */
#pragma once

#include "names.h"

#include <cell/internal/http/tunnel.h>

struct proxy {
	const char *cell;
	bool is_owners; /* the caller is the node's owner, who must tell egress the hosts */
	struct names names;
	ev_io dns;
};

/*
 * Serve the N_FDS sockets FDS, of which the first is for DNS. Set PROXY's cell and hosts
 * before. It must outlive CALL, the root call. Returns 0 or -ENOMEM.
 */
int proxy_start(struct proxy *proxy, struct cell_call *call, const int *fds, size_t n_fds);

/* After cell_close(). */
void proxy_deinit(struct proxy *proxy);
