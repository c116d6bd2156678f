#include "identify.h"

#include "http_credentials.cell.h"

#include <cell/cell.h>
#include <sodium.h>

int identify(struct cell_call *call, struct credential credential, const char **ret_token)
{
	static struct cell_ref none = { .cell = "" };
	const struct handler *handler = credential.handler;
	struct http_identify_request in = { .header = handler->header,
					    .scheme = handler->scheme };
	struct cell_method method = http_credentials_methods[0];
	struct http_identify_reply out;
	char *text;
	int r = handler_decode(credential, cell_arena(call), &text);

	if (r < 0)
		return cell_refuse(call, r, "the credential cannot be read");
	in.credential = text;
	method.channel = CELL_CHANNEL_HTTP;
	r = cell_invoke(cell_to(call, handler->cell, 0), &none, &method, &in, &out);
	sodium_memzero(text, strlen(text));
	switch (r) {
	case 0: *ret_token = out.token; return 0;
	case CELL_NOT_FOUND:
	case CELL_INVALID_ARGUMENT: return CELL_UNAUTHENTICATED;
	case CELL_ABORTED:
	case CELL_UNAUTHENTICATED:
	case CELL_PERMISSION_DENIED:
	case CELL_RESOURCE_EXHAUSTED: return r;
	default: return CELL_UNAVAILABLE;
	}
}
