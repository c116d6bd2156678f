#include "name.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/personal.h>
#include <sodium.h>

#define UUID_BYTES 16

static int malformed(struct cell_error *err)
{
	return cell_fail(
		err, CELL_INVALID_ARGUMENT,
		"a subject is STORE/TABLE:ID, such as shop/customer:7, in at most %d bytes",
		CELL_PERSONAL_SUBJECT_MAX);
}

int subject_parse(struct cell_arena *arena, const char *text, const char *store,
		  struct ops_subject *ret_subject, struct cell_error *err)
{
	struct ops_subject it = { 0 };
	char *parts;

	if (text[strcspn(text, "/:")] == ':')
		it.name = cell_arena_printf(arena, "%s/%s", store, text);
	else
		it.name = cell_arena_strdup(arena, text);
	parts = it.name ? cell_arena_strdup(arena, it.name) : NULL;
	if (!parts)
		return no_memory(err, "a subject");
	if (!cell_personal_is_subject(it.name))
		return malformed(err);
	it.store = strsep(&parts, "/");
	it.kind = strsep(&parts, ":");
	it.id = parts;
	*ret_subject = it;
	return 0;
}

bool subject_is_of(const char *name, const char *kind)
{
	return starts_with(name, kind) && name[strlen(kind)] == ':';
}

int subject_compare(const void *one, const void *other)
{
	const struct ops_subject *a = one, *b = other;

	return strcmp(a->name, b->name);
}

int id_parse(struct cell_arena *arena, const char *id, const struct table_column *column,
	     struct value *ret_value)
{
	struct cell_error ignored;
	size_t len = strlen(id);
	uint8_t *uuid;

	if (column->type == TABLE_COLUMN_TYPE_TEXT) {
		*ret_value = (struct value){ .kind = VALUE_TEXT,
					     .bytes = (const uint8_t *)id,
					     .len = len };
		return 0;
	}
	if (column->type != TABLE_COLUMN_TYPE_BYTES)
		return value_parse(ret_value, id, column, arena, &ignored);
	uuid = cell_arena_alloc(arena, UUID_BYTES);
	if (!uuid)
		return -ENOMEM;
	if (sodium_hex2bin(uuid, UUID_BYTES, id, len, "-", &len, NULL) < 0 ||
	    len != UUID_BYTES)
		return CELL_INVALID_ARGUMENT;
	*ret_value = (struct value){ .kind = VALUE_BYTES, .bytes = uuid, .len = len };
	return 0;
}
