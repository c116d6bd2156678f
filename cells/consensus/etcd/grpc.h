/*
 * The client's side of gRPC on one HTTP/2 connection, without I/O: bytes go in and come out.
 * The only file that sees nghttp2.
 */
#pragma once

#include <cell/internal/list.h>
#include <cell/server.h>
#include <sys/types.h>

/* A longer message, or part of one, ends its stream with -EMSGSIZE before we hold it. */
#define GRPC_MESSAGE_MAX ((size_t)8 << 20)

struct grpc {
	/* The owner sets these. ON_OUTPUT says that grpc_output() has something new. */
	const char *scheme, *authority;
	void (*on_output)(struct grpc *grpc);

	struct nghttp2_session *session; /* NULL = closed */
	struct list streams;
};

struct grpc_buffer {
	uint8_t *bytes;
	size_t from, to, room;
};

/* One call. It must not move between open and close. A zeroed one may be closed. */
struct grpc_stream {
	struct cell_event event; /* a message or the end has come */
	bool was_sent;           /* the server may have seen a request */
	bool takes_parts;        /* the owner sets it after opening: see GRPC_PART */

	struct grpc *grpc; /* NULL = it has ended, with STATUS */
	struct cell_error status;
	struct list node;
	int32_t id;
	struct grpc_buffer in, out;
	size_t owed_bytes; /* of flow control credit */
	bool has_last;     /* OUT ends with the last request */
};

struct grpc_header {
	const char *name, *value; /* a NULL value leaves it out */
};
#define GRPC_METADATA_MAX 2

/* 0 or -ENOMEM. */
int grpc_open(struct grpc *grpc, struct cell_error *err);
/* End all streams with CELL_UNAVAILABLE and the text WHY. */
void grpc_close(struct grpc *grpc, const char *why);

/* Take bytes from the server. CELL_UNAVAILABLE: close the connection. */
int grpc_input(struct grpc *grpc, const uint8_t *bytes, size_t len, struct cell_error *err);
/* The next bytes to send, good until the next call: how many, or CELL_UNAVAILABLE. */
ssize_t grpc_output(struct grpc *grpc, const uint8_t **ret_bytes, struct cell_error *err);

/* If opening or sending fails, the stream ends, and grpc_stream_take() says why. */
void grpc_stream_open(struct grpc_stream *stream, struct grpc *grpc, const char *path,
		      const struct grpc_header metadata[GRPC_METADATA_MAX]);
void grpc_stream_send(struct grpc_stream *stream, const struct cell_message_type *type,
		      const void *message, bool is_last);

/*
 * Decode the next message into ARENA. Returns 0, GRPC_WAIT (for the stream's event), the
 * server's status, -EMSGSIZE, -ENOMEM, or CELL_UNAVAILABLE for any other end.
 *
 * A stream that takes parts gets messages of any length. GRPC_PART: these are some fields of
 * a long message, and the next results have the others. The last of them returns 0.
 */
enum { GRPC_WAIT = 1, GRPC_PART };
int grpc_stream_take(struct grpc_stream *stream, const struct cell_message_type *type,
		     struct cell_arena *arena, void *ret_message, struct cell_error *err);

/* Cancel it, if it has not ended, and free its buffers. */
void grpc_stream_close(struct grpc_stream *stream);
