/*
 * A TCP connection as a call. Both sides stream the Bytes of proto/port.proto, and an empty
 * one says that its sender has no more. Each side is read only while the other has room.
 */
#pragma once

#include <cell/internal/http/socket.h>
#include <cell/stream.h>

struct tunnel {
	struct socket socket;
	bool has_read_all, has_written_all;
	bool has_moved;     /* set by each byte; the owner may clear it */
	bool awaits_answer; /* the last bytes went to the socket, and not from it */
	bool must_end;      /* the owner sets it, and then the socket's news */
};

/*
 * Move bytes between FD, which must not block, and STREAM, until both have ended. STREAM is
 * a client's or a handler's. This closes FD; after a failure, with a reset.
 * Returns 0, or a status with its text in CALL. A client then calls cell_stream_end().
 */
int tunnel_run(struct tunnel *tunnel, struct cell_call *call, struct cell_stream *stream,
	       int fd);

/*
 * Open the call for the connection FD. It runs in that connection's task, and may wait.
 * NULL resets the connection.
 */
typedef struct cell_stream *tunnel_open_fn(struct cell_call *call, void *userdata, int fd);

struct tunnel_listener {
	const char *name; /* of the far end, for the log */
	tunnel_open_fn *open;
	void *userdata;

	struct cell_call *call;
	ev_io io;
	ev_timer pause;
};

/*
 * Carry each connection of FD over a call. FD listens, and does not block. Set LISTENER's
 * first three members before. It must last as long as CALL, the root call. A drain does not
 * wait for the connections.
 */
void tunnel_adopt(struct tunnel_listener *listener, struct cell_call *call, int fd);
