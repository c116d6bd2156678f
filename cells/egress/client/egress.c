#include "egress.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static struct egress_request request_of(const char *url, const char *path,
					const struct egress_request *more)
{
	struct egress_request request = more ? *more : (struct egress_request){ 0 };

	request.url = url;
	request.path = path;
	return request;
}

int cell_egress_fetch(struct cell_call *call, const char *method, const char *url,
		      const char *path, const struct egress_request *more,
		      struct egress_reply *ret_reply)
{
	struct egress_request request = request_of(url, path, more);

	request.method = method;
	return egress_fetch(call, &request, ret_reply);
}

struct egress_download_cursor cell_egress_download(struct cell_call *call, const char *url,
						   const char *path,
						   const struct egress_request *more)
{
	const struct egress_request request = request_of(url, path, more);

	return egress_download(call, &request);
}

struct egress_upload_stream cell_egress_upload(struct cell_call *call, const char *url,
					       const char *path,
					       const struct egress_request *more)
{
	const struct egress_request request = request_of(url, path, more);
	struct egress_upload_stream stream = egress_upload_open(call);

	/* The stream keeps an error for its end. */
	(void)egress_upload_send(&stream, &request);
	return stream;
}

const char *cell_egress_header(const struct egress_reply *reply, const char *name)
{
	for (size_t i = 0; i < reply->n_headers; i++)
		if (strcasecmp(reply->headers[i].name, name) == 0)
			return reply->headers[i].value;
	return NULL;
}

const char *cell_egress_escape(struct cell_call *call, const char *text)
{
	char *escaped = cell_arena_calloc(cell_arena(call), strlen(text) + 1, 3),
	     *at = escaped;

	for (; escaped && *text; text++)
		if (strchr("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~",
			   *text))
			*at++ = *text;
		else
			at += snprintf(at, 4, "%%%02X", (unsigned char)*text);
	return escaped;
}
