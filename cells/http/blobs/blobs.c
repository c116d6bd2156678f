#include "blobs.h"

#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/http/exchange.h>
#include <cell/internal/text.h>

#define PREFIX       "/.cell/blob/"
#define ATTEMPTS_MAX 4

static unsigned status_of(const struct exchange *exchange, int code)
{
	if (exchange->read_status)
		return exchange->read_status;
	switch (code) {
	case CELL_PERMISSION_DENIED: return 403;
	case CELL_NOT_FOUND: return 404;
	case CELL_ALREADY_EXISTS: return 409;
	case CELL_OUT_OF_RANGE: return 413;
	case CELL_INVALID_ARGUMENT: return 422;
	case CELL_DATA_LOSS: return 500;
	case CELL_RESOURCE_EXHAUSTED: return strcmp(exchange->method, "PUT") == 0 ? 507 : 503;
	default: return 503;
	}
}

/* Only the log gets the cause of our own faults. */
static void refuse(struct cell_call *call, struct exchange *exchange, int code)
{
	const unsigned status = status_of(exchange, code);
	const char *detail = cell_error(call)->text;
	char path[256], reason[2 * CELL_ERROR_TEXT_MAX];

	if (status >= 500) {
		cell_log(CELL_LOG_WARN, "blobs", "transfer_failed",
			 "method=%s path=\"%s\" reason=\"%s\"", exchange->method,
			 cell_log_quote(path, sizeof path, exchange->path),
			 cell_log_quote(reason, sizeof reason, detail));
		detail = status == 507 ? "there is no room for the object"
				       : "the transfer failed on the server";
	}
	if (exchange_has_begun(exchange))
		return;
	exchange_clear_headers(exchange);
	exchange_refuse(call, exchange, status, "%s", detail);
}

static int serve(struct cell_call *call, struct exchange *exchange, struct blobs *blobs)
{
	const char *url =
		cell_arena_printf(cell_arena(call), "%s?%s", exchange->path, exchange->query);
	int r = CELL_ABORTED;

	if (!url || !cell_text_is_valid((const uint8_t *)url, strlen(url)))
		return cell_refuse(call, CELL_PERMISSION_DENIED, "the address is not valid");
	if (strcmp(exchange->method, "PUT") == 0)
		return blobs_upload(call, exchange, url);
	for (int i = 0;
	     r == CELL_ABORTED && i < ATTEMPTS_MAX && !exchange_has_begun(exchange); i++) {
		exchange_clear_headers(exchange);
		r = blobs_download(call, exchange, url, blobs);
	}
	return r;
}

void blobs_deinit(struct blobs *blobs)
{
	hash_deinit(&blobs->lookups);
	loans_deinit(&blobs->loans);
}

bool blobs_serve(struct cell_call *call, struct exchange *exchange, struct blobs *blobs)
{
	int r;

	if (!starts_with(exchange->path, PREFIX))
		return false;
	if (strcmp(exchange->method, "GET") != 0 && strcmp(exchange->method, "PUT") != 0) {
		exchange_add_header(exchange, "allow", "GET, HEAD, PUT");
		exchange_refuse(call, exchange, 405,
				"download with GET, and upload with PUT");
		return true;
	}
	r = serve(call, exchange, blobs);
	if (r < 0 && !cell_call_is_cancelled(call))
		refuse(call, exchange, r);
	return true;
}
