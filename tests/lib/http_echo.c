/* http_echo FOLDER: the HTTP server alone, with simple handlers. It prints its URLs. */
#include <cell/internal/http/server.h>
#include "libcell/call/loop.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/strbuf.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void say(struct cell_call *call, struct exchange *exchange, const char *text)
{
	(void)exchange_reply(call, exchange, 200, "text/plain", text, strlen(text));
}

static void who(struct cell_call *call, struct exchange *exchange)
{
	struct strbuf text = strbuf_new(cell_arena(call));

	strbuf_put(&text, "%s %s %s %s %s ?%s\n", exchange->client, exchange->method,
		   exchange->scheme, exchange->host, exchange->path, exchange->query);
	for (size_t i = 0; i < exchange->n_headers; i++)
		strbuf_put(&text, "%s=%s;\n", exchange->headers[i].name,
			   exchange->headers[i].value);
	say(call, exchange, text.text);
}

static void count(struct cell_call *call, struct exchange *exchange)
{
	const uint8_t *bytes;
	uint64_t sum = 0;
	size_t len;

	do {
		if (exchange_read(call, exchange, &bytes, &len) < 0)
			return;
		sum += len;
	} while (len);
	say(call, exchange, cell_arena_printf(cell_arena(call), "%" PRIu64, sum));
}

/* As many pieces of 1 KiB as the query says, and a trailer. */
static void pieces(struct cell_call *call, struct exchange *exchange)
{
	static const char piece[1024];
	int r = exchange_begin(call, exchange, 200, NULL, EXCHANGE_UNKNOWN);

	for (long n = strtol(exchange->query, NULL, 10); n > 0 && r == 0; n--)
		r = exchange_write(call, exchange, piece, sizeof piece);
	(void)exchange_set_header(call, exchange, "X-Last", "yes");
	exchange_end(exchange);
	printf("pieces %s\n", cell_status_name(r));
}

static void file(struct cell_call *call, struct exchange *exchange)
{
	cell_cleanup(fd_close) int fd = open(exchange->query, O_RDONLY | O_CLOEXEC);
	uint64_t len = (uint64_t)lseek(fd, 0, SEEK_END);

	if (exchange_begin(call, exchange, 200, NULL, len) == 0 &&
	    exchange_write_file(call, exchange, fd, 0, len) == 0)
		exchange_end(exchange);
}

static void talk(struct cell_call *call, struct exchange *exchange)
{
	struct websocket_message message;
	int r = websocket_accept(call, exchange);

	while (r == 0) {
		r = websocket_read_now(call, exchange, &message);
		if (r == 0)
			r = websocket_write(call, exchange, &message);
		else if (r == -EAGAIN)
			r = exchange_wait(call, exchange);
	}
}

static void serve(struct cell_call *call, struct exchange *exchange, void *)
{
	const char *path = exchange->path;
	const uint8_t *body;
	size_t len;

	if (strcmp(path, "/who") == 0) {
		who(call, exchange);
	} else if (strcmp(path, "/count") == 0) {
		count(call, exchange);
	} else if (strcmp(path, "/pieces") == 0) {
		pieces(call, exchange);
	} else if (strcmp(path, "/file") == 0) {
		file(call, exchange);
	} else if (strcmp(path, "/talk") == 0) {
		talk(call, exchange);
	} else if (strcmp(path, "/events") == 0) {
		(void)exchange_begin(call, exchange, 200, "text/event-stream",
				     EXCHANGE_UNKNOWN);
		printf("events %s\n", cell_status_name(cell_sleep_ms(call, 600000)));
	} else if (strcmp(path, "/large") == 0) {
		static uint8_t large[8 << 20];

		(void)exchange_reply(call, exchange, 200, NULL, large, sizeof large);
	} else if (strcmp(path, "/half") == 0) {
		(void)exchange_begin(call, exchange, 200, NULL, EXCHANGE_UNKNOWN);
	} else if (exchange_read_all(call, exchange, &body, &len) < 0) {
		/* The server answers. */
	} else if (strcmp(path, "/header") == 0 &&
		   exchange_set_header(call, exchange, "X-Said", (const char *)body) < 0) {
		exchange_refuse(call, exchange, 400, "%s", body);
	} else if (len) {
		(void)exchange_reply(call, exchange, 200, NULL, body, len);
	} else {
		say(call, exchange, "hello");
	}
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("http_echo");
	struct http_server *server = NULL;
	int r = http_server_open(&server, call, argv[argc - 1], serve, NULL);
	size_t n = 0;

	setlinebuf(stdout);
	if (r == 0) {
		const char *const *urls = http_server_urls(server, &n);

		for (size_t i = 0; i < n; i++)
			printf("%s%c", urls[i], i + 1 < n ? ' ' : '\n');
		r = runtime_run(call->root->rt, call->root);
	}
	http_server_close(server);
	return cell_exit(call, r);
}
