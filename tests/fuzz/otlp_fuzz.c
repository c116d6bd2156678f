/* Any bytes as a secret with headers, as a log line, and as a receiver's header and body. */
#include "telemetry/otlp/exchange.h"
#include "telemetry/otlp/items.h"

#include "log.cell.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct egress_header headers[HEADERS_MAX];
	struct queue queue = { 0 };
	struct cell_arena arena;
	char *text;

	cell_arena_init(&arena, 64 << 20);
	text = cell_arena_strndup(&arena, size ? (const char *)data : "", size);
	for (size_t i = 0; i < 3; i++) {
		struct egress_reply reply = { .status = (uint32_t[]){ 200, 400, 503 }[i],
					      .url = "http://a/v1/logs",
					      .n_headers = 1,
					      .headers = &(struct egress_header){ "retry-after", text },
					      .n_body = size,
					      .body = data };
		struct verdict verdict = reply_judge(&reply, "/v1/logs", 10, 1, &arena);

		cell_assert(verdict.rejected <= 10 && verdict.after_ms <= RETRY_FOR_MS);
		cell_assert(!strpbrk(verdict.trouble, "\n\33"));
	}
	queue_init(&queue);
	items_add_line(&queue, &(struct log_line){ .cell = "a", .text = text });
	queue_deinit(&queue);
	for (int n = headers_parse(text, headers); n-- > 0;)
		cell_assert(*headers[n].name && !strpbrk(headers[n].value, "\r\n"));
	cell_arena_deinit(&arena);
	return 0;
}
