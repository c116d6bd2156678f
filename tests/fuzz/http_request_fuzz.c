/* What a listed proxy sends, in either protocol. The first byte is the size of the pieces. */
#include "libcellhttp/inside.h"

#include <cell/cell.h>
#include <fcntl.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char conf[] = "[http]\nproxies = ::/1\norigins = https://app.test\n";
	/* It is too busy for handlers, so it answers each request when it has parsed it. */
	static struct http_server server = { .n_tasks = REQUESTS_MAX };
	struct conn *conn;

	if (!server.loop) {
		server.loop = ev_default_loop(0);
		list_init(&server.conns);
		list_init(&server.dirty);
		cell_assert(http_conf_parse(&server.conf, "", conf, sizeof conf - 1,
					    &server.arena, NULL) == 0);
	}
	conn_open(&server, open("/dev/null", O_RDONLY | O_CLOEXEC), &(struct endpoint){ 0 },
		  &(struct listener){ 0 });
	conn = list_first(&server.conns, struct conn, in_server);
	/* Bytes that it does not take come again with the next piece, as in conn.c. */
	for (size_t at = 1, end = 1; at < size && !conn->is_closing && !conn->is_broken;) {
		const bool is_last = !data[0] || data[0] >= size - end;
		size_t n;

		end = is_last ? size : end + data[0];
		n = conn->protocol->take(conn, data + at, end - at);
		if (n == 0 && is_last)
			break;
		at += n;
		if (conn->protocol->fill)
			conn->protocol->fill(conn);
		buffer_clear(&conn->out);
	}
	conn_close(conn);
	cell_assert(buffers_bytes == 0);
	return 0;
}
