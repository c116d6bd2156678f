#include "tree_cache.h"

#include "stamp.h"
#include "tree_entry.h"

/* 256 MB in all. A source that includes the usual system headers takes 30 kB. */
static const struct cache_limits limits = { .entries = 64,
					    .bytes = 1024 * 1024,
					    .entry = 1024 * 1024 };

static void entry_locate(struct tree_cache *cache, const struct clang_options *options,
			 const char *home)
{
	struct build_stamp build = build_stamp_find(cache->arena);
	uint8_t hash[CACHE_HASH_SIZE];
	struct entry_key key;

	entry_key_begin(&key);
	entry_key_bytes(&key, build.id, build.len);
	entry_key_words(&key, options->arguments);
	entry_key_text(&key, options->libclang);
	entry_key_number(&key, options->wants_skipped);
	entry_key_bytes(&key, cache->outline.text, cache->outline.len);
	entry_key_end(&key, hash);
	cache_file_locate(&cache->file, home, "trees", hash, &limits, cache->arena);
}

bool tree_cache_lookup(struct tree_cache *cache, struct clang_tree *ret, const char *text,
		       size_t len, const struct clang_options *options, const char *home,
		       struct cell_arena *arena)
{
	struct file_stamp library;
	struct entry_input in;
	const uint8_t *bytes;
	size_t n_bytes;

	*cache = (struct tree_cache){ .arena = arena };
	if (!home || !outline_make(&cache->outline, text, len, arena))
		return false;
	entry_locate(cache, options, home);
	if (!cache_file_read(&cache->file, arena, &bytes, &n_bytes) ||
	    !entry_open(&in, bytes, n_bytes, arena))
		return false;
	library = entry_take_stamp(&in);
	if (!file_stamp_is_current(&library) || !tree_entry_take(&in, &cache->outline, ret))
		return false;
	ret->library = library.path;
	cache_file_touch(&cache->file);
	cache->is_found = true;
	return true;
}

void tree_cache_store(const struct tree_cache *cache, const struct clang_tree *tree)
{
	struct file_stamp library;
	struct strbuf out;

	if (!cache->file.folder || cache->is_found || !tree->library ||
	    !outline_fits(&cache->outline, tree))
		return;
	library = file_stamp_of(tree->library);
	out = entry_begin(cache->arena);
	entry_put_stamp(&out, &library);
	if (!tree_entry_put(&out, tree, &cache->outline))
		return;
	entry_end(&out);
	cache_file_write(&cache->file, out.text, out.len);
}
