/*
 * An entry goes stale when a file changes, or when a missing header appears. The second
 * changes the folder's times, but so does each object file. So if a folder's times differ,
 * we check that the same names are still missing.
 */
#include "plain_cache.h"

#include "../plain/search.h"
#include "stamp.h"

#include <cell/internal/clock.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define ENTRY_MAX (4u * 1024 * 1024)
#define NS_PER_S  UINT64_C(1000000000)

void plain_cache_init(struct plain_cache *cache, const char *home,
		      const struct command_line *line, const struct compiler *compiler,
		      struct cell_arena *arena)
{
	static const struct cache_limits limits = { .entries = PLAIN_CACHE_ENTRIES_MAX,
						    .bytes = SIZE_MAX,
						    .entry = ENTRY_MAX };
	struct build_stamp build = build_stamp_find(arena);
	uint8_t hash[CACHE_HASH_SIZE];
	struct entry_key key;
	char cwd[PATH_MAX];

	/* File timestamps come from this clock. */
	*cache = (struct plain_cache){ .arena = arena,
				       .started_ns = clock_ns(CLOCK_REALTIME_COARSE) };
	if (!home || !getcwd(cwd, sizeof cwd))
		return;
	entry_key_begin(&key);
	entry_key_bytes(&key, build.id, build.len);
	entry_key_text(&key, cwd);
	search_key_add(&key, compiler);
	entry_key_words(&key, (const char *const *)line->expanded + 1);
	entry_key_end(&key, hash);
	cache_file_locate(&cache->file, home, "seen", hash, &limits, arena);
}

/* ---- lookup ---- */

static bool is_absent(const char *folder, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	if (strlen(folder) + strlen(name) + 2 > sizeof path)
		return false;
	(void)stpcpy(stpcpy(stpcpy(path, folder), "/"), name);
	return lstat(path, &st) < 0 && errno == ENOENT;
}

/* Whether the entry's next path is unchanged. */
static bool path_is_same(struct entry_input *in)
{
	const char *path = entry_take_string(in);
	const uint8_t *bytes = cell_read_bytes(&in->reader, sizeof(struct survey_stamp));
	bool is_folder = entry_take_number(in), is_same;
	size_t len;
	const char *absent = (const char *)entry_take_bytes(in, &len);
	struct survey_stamp then, now;

	if (in->reader.failed || (len && absent[len - 1]) || !survey_stamp_of(&now, path))
		return false;
	memcpy(&then, bytes, sizeof then);
	is_same = memcmp(&then, &now, sizeof then) == 0;
	if (is_same || !is_folder || then.device != now.device || then.inode != now.inode)
		return is_same;
	for (size_t at = 0; at < len; at += strlen(absent + at) + 1)
		if (!is_absent(path, absent + at))
			return false;
	return true;
}

bool plain_cache_lookup(const struct plain_cache *cache)
{
	struct entry_input in;
	const uint8_t *bytes;
	size_t len;

	if (!cache_file_read(&cache->file, cache->arena, &bytes, &len) ||
	    !entry_open(&in, bytes, len, cache->arena))
		return false;
	while (!cell_reader_is_done(&in.reader))
		if (!path_is_same(&in))
			return false;
	return true;
}

/* ---- storing ---- */

/*
 * Whether the next change would get a new timestamp. Some file systems count whole seconds,
 * or two.
 */
static bool is_settled(const struct plain_cache *cache, const struct survey_stamp *stamp)
{
	uint64_t newest =
		stamp->mtime_ns > stamp->ctime_ns ? stamp->mtime_ns : stamp->ctime_ns;
	bool is_coarse = stamp->mtime_ns % NS_PER_S == 0 && stamp->ctime_ns % NS_PER_S == 0;

	return newest + (is_coarse ? 2 * NS_PER_S : PLAIN_CACHE_SETTLED_NS) <
	       cache->started_ns;
}

static void absent_put(struct strbuf *out, const struct survey_absent *absent)
{
	size_t len = 0;

	for (const struct survey_absent *one = absent; one; one = one->next)
		len += strlen(one->name) + 1;
	entry_put_number(out, len);
	for (const struct survey_absent *one = absent; one; one = one->next)
		strbuf_add(out, one->name, strlen(one->name) + 1);
}

void plain_cache_store(const struct plain_cache *cache, const struct survey_path *paths)
{
	struct strbuf out = entry_begin(cache->arena);

	for (const struct survey_path *one = paths; one; one = one->next) {
		struct survey_stamp stamp = one->stamp;

		if (!is_settled(cache, &stamp)) {
			if (!one->is_folder)
				return;
			/* Its names will be checked each time. */
			stamp.ctime_ns = UINT64_MAX;
		}
		entry_put_text(&out, one->path);
		strbuf_add(&out, (const char *)&stamp, sizeof stamp);
		entry_put_number(&out, one->is_folder);
		absent_put(&out, one->absent);
	}
	entry_end(&out);
	cache_file_write(&cache->file, out.text, out.len);
}
