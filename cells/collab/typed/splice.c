#include "splice.h"

#include <cell/error.h>
#include <inttypes.h>
#include <string.h>

static bool is_inside(char byte)
{
	return ((uint8_t)byte & 0xc0) == 0x80;
}

uint32_t utf16_units(const char *text, size_t n_bytes)
{
	uint32_t units = 0;

	for (size_t i = 0; i < n_bytes; i++)
		units += !is_inside(text[i]) + ((uint8_t)text[i] >= 0xf0);
	return units;
}

/* Equal characters at both ends stay, and so do the cursors and formats there. */
static void ends_keep(const char *text, size_t *at, size_t *len, struct splice *splice)
{
	const size_t most = *len < splice->n_bytes ? *len : splice->n_bytes;
	const char *old = text + *at, *new = splice->text;
	size_t head = 0, tail = 0;

	while (head < most && old[head] == new[head])
		head++;
	while (head && is_inside(old[head]))
		head--;
	while (head + tail < most && old[*len - tail - 1] == new[splice->n_bytes - tail - 1])
		tail++;
	while (tail && is_inside(old[*len - tail]))
		tail--;
	*at += head;
	*len -= head + tail;
	splice->text += head;
	splice->n_bytes -= head + tail;
}

static int range_check(const char *text, uint64_t at, uint64_t len, struct cell_error *err)
{
	const size_t size = strlen(text);

	if (at > size || len > size - at)
		return cell_fail(err, CELL_OUT_OF_RANGE, "the text has only %zu bytes", size);
	if (is_inside(text[at]) || is_inside(text[at + len]))
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "byte %" PRIu64 " is inside a character",
				 is_inside(text[at]) ? at : at + len);
	return 0;
}

static int range_find(const char *text, const struct collab_edit *edit, size_t *at,
		      size_t *len, struct cell_error *err)
{
	const char *found;

	switch (edit->verb) {
	case COLLAB_VERB_SET: *len = strlen(text); return 0;
	case COLLAB_VERB_APPEND: *at = strlen(text); return 0;
	case COLLAB_VERB_INSERT:
	case COLLAB_VERB_DELETE:
		*at = edit->at;
		*len = edit->len;
		return range_check(text, edit->at, edit->len, err);
	case COLLAB_VERB_REPLACE:
		found = *edit->old ? strstr(text, edit->old) : NULL;
		if (!found)
			return cell_fail(err, CELL_NOT_FOUND,
					 "the text lacks the part to replace");
		*at = (size_t)(found - text);
		*len = strlen(edit->old);
		return 0;
	default: return cell_fail(err, CELL_INVALID_ARGUMENT, "a text has no such edit");
	}
}

int splice_plan(const char *text, const struct collab_edit *edit, struct splice *ret_splice,
		struct cell_error *err)
{
	struct splice splice = { .text = edit->value ? edit->value->text : "" };
	size_t at = 0, len = 0;
	const int r = range_find(text, edit, &at, &len, err);

	if (r < 0)
		return r;
	splice.n_bytes = strlen(splice.text);
	ends_keep(text, &at, &len, &splice);
	splice.at = utf16_units(text, at);
	splice.len = utf16_units(text + at, len);
	*ret_splice = splice;
	return 0;
}
