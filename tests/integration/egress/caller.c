/* A cell without a network. The story puts its server's port into the URL. */
#include <cell/cell.h>
#include <cell/egress.h>
#include <stdio.h>
#include <string.h>

[[egress::client(weather = "http://127.0.0.1:PORT/")]];

struct [[cell::message]] ask {
	const char *url, *body;
	uint32_t n, ms;
	uint64_t bytes;
};
struct [[cell::message]] said {
	const char *text;
};
struct [[cell::service("caller")]] caller
{
	int unused;
};

static int say(struct cell_call *call, int err, const struct egress_reply *reply,
	       struct said *out)
{
	struct egress_failure failure = { .host = "" };

	(void)(err && cell_error_detail(call, &egress_failure_type, &failure));
	out->text =
		err ? cell_arena_printf(cell_arena(call), "%s %d %s", cell_status_name(err),
					failure.reason, cell_error(call)->text)
		    : cell_arena_printf(cell_arena(call), "%u %.*s", reply->status,
					(int)reply->n_body, (const char *)reply->body);
	return 0;
}

[[cell::handler]] static int fetch(struct cell_call *call, const struct ask *in,
				   struct said *out)
{
	const struct egress_request request = {
		.url = in->url,
		.n_headers = 1,
		.headers = &(struct egress_header){ "X-Key", "k" },
		.n_body = strlen(in->body),
		.body = (const uint8_t *)in->body,
	};
	struct egress_reply reply;
	int err =
		egress_fetch(in->ms ? cell_within_ms(call, in->ms) : call, &request, &reply);

	return say(call, err, &reply, out);
}

/* The story adds the example of egress-macros(7) here. */
EXAMPLE

[[cell::handler]] static int verbs(struct cell_call *call, const struct ask *in,
				   struct said *out)
{
	const char *path = cell_arena_printf(cell_arena(call), "/a?q=%s",
					     cell_egress_escape(call, in->body));
	struct egress_reply reply;
	int err = report(call, "{}") ?: weather_head(call, "", NULL, &reply);

	if (!err && (reply.n_body || strcmp(cell_egress_header(&reply, "NOTE"), "café") != 0))
		return cell_refuse(call, CELL_INTERNAL, "a wrong reply to HEAD");
	return say(call, err ?: weather_get(call, path, NULL, &reply), &reply, out);
}

/* Reads numbered lines, with a pause after the first pieces. */
[[cell::handler]] static int download(struct cell_call *call, const struct ask *in,
				      struct said *out)
{
	struct egress_download_cursor cursor =
		weather_download(call, in->url,
				 &(struct egress_request){ .limit_bytes = in->bytes });
	const struct egress_reply *item = egress_download_next(&cursor);
	struct egress_reply reply = { .status = item ? item->status : 0 };
	size_t at = 0, n = 0;
	char line[24] = "";

	while ((item = egress_download_next(&cursor))) {
		if (n++ == 2)
			(void)cell_sleep_ms(call, 200);
		for (size_t i = 0; in->n && i < item->n_body; i++, at++) {
			if (at % 8 == 0)
				snprintf(line, sizeof line, "%07zu\n", at / 8);
			if (item->body[i] != line[at % 8])
				return cell_refuse(call, CELL_DATA_LOSS, "byte %zu", at);
		}
	}
	reply.status *= at == 8 * in->n;
	return say(call, egress_download_end(&cursor), &reply, out);
}

/* Sends N times 100,000 zeros. */
[[cell::handler]] static int upload(struct cell_call *call, const struct ask *in,
				    struct said *out)
{
	static const uint8_t zeros[100000];
	struct egress_upload_stream stream =
		weather_upload(call, "/sum",
			       &(struct egress_request){ .upload_bytes = in->bytes });
	struct egress_reply reply;

	for (uint32_t i = 0; i < in->n; i++)
		(void)egress_upload_send(&stream,
					 &(struct egress_request){ .n_body = sizeof zeros,
								   .body = zeros });
	return say(call, egress_upload_close(&stream, &reply), &reply, out);
}
