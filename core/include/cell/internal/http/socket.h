/*
 * A connected socket for one task that also waits for something else. Only socket_connect()
 * waits. The task waits for NEWS, which happens when the socket can be read or written again.
 */
#pragma once

#include <cell/internal/http/buffer.h>
#include <cell/server.h>
#include <ev.h>
#include <netinet/in.h>

/* The most bytes of one read, and of a queue that takes no more. */
#define SOCKET_PIECE_MAX (64u << 10)

struct socket {
	struct ev_loop *loop;
	ev_io reader, writer;
	struct buffer out; /* the owner adds to it, and calls socket_flush() */
	struct cell_event news;
	bool is_readable;
};

/* Connect to PORT of 127.0.0.1. Returns a descriptor that does not block, or an error. */
int socket_connect(struct cell_call *call, uint16_t port);

/* SOCKET takes FD, which must not block. */
void socket_open(struct socket *socket, struct cell_call *call, int fd);
void socket_close(struct socket *socket);

/*
 * Returns the number of bytes, 0 at the end, -EAGAIN or another -errno. All sockets share the
 * memory of *RET_BYTES, so it lasts until the next read or wait.
 */
ssize_t socket_read(struct socket *socket, const uint8_t **ret_bytes);

/* Send as much of the queue as the socket takes. Returns 0 or -errno. */
int socket_flush(struct socket *socket);
