/* The value of each header that may have a credential. A guarded cell must see none. */
#include "http/guard/handler.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void handler_try(struct handler handler, const char *text, struct cell_arena *arena)
{
	const struct handlers handlers = { .own = &handler, .n_own = 1 };
	struct exchange exchange = {
		.headers = &(struct exchange_header){ "authorization", text }, .n_headers = 1
	};
	const struct credential found = handlers_find(&handlers, &exchange);
	char *decoded;

	if (!found.handler)
		return;
	if (handler_decode(found, arena, &decoded) == 0)
		cell_assert(!strchr(decoded, '\n') &&
			    (!*handler.scheme || strchr(decoded, ':')));
	cell_assert(handlers_hide(&handlers, true, &exchange, arena) == 0 &&
		    !exchange.n_headers);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const names[] = { "authorization", "x-api-key", "cookie",
					     "sec-websocket-protocol" };
	struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		struct exchange exchange = {
			.headers = &(struct exchange_header){ names[i], text }, .n_headers = 1
		};
		const struct credential found = credential_find(&exchange);

		cell_assert(!found.kind || (found.at >= text &&
					    found.at + found.len <= text + strlen(text)));
		(void)credential_is_plain(found);
		cell_assert(credential_hide(&exchange, FOR_GUARDED, &arena) == 0);
		cell_assert(!credential_find(&exchange).kind);
	}
	handler_try((struct handler){ .header = "Authorization" }, text, &arena);
	handler_try((struct handler){ .header = "Authorization", .scheme = "Basic" }, text,
		    &arena);
	cell_arena_deinit(&arena);
	return 0;
}
