/* For macros that write a method themselves, without cell::handler. */
#pragma once

#include <cell/codec.h>
#include <cell/internal/encode.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/strbuf.h>
#include <cell/macro.h>
#include <ctype.h>

/* The option NUMBER of a method, as the inside of a string literal. NULL without memory. */
static inline const char *macro_option_text(struct cell_arena *arena, uint32_t number,
					    const struct cell_message_type *type,
					    const void *message)
{
	const struct cell_bytes value = message_encode(arena, type, message);
	struct strbuf text = strbuf_new(arena);
	uint8_t head[20];
	const uint8_t *end =
		cell_encode_varint(cell_encode_varint(head, number << 3 | 2), value.len);

	if (!value.at)
		return NULL;
	for (const uint8_t *at = head; at < end; at++)
		strbuf_put(&text, "\\%03o", *at);
	for (size_t i = 0; i < value.len; i++)
		strbuf_put(&text, isalpha(value.at[i]) ? "%c" : "\\%03o", value.at[i]);
	return strbuf_text(&text);
}

/* "cell.tea_shop.v1.TeaShop" of "tea-shop" */
static inline const char *macro_service_full_name(struct cell_macro_work *work,
						  const char *service)
{
	char *name = cell_arena_printf(cell_arena(cell_macro_call(work)), "cell.%s.v1.%s",
				       service, macro_camel(work, service) ?: "");

	for (char *dash; name && (dash = strchr(name, '-'));)
		*dash = '_';
	return name;
}
