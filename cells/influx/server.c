/* Points on an InfluxDB server. */
#include "state.h"

#include <cell/internal/fetch.h>
#include <cell/internal/url.h>

#define REQUEST_MS 20000

static struct cell_bytes body_of(const struct egress_reply *reply)
{
	return (struct cell_bytes){ .at = reply->body, .len = reply->n_body };
}

static int post(struct cell_call *call, const struct influx_server *server, const char *path,
		const char *content_type, const struct strbuf *body,
		struct egress_reply *ret_reply)
{
	const struct egress_header header = { .name = "Content-Type", .value = content_type };
	struct egress_request request = {
		.method = "POST",
		.url = server->url,
		.n_headers = 1,
		.headers = &header,
		.n_body = body->len,
		.body = (const uint8_t *)body->text,
	};
	struct strbuf target = strbuf_new(cell_arena(call));

	strbuf_put(&target, "%sdb=", path);
	url_escape(&target, server->database, "");
	request.path = strbuf_text(&target);
	if (!request.path || body->failed)
		return no_memory(cell_error_slot(call), "a request to InfluxDB");
	if (*server->password_secret) {
		const int err =
			fetch_log_in(call, &request, server->user, server->password_secret);

		if (err)
			return err;
	}
	return fetch_send(cell_within_ms(call, REQUEST_MS), &request,
			  "run `cell influx allow` there", ret_reply);
}

static int reply_refuse(struct cell_call *call, int code, const struct egress_reply *reply)
{
	return cell_refuse(call, code, "InfluxDB answers %u: %s", reply->status,
			   protocol_read_error(body_of(reply), cell_arena(call))
				   ?: "no reason given");
}

/* A proxy, or a port that wants TLS, says 400 to any point. Its body is another. */
static bool is_about_points(struct cell_call *call, const struct egress_reply *reply)
{
	if (reply->status == 400 || reply->status == 422)
		return protocol_read_error(body_of(reply), cell_arena(call));
	return reply->status == 413;
}

int server_write(struct cell_call *call, const struct influx_server *server,
		 const struct influx_batch *batches, size_t n)
{
	struct strbuf lines = strbuf_new(cell_arena(call));
	struct egress_reply reply = { 0 };
	int err;

	for (size_t i = 0; i < n; i++)
		protocol_put_lines(&lines, &batches[i]);
	err = post(call, server, "/write?precision=ns&", "text/plain; charset=utf-8", &lines,
		   &reply);
	if (err || reply.status == 204)
		return err;
	if (is_about_points(call, &reply))
		return reply_refuse(call, CELL_INVALID_ARGUMENT, &reply);
	return reply_refuse(call, CELL_UNAVAILABLE, &reply);
}

int server_read(struct cell_call *call, const struct influx_server *server,
		const struct influx_query *query, struct result *result)
{
	struct strbuf text = strbuf_new(cell_arena(call)),
		      form = strbuf_new(cell_arena(call));
	struct egress_reply reply = { 0 };
	int err;

	protocol_put_query(&text, query);
	if (text.failed)
		return no_memory(cell_error_slot(call), "a query");
	strbuf_put(&form, "q=");
	url_escape(&form, text.text, "");
	err = post(call, server, "/query?epoch=ns&", "application/x-www-form-urlencoded",
		   &form, &reply);
	if (err)
		return err;
	if (reply.status >= 500 || reply.status == 429)
		return reply_refuse(call, CELL_UNAVAILABLE, &reply);
	if (reply.status != 200)
		return reply_refuse(call, CELL_FAILED_PRECONDITION, &reply);
	return protocol_read_result(body_of(&reply), query, cell_arena(call), result,
				    cell_error_slot(call));
}

int server_probe(struct cell_call *call, const struct influx_server *server)
{
	static const struct influx_field field = { .name = "value", .text = "" };
	static const struct influx_point shape = { .n_fields = 1, .fields = &field };
	static const struct influx_query query = {
		.measurement = "cell_probe", .shape = &shape, .to_us = 1, .limit = 1
	};

	return server_read(call, server, &query, &(struct result){ 0 });
}
