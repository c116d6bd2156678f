#include "packet.h"

#include <cell/bytes.h>
#include <cell/codec.h>
#include <errno.h>
#include <sys/socket.h>

#define HEAD_SIZE  4
#define FIRST_SIZE 2048 /* most packets take one read */
#define PACKET_MAX (64u << 20)

int packet_send(struct cell_call *call, int fd, struct cell_arena *arena,
		const struct cell_message_type *type, const void *message)
{
	const size_t bound = type->bound(message);
	uint8_t *end, *at = bound < PACKET_MAX
				    ? cell_arena_alloc(arena, HEAD_SIZE + bound + 1)
				    : NULL;
	int r = 0;

	if (!at)
		return -ENOMEM;
	end = type->encode(message, at + HEAD_SIZE);
	cell_store_u32(at, (uint32_t)(end - at - HEAD_SIZE));
	while (r == 0 && at < end) {
		const ssize_t n = send(fd, at, (size_t)(end - at), MSG_NOSIGNAL);

		if (n >= 0)
			at += n;
		else if (errno == EAGAIN)
			r = cell_wait_writable(call, fd);
		else if (errno != EINTR)
			r = CELL_ABORTED;
	}
	return r;
}

static int receive_until(struct cell_call *call, int fd, struct cell_writer *room,
			 const uint8_t *enough)
{
	while (room->at < enough) {
		const int r = call ? cell_wait_readable(call, fd) : 0;
		ssize_t n;

		if (r < 0)
			return r;
		n = recv(fd, room->at, (size_t)(room->end - room->at), 0);
		if (n > 0)
			room->at += n;
		else if (n == 0 || (errno != EAGAIN && errno != EINTR))
			return CELL_ABORTED;
	}
	return 0;
}

/* The two sides take turns, so nothing follows a packet. */
int packet_receive(struct cell_call *call, int fd, struct cell_arena *arena,
		   const struct cell_message_type *type, void *ret_message)
{
	uint8_t first[FIRST_SIZE], *bytes;
	struct cell_writer body, head = cell_writer(first, sizeof first);
	int r = receive_until(call, fd, &head, first + HEAD_SIZE);
	size_t len;

	if (r < 0)
		return r;
	len = cell_load_u32(first);
	bytes = len < PACKET_MAX ? cell_arena_alloc(arena, len + 1) : NULL;
	if (!bytes)
		return -ENOMEM;
	body = cell_writer(bytes, len);
	cell_write_bytes(&body, first + HEAD_SIZE, (size_t)(head.at - first) - HEAD_SIZE);
	if (body.failed)
		return -EPROTO;
	return receive_until(call, fd, &body, body.end)
		       ?: type->decode(ret_message, bytes, len, CELL_DECODE_IN_PLACE, arena,
				       NULL);
}
