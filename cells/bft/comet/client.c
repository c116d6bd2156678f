#include "client.h"

#include "../ledger/armor.h"
#include "config.h"
#include "socket.h"

#include <cell/internal/fd.h>
#include <jansson.h>
#include <sys/socket.h>
#include <sys/un.h>

#define TIMEOUT_MS 5000

/* With HTTP/1.0, the reply has no chunks, and ends with the connection. */
static int reply_read(struct cell_call *call, int fd)
{
	json_auto_t *reply = NULL;
	const char *body;
	char text[2048];
	size_t len = 0;
	ssize_t n;

	while ((n = socket_receive(call, fd, text + len, sizeof text - 1 - len)) > 0)
		len += (size_t)n;
	if (n < 0)
		return (int)n;
	text[len] = '\0';
	body = strstr(text, "\r\n\r\n");
	if (body)
		reply = json_loads(body, 0, NULL);
	return json_object_get(reply, "result") ? 0 : CELL_UNAVAILABLE;
}

static int post(struct cell_call *call, const char *body)
{
	static const struct sockaddr_un address = { .sun_family = AF_UNIX,
						    .sun_path = RPC_SOCKET };
	cell_cleanup(fd_close) int fd =
		socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	const char *request = NULL;

	if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof address) < 0)
		return -errno;
	if (body)
		request =
			cell_arena_printf(cell_arena(call),
					  "POST / HTTP/1.0\r\nContent-Length: %zu\r\n\r\n%s",
					  strlen(body), body);
	if (!request)
		return -ENOMEM;
	call = cell_within_ms(call, TIMEOUT_MS);
	return socket_send(call, fd, request, strlen(request)) ?: reply_read(call, fd);
}

#define REQUEST(method, params)                                                              \
	"{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"" method "\",\"params\":{" params "}}"

int comet_broadcast(struct cell_call *call, struct cell_bytes transaction)
{
	struct cell_arena *arena = cell_arena(call);
	const char *text = base64_text(arena, transaction.at, transaction.len);

	if (!text)
		return -ENOMEM;
	return post(call,
		    cell_arena_printf(arena, REQUEST("broadcast_tx_async", "\"tx\":\"%s\""),
				      text));
}

int comet_dial(struct cell_call *call, const struct ledger *ledger)
{
	struct cell_arena *arena = cell_arena(call);
	const char *peers = config_peers(ledger, "\",\"", arena);

	if (!peers)
		return -ENOMEM;
	if (!*peers)
		return 0;
	return post(call,
		    cell_arena_printf(arena, REQUEST("dial_peers", "\"peers\":[\"%s\"]"),
				      peers));
}
