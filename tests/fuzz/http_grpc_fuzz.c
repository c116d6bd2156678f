/*
 * What a client of gRPC or Connect sends. The first byte chooses the kind of body; the rest
 * is also read as each header.
 */
#include <cell/cell.h>
#include <jansson.h>
#include <sys/param.h>

#include "http/grpc/dialect.h"
#include "http/grpc/envelope.h"
#include "http/grpc/metadata.h"
#include <cell/internal/http/exchange.h>

#define MESSAGE_MAX 300

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void body_read(unsigned kind, const uint8_t *data, size_t size)
{
	const size_t part = 1 + (kind >> 4);
	cell_cleanup(inbox_deinit) struct inbox inbox = { .message_max = MESSAGE_MAX,
							  .is_single = kind & 3,
							  .is_bare = kind & 2,
							  .is_base64 = kind & 4,
							  .has_gzip = kind & 8 };
	struct cell_bytes message;
	size_t at = 0;

	for (;;) {
		int r = inbox_take(&inbox, &message, NULL);
		size_t len = MIN(part, size - at);

		cell_assert(r != 0 || message.len <= MESSAGE_MAX);
		if (r < 0 || r == INBOX_END || (r == 0 && inbox.is_single))
			return;
		if (r == 0)
			continue;
		cell_assert(!inbox.has_ended);
		inbox.has_ended = !len;
		if (len && inbox_add(&inbox, data + at, len, NULL) < 0)
			return;
		cell_assert(buffer_len(&inbox.body) <=
			    ENVELOPE_HEAD_BYTES + MESSAGE_MAX + part);
		at += len;
	}
}

/* Whatever comes in as a value or a text goes out as a valid header, and as valid JSON. */
static void text_echo(const char *text, struct cell_arena *arena)
{
	const struct exchange_header headers[] = { { "a", text },
						   { "a-bin", text },
						   { text, "b" } };
	struct ending ending = { .code = CELL_UNKNOWN, .text = text };
	struct lines lines = { .arena = arena };
	struct strbuf out = strbuf_new(arena);
	json_t *json;

	if (!*text || metadata_read(headers, 3, arena, &ending.trailers, NULL) < 0)
		(void)metadata_read(headers, 1, arena, &ending.trailers, NULL);
	lines_add_ending(&lines, &ending);
	for (size_t i = 0; i < lines.n; i++)
		for (const char *c = lines.items[i].value; *c; c++)
			cell_assert(*c >= ' ' && *c <= '~');
	ending_put_connect(&out, &ending);
	json = json_loadb(out.text, out.len, JSON_REJECT_DUPLICATES, NULL);
	cell_assert(json);
	json_decref(json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text;
	uint64_t ms;

	if (!size)
		return 0;
	body_read(data[0], data + 1, size - 1);
	text = cell_arena_strndup(&arena, (const char *)data + 1, size - 1);
	(void)dialect_find(text);
	(void)dialect_timeout(PROTOCOL_GRPC, text, &ms);
	(void)dialect_timeout(PROTOCOL_CONNECT_UNARY, text, &ms);
	text_echo(text, &arena);
	return 0;
}
