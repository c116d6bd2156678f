/*
 * The cheapest gRPC client that etcd can have, so that the CPUs are left to its members. As
 * etcd's own client, it has one HTTP/2 connection and a stream for each call. All calls of
 * one turn of the loop leave in one write.
 */
#include "bench.h"
#include "kv_load.h"

#include <cell/internal/fd.h>
#include <ev.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define GRPC_HEAD_BYTES 5
/* What a message takes beside its value. */
#define MESSAGE_EXTRA 512

/* Tags of etcdserverpb's PutRequest and RangeRequest. */
enum { TAG_KEY = 1 << 3 | 2, TAG_VALUE = 2 << 3 | 2, TAG_SERIALIZABLE = 7 << 3 };

struct exchange {
	uint8_t *request, *reply;
	size_t request_len, sent, reply_len, room;
	int status;
	char message[128];
	struct cell_event ended;
};

static struct {
	const char *authority;
	struct sockaddr_in address;
	bool needs_leader;
	struct ev_loop *loop;
	nghttp2_session *session; /* NULL until it is connected */
	FILE *out;
	ev_io readable;
	ev_prepare flush;
} etcd;

/* NULL once its caller has given up. */
static struct exchange *exchange_of(nghttp2_session *session, int32_t stream)
{
	return nghttp2_session_get_stream_user_data(session, stream);
}

static ssize_t on_body_wanted(nghttp2_session *session, int32_t stream, uint8_t *to,
			      size_t room, uint32_t *flags, nghttp2_data_source *source,
			      void *userdata)
{
	struct exchange *it = exchange_of(session, stream);

	(void)source, (void)userdata;
	if (!it)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	if (room >= it->request_len - it->sent) {
		room = it->request_len - it->sent;
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	}
	memcpy(to, it->request + it->sent, room);
	it->sent += room;
	return (ssize_t)room;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame,
		     const uint8_t *name, size_t name_len, const uint8_t *value,
		     size_t value_len, uint8_t flags, void *userdata)
{
	struct exchange *it = exchange_of(session, frame->hd.stream_id);
	const char *text = (const char *)value;

	(void)name_len, (void)value_len, (void)flags, (void)userdata;
	if (it && strcmp((const char *)name, "grpc-status") == 0)
		it->status = cell_status_from_wire((uint32_t)strtoul(text, NULL, 10));
	if (it && strcmp((const char *)name, "grpc-message") == 0)
		(void)snprintf(it->message, sizeof it->message, "%s", text);
	return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream,
		   const uint8_t *data, size_t len, void *userdata)
{
	struct exchange *it = exchange_of(session, stream);

	(void)flags, (void)userdata;
	if (!it)
		return 0;
	if (len > it->room - it->reply_len)
		bench_die("etcd: a reply of more than %zu bytes", it->room);
	memcpy(it->reply + it->reply_len, data, len);
	it->reply_len += len;
	return 0;
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t error, void *userdata)
{
	struct exchange *it = exchange_of(session, stream);

	(void)error, (void)userdata;
	if (it)
		cell_event_set(&it->ended);
	return 0;
}

static void on_readable(struct ev_loop *loop, ev_io *watcher, int events)
{
	static uint8_t bytes[1 << 16];
	ssize_t n = read(watcher->fd, bytes, sizeof bytes);

	(void)loop, (void)events;
	if (n <= 0 || nghttp2_session_mem_recv(etcd.session, bytes, (size_t)n) != n)
		bench_die("etcd at %s has closed the connection", etcd.authority);
}

static void on_flush(struct ev_loop *loop, ev_prepare *watcher, int events)
{
	const uint8_t *bytes;
	ssize_t n;

	(void)loop, (void)watcher, (void)events;
	while ((n = nghttp2_session_mem_send(etcd.session, &bytes)) > 0)
		(void)fwrite(bytes, 1, (size_t)n, etcd.out);
	if (n < 0 || fflush(etcd.out) != 0)
		bench_die("writing to etcd at %s failed", etcd.authority);
}

static void session_open(int fd)
{
	static char buffer[1 << 16];
	nghttp2_session_callbacks *callbacks;

	etcd.out = fdopen(fd, "w");
	if (!etcd.out || nghttp2_session_callbacks_new(&callbacks))
		bench_die("no memory for a connection");
	(void)setvbuf(etcd.out, buffer, _IOFBF, sizeof buffer);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
	if (nghttp2_session_client_new(&etcd.session, callbacks, NULL) ||
	    nghttp2_submit_settings(etcd.session, 0, NULL, 0) ||
	    nghttp2_session_set_local_window_size(etcd.session, 0, 0, 1 << 30))
		bench_die("no memory for a connection");
	nghttp2_session_callbacks_del(callbacks);
	ev_io_init(&etcd.readable, on_readable, fd, EV_READ);
	ev_io_start(etcd.loop, &etcd.readable);
	/* Last of all, when the clients of this turn have run. */
	ev_prepare_init(&etcd.flush, on_flush);
	ev_set_priority(&etcd.flush, EV_MINPRI);
	ev_prepare_start(etcd.loop, &etcd.flush);
}

static int etcd_connect(struct cell_call *call)
{
	cell_cleanup(fd_close) int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || connect(fd, (struct sockaddr *)&etcd.address, sizeof etcd.address) < 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s: %s", etcd.authority,
				   strerror(errno));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	session_open(fd);
	fd = -1;
	return 0;
}

void etcd_use(struct cell_call *root, const char *address, bool needs_leader)
{
	etcd.address = load_address(address);
	etcd.authority = address;
	etcd.needs_leader = needs_leader;
	etcd.loop = cell_loop_ev(root);
	(void)signal(SIGPIPE, SIG_IGN);
}

static uint8_t *field_put(uint8_t *at, uint8_t tag, const void *bytes, size_t len)
{
	size_t rest = len;

	*at++ = tag;
	for (; rest >= 0x80; rest >>= 7)
		*at++ = (uint8_t)(rest | 0x80);
	*at++ = (uint8_t)rest;
	return mempcpy(at, bytes, len);
}

static size_t request_encode(const struct load_request *request, uint8_t *to)
{
	uint8_t *at =
		field_put(to + GRPC_HEAD_BYTES, TAG_KEY, request->key, strlen(request->key));
	uint32_t len;

	if (request->op == LOAD_PUT)
		at = field_put(at, TAG_VALUE, request->value, request->value_bytes);
	if (request->op == LOAD_STALE) {
		*at++ = TAG_SERIALIZABLE;
		*at++ = true;
	}
	len = htonl((uint32_t)(at - to - GRPC_HEAD_BYTES));
	to[0] = 0; /* not compressed */
	memcpy(to + 1, &len, sizeof len);
	return (size_t)(at - to);
}

static nghttp2_nv header(const char *name, const char *value)
{
	return (nghttp2_nv){ (uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value),
			     0 };
}

static int exchange_run(struct cell_call *call, const char *path, struct exchange *exchange)
{
	const nghttp2_nv headers[] = {
		header(":method", "POST"),
		header(":scheme", "http"),
		header(":authority", etcd.authority),
		header(":path", path),
		header("content-type", "application/grpc"),
		header("te", "trailers"),
		header("hasleader", "true"),
	};
	const nghttp2_data_provider body = { .read_callback = on_body_wanted };
	size_t n_headers = sizeof headers / sizeof headers[0] - !etcd.needs_leader;
	int32_t stream = nghttp2_submit_request(etcd.session, NULL, headers, n_headers, &body,
						exchange);

	if (stream < 0)
		bench_die("etcd: %s", nghttp2_strerror(stream));
	if (cell_event_wait(call, &exchange->ended)) {
		(void)nghttp2_session_set_stream_user_data(etcd.session, stream, NULL);
		(void)nghttp2_submit_rst_stream(etcd.session, 0, stream, NGHTTP2_CANCEL);
		return cell_refuse(call, CELL_DEADLINE_EXCEEDED, "%s: no answer in time",
				   path);
	}
	if (exchange->status == CELL_UNAVAILABLE && etcd.needs_leader)
		exchange->status = CELL_ABORTED;
	return exchange->status ? cell_refuse(call, exchange->status, "%s", exchange->message)
				: 0;
}

int etcd_call(struct cell_call *call, const struct load_request *request)
{
	size_t room = request->value_bytes + MESSAGE_EXTRA;
	struct exchange exchange = {
		.request = cell_arena_alloc(cell_arena(call), room),
		.reply = cell_arena_alloc(cell_arena(call), room),
		.room = room,
		.status = CELL_UNKNOWN,
	};
	int err = etcd.session ? 0 : etcd_connect(call);

	if (err)
		return err;
	if (!exchange.request || !exchange.reply)
		bench_die("no memory for a call");
	exchange.request_len = request_encode(request, exchange.request);
	if (request->op == LOAD_PUT)
		return exchange_run(call, "/etcdserverpb.KV/Put", &exchange);
	err = exchange_run(call, "/etcdserverpb.KV/Range", &exchange);
	if (!err &&
	    !memmem(exchange.reply, exchange.reply_len, request->value, request->value_bytes))
		return cell_refuse(call, CELL_DATA_LOSS, "'%s' does not have the value",
				   request->key);
	return err;
}
