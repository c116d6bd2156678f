/* Errors are stored and logged in the clear, and they like to quote the value that is wrong.
 */
#include "../libcell/call/server.h"

#include <cell/error.h>
#include <cell/extend.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/personal_message.h>
#include <strings.h>
#include <sys/param.h>

/* A shorter text would match by chance. */
#define TEXT_MIN 3
/* An error that has so many bytes of a text's start has quoted it, and cut it short. */
#define PREFIX_MIN 12

/* Each text has a NUL behind it. The oldest ones make room. */
struct texts {
	size_t len;
	char bytes[8192];
};

static void texts_end(void *state)
{
	explicit_bzero(state, sizeof(struct texts));
}

static const struct cell_slot texts_slot = { .size = sizeof(struct texts),
					     .on_end = texts_end };
/* A long scan must not push out the texts of the message. */
static const struct cell_slot rows_slot = { .size = sizeof(struct texts),
					    .on_end = texts_end };

static void older_half_drop(struct texts *texts)
{
	size_t cut = texts->len / 2;

	cut += strlen(texts->bytes + cut) + 1;
	texts->len -= cut;
	memmove(texts->bytes, texts->bytes + cut, texts->len);
}

static void text_note(struct cell_call *call, const struct cell_slot *slot,
		      struct cell_bytes text)
{
	const size_t len =
		strnlen((const char *)text.at,
			text.len < CELL_ERROR_TEXT_MAX ? text.len : CELL_ERROR_TEXT_MAX);
	struct texts *texts = len < TEXT_MIN ? NULL : cell_slot_get(call, slot);

	if (!texts)
		return;
	if (texts->len + len >= sizeof texts->bytes)
		older_half_drop(texts);
	memcpy(texts->bytes + texts->len, text.at, len);
	texts->len += len;
	texts->bytes[texts->len++] = '\0';
}

void personal_text_note(struct cell_call *call, struct cell_bytes text)
{
	text_note(call, &texts_slot, text);
}

void personal_column_note(struct cell_call *call, struct cell_bytes fields)
{
	struct part row, field;

	/* Only the errors of deliveries are stored, so other calls do not pay for this. */
	if (!fields.at || !call->root->is_served ||
	    !cell_container_of(call->root, struct served, root)->entry->deliverer)
		return;
	row = descriptor_of(fields.at, fields.len);
	while (descriptor_next(&row, 0, &field))
		text_note(call, &rows_slot,
			  (struct cell_bytes){ .at = field.at, .len = part_len(&field) });
}

/* The length of the longest quote that begins at AT, or 0. Case does not matter. */
static size_t quote_len(const struct texts *texts, const char *at)
{
	size_t longest = 0;

	if (!texts)
		return 0;
	for (const char *text = texts->bytes; text < texts->bytes + texts->len;
	     text += strlen(text) + 1) {
		size_t len = 0;

		while (text[len] && strncasecmp(text + len, at + len, 1) == 0)
			len++;
		if ((!text[len] || len >= PREFIX_MIN) && len > longest)
			longest = len;
	}
	while (longest && (at[longest] & 0xc0) == 0x80) /* inside a character */
		longest++;
	return longest;
}

void cell_personal_redact(const struct cell_call *call, char *text)
{
	const struct texts *texts = cell_slot_find(call, &texts_slot);
	const struct texts *rows = cell_slot_find(call, &rows_slot);

	for (; *text; text++)
		memset(text, '*', MAX(quote_len(texts, text), quote_len(rows, text)));
}
