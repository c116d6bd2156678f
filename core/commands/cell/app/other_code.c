#include "other_code.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fnmatch.h>
#include <fts.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define RULE_FILES "@(Makefile|*.mk|*.d)"
#define SKIPPED    "@(.?*|node_modules|target)"
#define OUTPUT     "@(*/build?(-*)/*|*/CMakeFiles/*|*/meson-private/*|*.cell.[ch])"

#define RULES_MAX_BYTES (16 << 20)

static bool matches(const char *pattern, const char *name)
{
	return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

/* Each word of the file PATH becomes a key of WORDS. */
static void words_add(json_t *words, const char *path)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *text;
	size_t len;

	if (path_read(path, RULES_MAX_BYTES, &arena, &text, &len, NULL) < 0)
		return;
	while (text)
		(void)json_object_set_nocheck(words, strsep(&text, " \t\n:;="), json_null());
}

/* The system's headers are many, and nobody edits them. */
static bool is_outside_code(const char *root, const char *word)
{
	char named[2 * PATH_MAX], path[PATH_MAX];

	(void)snprintf(named, sizeof named, "%s/%s", *word == '/' ? "" : root, word);
	if (!matches(CODE_FILES, base_name(word)) || !realpath(named, path) ||
	    matches("/usr/@(include|lib)/*", path))
		return false;
	return !starts_with(path, root) || path[strlen(root)] != '/';
}

bool other_code_each(const char *folder, build_source_fn *inside, build_source_fn *outside,
		     void *userdata)
{
	json_auto_t *words = json_object();
	bool has_ended = false;
	char root[PATH_MAX];
	const char *word;
	json_t *unused;
	FTS *tree;

	if (!realpath(folder, root))
		return false;
	tree = fts_open((char *[]){ root, NULL }, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT,
			NULL);
	if (!tree)
		return false;
	for (FTSENT *it; !has_ended && (it = fts_read(tree));) {
		const char *below = it->fts_path + strlen(root);

		if (it->fts_level == FTS_ROOTLEVEL)
			continue;
		if (matches(SKIPPED, it->fts_name))
			(void)fts_set(tree, it, FTS_SKIP);
		else if (matches(RULE_FILES, it->fts_name))
			words_add(words, it->fts_path);
		else if (matches(CODE_FILES, it->fts_name) && !matches(OUTPUT, below))
			has_ended = inside(userdata, text_after(below, "/") ?: below);
	}
	(void)fts_close(tree);
	json_object_foreach(words, word, unused)
		if (!has_ended && is_outside_code(root, word))
			has_ended = outside(userdata, word);
	return has_ended;
}
