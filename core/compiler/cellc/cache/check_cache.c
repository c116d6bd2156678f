#include "check_cache.h"

#include "entry.h"

/* An entry says all by its name. */
static const char content[] = "checked\n";
static const struct cache_limits limits = { .entries = 16,
					    .bytes = 1024,
					    .entry = sizeof content };

void check_cache_locate(struct cache_file *ret, const struct unit *unit,
			const struct splice *splice, const struct command_line *line,
			const struct compiler *compiler, struct cell_arena *arena)
{
	const char *home = unit->outline_key ? cache_home(arena) : NULL;
	uint8_t hash[CACHE_HASH_SIZE];
	struct entry_key key;

	entry_key_begin(&key);
	entry_key_text(&key, unit->outline_key);
	entry_key_compiler(&key, compiler);
	entry_key_words(&key, line->compile);
	entry_key_words(&key, line->defines);
	for (size_t i = 0; i < splice->n_insertions; i++)
		entry_key_text(&key, splice->insertions[i].text);
	entry_key_end(&key, hash);
	cache_file_locate(ret, home, "checked", hash, &limits, arena);
}

bool check_cache_has(const struct cache_file *file, struct cell_arena *arena)
{
	const uint8_t *bytes;
	size_t len;

	if (!cache_file_read(file, arena, &bytes, &len))
		return false;
	cache_file_touch(file);
	return true;
}

void check_cache_add(const struct cache_file *file)
{
	cache_file_write(file, content, sizeof content);
}
