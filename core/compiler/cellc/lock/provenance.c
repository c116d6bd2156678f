#include "provenance.h"

#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <string.h>

#define FIRST          "program "
#define SIZE_MAX_BYTES (16u * 1024 * 1024)
#define KEY_DIGITS     64

static bool is_hex(const char *text)
{
	return text[strspn(text, "0123456789abcdef")] == 0;
}

/* The next line of *AT, NULL at the end. */
static char *line_take(char **at)
{
	char *line = *at, *end = strchr(line, '\n');

	if (!*line)
		return NULL;
	if (end)
		*end = 0;
	*at = end ? end + 1 : line + strlen(line);
	return line;
}

struct provenance provenance_read(const char *path, struct cell_arena *arena)
{
	struct provenance provenance = { .id = "" };
	char *text = NULL, *line;
	size_t len = 0;

	if (fs_read(path, SIZE_MAX_BYTES, arena, &text, &len, NULL) < 0)
		return provenance;
	line = line_take(&text);
	if (!line || strncmp(line, FIRST, strlen(FIRST)) != 0 ||
	    !is_hex(line + strlen(FIRST)))
		return provenance;
	provenance.id = line + strlen(FIRST);
	while ((line = line_take(&text)))
		if (strlen(line) == KEY_DIGITS && is_hex(line))
			*must_add(arena, provenance.keys, provenance.n_keys) = line;
	return provenance;
}

bool provenance_has(const struct provenance *provenance, const char *id, const char *key)
{
	return strcmp(provenance->id, id) == 0 &&
	       strings_have(provenance->keys, provenance->n_keys, key);
}

int provenance_write(const char *path, const char *id, const char *const *keys, size_t n_keys,
		     const char *const *old, size_t n_old, struct cell_error *err)
{
	struct provenance before, now = { .id = id };
	struct cell_arena arena;
	struct strbuf out;
	int r;

	cell_arena_init(&arena, 0);
	before = provenance_read(path, &arena);
	if (strcmp(before.id, id) != 0 || before.n_keys + n_keys > PROVENANCE_KEYS_MAX)
		before.n_keys = 0;
	for (size_t i = 0; i < before.n_keys; i++)
		if (!strings_have(old, n_old, before.keys[i]) &&
		    !strings_have(keys, n_keys, before.keys[i]))
			*must_add(&arena, now.keys, now.n_keys) = before.keys[i];
	for (size_t i = 0; i < n_keys; i++)
		if (!strings_have(keys, i, keys[i]))
			*must_add(&arena, now.keys, now.n_keys) = keys[i];
	strings_sort(now.keys, now.n_keys);
	out = writer_new(&arena);
	strbuf_put(&out, FIRST "%s\n", id);
	for (size_t i = 0; i < now.n_keys; i++)
		strbuf_put(&out, "%s\n", now.keys[i]);
	r = fs_write(path, out.text, strlen(out.text), err);
	cell_arena_deinit(&arena);
	return r;
}
