#include "entries.h"

#include <cell/bytes.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <string.h>

#define ENTRY_COST     3
#define NAME_MAX_BYTES 255

/* An entry where it lies. */
struct view {
	struct cell_bytes name, value;
};

/* False at the end, or if the entry is cut off: then the reader has failed. */
static bool next(struct cell_reader *reader, struct view *ret_view)
{
	if (reader->at == reader->end)
		return false;
	ret_view->name.len = cell_read_u8(reader);
	ret_view->name.at = cell_read_bytes(reader, ret_view->name.len);
	ret_view->value.len = cell_read_u16(reader);
	ret_view->value.at = cell_read_bytes(reader, ret_view->value.len);
	return !reader->failed;
}

static struct cell_reader reader_of(struct cell_bytes bytes)
{
	return cell_reader(bytes.len ? bytes.at : (const uint8_t *)"", bytes.len);
}

static bool is_name(struct cell_bytes name, enum entries_kind kind)
{
	for (size_t i = 0; i < name.len; i++) {
		uint8_t c = name.at[i];

		if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '-' &&
		    c != '_' && c != '.' && !(kind == ENTRIES_TYPES && c >= 'A' && c <= 'Z'))
			return false;
	}
	return name.len > 0 && name.len <= NAME_MAX_BYTES;
}

int entries_check(struct cell_bytes bytes, enum entries_kind kind, struct cell_error *err)
{
	struct cell_reader reader = reader_of(bytes);
	struct view view;

	while (next(&reader, &view))
		if (!is_name(view.name, kind))
			return cell_fail(err, -EPROTO, "a list has an invalid name");
	return reader.failed ? cell_fail(err, -EPROTO, "a list is cut off") : 0;
}

static const char *copy_out(char **at, struct cell_bytes bytes)
{
	char *copy = *at;

	memcpy(copy, bytes.at, bytes.len);
	copy[bytes.len] = '\0';
	*at += bytes.len + 1;
	return copy;
}

int entries_decode(struct cell_entries *ret_list, struct cell_bytes bytes,
		   struct cell_arena *arena, struct cell_error *err)
{
	struct cell_reader reader = reader_of(bytes);
	struct cell_entry *items = NULL;
	struct view view;
	size_t n = 0;

	while (next(&reader, &view))
		n++;
	if (n) {
		char *text;

		/* The two NULs of an entry take less room than its lengths did. */
		items = cell_arena_alloc(arena, n * sizeof *items + bytes.len);
		if (!items)
			return no_memory(err, "a list of %zu bytes", bytes.len);
		text = (char *)(items + n);
		reader = reader_of(bytes);
		for (struct cell_entry *item = items; next(&reader, &view); item++) {
			item->name = copy_out(&text, view.name);
			item->value = copy_out(&text, view.value);
			item->len = view.value.len;
		}
	}
	*ret_list = (struct cell_entries){ items, n };
	return 0;
}

static struct view view_of(const struct cell_entry *entry)
{
	const char *name = entry->name ? entry->name : "";

	return (struct view){ { .at = (const uint8_t *)name, .len = strlen(name) },
			      { .at = (const uint8_t *)entry->value, .len = entry->len } };
}

static uint8_t *put(uint8_t *at, struct view view)
{
	*at++ = (uint8_t)view.name.len;
	at = mempcpy(at, view.name.at, view.name.len);
	cell_store_u16(at, (uint16_t)view.value.len);
	at += sizeof(uint16_t);
	return view.value.len ? mempcpy(at, view.value.at, view.value.len) : at;
}

static int too_long(struct cell_error *err)
{
	return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
			 "more than %d bytes in all; put large data in the message",
			 CELL_CONTEXT_MAX_BYTES);
}

int entries_encode(struct cell_bytes *ret_bytes, struct cell_bytes base, const char *without,
		   struct cell_entries more, enum entries_kind kind, struct cell_arena *arena,
		   struct cell_error *err)
{
	struct cell_reader reader = reader_of(base);
	struct view view;
	uint8_t *bytes, *at;
	size_t size = 0;

	for (size_t i = 0; i < more.n; i++) {
		view = view_of(&more.items[i]);
		if (!is_name(view.name, kind))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"'%.64s' is not a name; use 1 to 255 of %s, 0-9, '-', '_' and '.'",
				(const char *)view.name.at,
				kind == ENTRIES_TYPES ? "A-Z, a-z" : "a-z");
		size += ENTRY_COST + view.name.len + view.value.len;
		if (view.value.len > CELL_CONTEXT_MAX_BYTES || size > CELL_CONTEXT_MAX_BYTES)
			return too_long(err);
	}
	at = bytes = cell_arena_alloc(arena, base.len + size + 1);
	if (!bytes)
		return no_memory(err, "a list of %zu bytes", base.len + size);
	while (next(&reader, &view))
		if (!without || strlen(without) != view.name.len ||
		    memcmp(without, view.name.at, view.name.len) != 0)
			at = put(at, view);
	for (size_t i = 0; i < more.n; i++)
		at = put(at, view_of(&more.items[i]));
	if (at - bytes > CELL_CONTEXT_MAX_BYTES)
		return too_long(err);
	*ret_bytes = (struct cell_bytes){ .at = bytes, .len = (size_t)(at - bytes) };
	return 0;
}

const struct cell_entry *cell_entries_find(struct cell_entries list, const char *name)
{
	for (size_t i = 0; i < list.n; i++)
		if (strcmp(list.items[i].name, name) == 0)
			return &list.items[i];
	return NULL;
}
