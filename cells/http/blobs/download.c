#include "blobs.h"

#include "../files/files.h"
#include "blob_web.cell.h"
#include "display.h"
#include "lookup.h"

#include <cell/cell.h>
#include <cell/internal/http/exchange.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <time.h>

static int headers_add(struct cell_call *call, struct exchange *exchange,
		       const struct blob_download *download)
{
	const struct blob_object *object = download->object;
	const time_t stored_s = object->stored_us / 1000000;
	const char *name = download->save_as;
	char date[32];
	struct tm tm;

	/* The object may be replaced, and the address expires. */
	exchange_add_header(exchange, "cache-control", "private, no-cache");
	if (!display_is_passive(object->type)) {
		exchange_add_header(
			exchange, "content-security-policy",
			"sandbox; default-src 'none'; img-src data:; style-src 'unsafe-inline'");
		if (!*name)
			name = base_name(object->name);
	}
	if (*name)
		exchange_add_header(exchange, "content-disposition",
				    display_attachment(cell_arena(call), name)
					    ?: "attachment");
	(void)strftime(date, sizeof date, HTTP_DATE, gmtime_r(&stored_s, &tm));
	return exchange_set_header(call, exchange, "last-modified", date);
}

/* The reply begins with the first bytes, so a lost object still gets its status. */
static int relay(struct cell_call *call, struct exchange *exchange, const char *url,
		 const struct blob_object *object, struct answer answer, struct span rest)
{
	const struct blob_download_range range = {
		.url = url,
		.offset = rest.at,
		.length = rest.end - rest.at,
		.sha256 = object->sha256,
	};
	struct blob_web_read_cursor cursor = blob_web_read(call, &range);
	const struct blob_chunk *chunk;
	int r = 0, end;

	while (r == 0 && (chunk = blob_web_read_next(&cursor))) {
		if (!chunk->n_data)
			continue;
		if (!exchange_has_begun(exchange))
			r = exchange_begin(call, exchange, answer.status,
					   display_type(object->type), answer.len);
		if (r == 0)
			r = exchange_write(call, exchange, chunk->data, chunk->n_data);
	}
	end = blob_web_read_end(&cursor);
	return r ?: end;
}

static int body_send(struct cell_call *call, struct exchange *exchange, const char *url,
		     const struct blob_download *download, struct answer answer,
		     struct loans *loans)
{
	const char *type = display_type(download->object->type);
	struct span rest = { .at = answer.offset, .end = answer.offset + answer.len };
	cell_cleanup(loan_unrefp) struct loan *loan = NULL;
	int r;

	if (exchange->is_head || !answer.len)
		return exchange_begin(call, exchange, answer.status, type, answer.len);
	loan = loan_get(loans, call, download);
	if (loan && loan_check(loan, call, download->file, rest)) {
		r = exchange_begin(call, exchange, answer.status, type, answer.len);
		if (r < 0)
			return r;
		r = loan_send(loan, call, exchange, download->file, &rest);
		if (r < 0 || rest.at == rest.end)
			return r;
	}
	/* The cell can read from another server, or from S3. */
	return relay(call, exchange, url, download->object, answer, rest);
}

int blobs_download(struct cell_call *call, struct exchange *exchange, const char *url,
		   struct blobs *blobs)
{
	const struct blob_open_request request = {
		.url = url,
		.with_data =
			!exchange->is_head && !exchange_header(exchange, "if-none-match"),
	};
	struct blob_download download;
	struct answer answer;
	const char *etag;
	int r = lookup_open(&blobs->lookups, call, &request, &download);

	if (r < 0)
		return r;
	etag = cell_arena_printf(cell_arena(call), "\"%s\"", download.object->sha256);
	if (!etag)
		return no_memory(cell_error_slot(call), "a header");
	r = headers_add(call, exchange, &download);
	if (r < 0)
		return r;
	answer = files_answer(call, exchange, etag, download.object->stored_us / 1000000,
			      download.object->size_bytes);
	if (answer.status > 300)
		return exchange_reply(call, exchange, answer.status, NULL, "", 0);
	if (download.n_data && download.n_data == download.object->size_bytes)
		return exchange_reply(call, exchange, answer.status,
				      display_type(download.object->type),
				      download.data + answer.offset, answer.len);
	r = body_send(call, exchange, url, &download, answer, &blobs->loans);
	if (r == 0)
		exchange_end(exchange);
	return r;
}
