#include "object_cache.h"

#include "../util/fs.h"
#include "entry.h"
#include "plain_cache.h"

#include <cell/internal/clock.h>
#include <cell/internal/path.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENTRY_MAX_BYTES (256 * 1024)

static const struct cache_limits limits = { .entries = 16,
					    .bytes = ENTRY_MAX_BYTES,
					    .entry = ENTRY_MAX_BYTES };

void object_cache_init(struct object_cache *cache, const char *text, const char *const *words,
		       const struct compiler *compiler, struct cell_arena *arena)
{
	struct build_stamp build = build_stamp_find(arena);
	uint8_t hash[CACHE_HASH_SIZE];
	char folder[PATH_MAX];
	struct entry_key key;

	*cache = (struct object_cache){ .arena = arena,
					.started_ns = clock_ns(CLOCK_REALTIME) };
	if (!getcwd(folder, sizeof folder))
		return;
	entry_key_begin(&key);
	entry_key_bytes(&key, build.id, build.len);
	entry_key_compiler(&key, compiler);
	entry_key_words(&key, words);
	entry_key_text(&key, folder);
	entry_key_text(&key, getenv("CPATH"));
	entry_key_text(&key, getenv("C_INCLUDE_PATH"));
	entry_key_text(&key, text);
	entry_key_end(&key, hash);
	cache_file_locate(&cache->file, cache_home(arena), "objects", hash, &limits, arena);
}

bool object_cache_restore(const struct object_cache *cache, const char *object)
{
	struct entry_input in;
	const uint8_t *bytes;
	size_t len;

	if (!cache_file_read(&cache->file, cache->arena, &bytes, &len) ||
	    !entry_open(&in, bytes, len, cache->arena))
		return false;
	for (size_t n = entry_take_count(&in); n > 0; n--) {
		const struct file_stamp header = entry_take_stamp(&in);

		if (!file_stamp_is_current(&header))
			return false;
	}
	bytes = entry_take_bytes(&in, &len);
	if (!cell_reader_is_done(&in.reader) || path_put(object, bytes, len, 0600, 0) < 0)
		return false;
	cache_file_touch(&cache->file);
	return true;
}

/* Returns false if a header has just changed, or its name was misread. */
static bool headers_put(const struct object_cache *cache, struct strbuf *out, char *rule)
{
	struct cell_error err;
	char **words;
	size_t n;

	for (char *at = rule; (at = strstr(at, "\\\n"));)
		*at = ' ';
	if (command_split(rule, strlen(rule), cache->arena, &words, &n, &err) < 0 || n < 2)
		return false;
	entry_put_number(out, n - 2);
	for (size_t i = 2; i < n; i++) {
		const struct file_stamp header = file_stamp_of(words[i]);

		if (header.inode == 0 ||
		    header.mtime_ns + PLAIN_CACHE_SETTLED_NS > cache->started_ns)
			return false;
		entry_put_stamp(out, &header);
	}
	return true;
}

void object_cache_store(const struct object_cache *cache, const char *object,
			const char *depfile)
{
	struct strbuf out = entry_begin(cache->arena);
	char *bytes;
	size_t len;

	if (fs_read(depfile, ENTRY_MAX_BYTES, cache->arena, &bytes, &len, NULL) < 0 ||
	    !headers_put(cache, &out, bytes))
		return;
	if (fs_read(object, ENTRY_MAX_BYTES, cache->arena, &bytes, &len, NULL) < 0)
		return;
	entry_put_bytes(&out, bytes, len);
	entry_end(&out);
	cache_file_write(&cache->file, out.text, out.len);
}
