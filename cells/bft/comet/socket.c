#include "socket.h"

#include "abci.h"

#include <cell/internal/node.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>

/* Twice the largest block. Only the part that was used takes memory. */
#define INPUT_SIZE (8u << 20)
#define VARINT_MAX 10

struct connection {
	struct bft *bft;
	uint64_t start; /* CometBFT's n_starts when it connected */
	int fd;
	size_t len;
	uint8_t input[];
};

int socket_send(struct cell_call *call, int fd, const void *bytes, size_t len)
{
	size_t sent = 0;
	int r = 0;

	while (r == 0 && sent < len) {
		const ssize_t n =
			send(fd, (const char *)bytes + sent, len - sent, MSG_NOSIGNAL);

		if (n >= 0)
			sent += (size_t)n;
		else
			r = errno == EAGAIN ? cell_wait_writable(call, fd) : -errno;
	}
	return r;
}

ssize_t socket_receive(struct cell_call *call, int fd, void *bytes, size_t size)
{
	ssize_t n;

	do {
		n = cell_wait_readable(call, fd);
		if (n < 0)
			return n;
		n = read(fd, bytes, size);
	} while (n < 0 && errno == EAGAIN);
	return n < 0 ? -errno : n;
}

static int request_answer(struct bft *bft, struct cell_call *call, struct cell_bytes bytes,
			  struct strbuf *output)
{
	struct abci_request request;
	uint8_t length[VARINT_MAX];
	const int r = message_decode(cell_arena(call), &abci_request_type, bytes, &request,
				     cell_error_slot(call))
			      ?: abci_answer(bft, call, &request, &bytes);

	if (r < 0)
		return r;
	strbuf_add(output, (const char *)length,
		   (size_t)(cell_encode_varint(length, bytes.len) - length));
	strbuf_add(output, (const char *)bytes.at, bytes.len);
	return output->failed ? no_memory(cell_error_slot(call), "a response") : 0;
}

/* Answer each whole request, and keep the rest. Never waits. */
static int input_answer(struct connection *connection, struct cell_call *call,
			struct strbuf *output)
{
	const uint8_t *at = connection->input, *end = at + connection->len;

	while (at < end) {
		const struct cell_varint length = cell_decode_varint(at, end);
		int r;

		if (!length.at || length.value > (uint64_t)(end - length.at))
			break;
		r = request_answer(connection->bft, call,
				   (struct cell_bytes){ .at = length.at,
							.len = length.value },
				   output);
		if (r < 0)
			return r;
		at = length.at + length.value;
	}
	connection->len = (size_t)(end - at);
	memmove(connection->input, at, connection->len);
	if (connection->len == INPUT_SIZE)
		return cell_refuse(call, -EPROTO, "a request of CometBFT exceeds %u bytes",
				   INPUT_SIZE);
	return 0;
}

/* False when the connection is over. */
static bool connection_step(struct connection *connection, struct cell_call *call)
{
	struct comet *comet = &connection->bft->comet;
	struct strbuf output = { .arena = cell_arena(call) };
	const ssize_t n =
		socket_receive(call, connection->fd, connection->input + connection->len,
			       INPUT_SIZE - connection->len);

	/* The last requests of a process that has ended must not reach the next ledger. */
	if (n <= 0 || !comet->pid || comet->n_starts != connection->start)
		return false;
	connection->len += (size_t)n;
	if (input_answer(connection, call, &output) < 0) {
		comet_fail(comet, cell_error(call));
		return false;
	}
	return socket_send(call, connection->fd, output.text, output.len) == 0;
}

static void connection_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct connection *connection = userdata;

	cell_idle_begin(call);
	while (connection_step(connection, call))
		cell_rewind(call, mark);
	fd_close(&connection->fd);
	free(connection);
	cell_idle_end(call);
}

static int connection_accept(struct bft *bft, struct cell_call *call)
{
	struct connection *connection = malloc(sizeof *connection + INPUT_SIZE);

	if (!connection)
		return -ENOMEM;
	*connection = (struct connection){
		.bft = bft,
		.start = bft->comet.n_starts,
		.fd = accept4(bft->comet.listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK),
	};
	if (connection->fd >= 0 && cell_spawn_task(call, connection_run, connection) == 0)
		return 0;
	fd_close(&connection->fd);
	free(connection);
	return CELL_UNAVAILABLE;
}

static void listener_run(struct cell_call *call, void *userdata)
{
	struct bft *bft = userdata;

	cell_idle_begin(call);
	while (cell_wait_readable(call, bft->comet.listener) == 0)
		if (connection_accept(bft, call) < 0)
			(void)cell_sleep_ms(call, 100);
	fd_close(&bft->comet.listener);
	cell_idle_end(call);
}

int abci_listen(struct bft *bft, struct cell_call *call)
{
	static const struct sockaddr_un address = { .sun_family = AF_UNIX,
						    .sun_path = ABCI_SOCKET };
	struct cell_error *err = cell_error_slot(call);
	const int r = folder_create(RUN_FOLDER, err) ?: path_remove(ABCI_SOCKET, err);
	int *fd = &bft->comet.listener;

	if (r < 0)
		return r;
	*fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (*fd < 0 || bind(*fd, (const struct sockaddr *)&address, sizeof address) < 0 ||
	    listen(*fd, SOMAXCONN) < 0)
		return path_fail(err, -errno, "listen at", ABCI_SOCKET);
	return cell_spawn_task(call, listener_run, bft);
}
