/* The cell's UDP socket. It reads and writes in batches. */
#pragma once

#include <cell/internal/endpoint.h>
#include <ev.h>
#include <stddef.h>

struct udp;

typedef void udp_receive_fn(void *userdata, const struct endpoint *from, const uint8_t *bytes,
			    size_t len);

/* [::] takes IPv4, too. Port 0 is a free one. 0 or -errno. */
int udp_open(struct udp **ret_udp, struct ev_loop *loop, const struct endpoint *at,
	     udp_receive_fn *on_receive, void *userdata);
/* Accepts NULL. */
void udp_close(struct udp *udp);

/* Where it listens, and the families that it can send to. */
const struct endpoint *udp_address(const struct udp *udp);
unsigned udp_families(const struct udp *udp);

/* The datagram leaves with the next flush, or is lost. */
void udp_send(struct udp *udp, const struct endpoint *to, const uint8_t *bytes, size_t len);
void udp_flush(struct udp *udp);
/* Hand over what has come, up to a limit, without waiting for the loop. */
void udp_drain(struct udp *udp);
