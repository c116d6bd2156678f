#include "other_code.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fnmatch.h>
#include <fts.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#define CODE_FILES "*.@(c|h|cc|cpp|cxx|C|hh|hpp|hxx|inc|inl|def|S|y|l|proto|go|rs|java|ts)"
#define RULE_FILES "@(Makefile|*.mk|*.d)"
#define SKIPPED    "@(.?*|node_modules|target)"
#define OUTPUT     "@(*/build?(-*)/*|*/CMakeFiles/*|*.cell.[ch])"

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
	char path[PATH_MAX];

	if (!matches(CODE_FILES, base_name(word)) || !realpath(word, path) ||
	    matches("/usr/@(include|lib)/*", path))
		return false;
	return !starts_with(path, root) || path[strlen(root)] != '/';
}

void other_code_each(build_source_fn *inside, build_source_fn *outside, void *userdata)
{
	char *const roots[] = { (char[]){ "." }, NULL };
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
	json_auto_t *words = json_object();
	char root[PATH_MAX];
	const char *word;
	json_t *unused;

	if (!tree)
		return;
	for (FTSENT *it; (it = fts_read(tree));) {
		if (matches(SKIPPED, it->fts_name))
			(void)fts_set(tree, it, FTS_SKIP);
		else if (matches(RULE_FILES, it->fts_name))
			words_add(words, it->fts_path);
		else if (matches(CODE_FILES, it->fts_name) && !matches(OUTPUT, it->fts_path))
			(void)inside(userdata, text_after(it->fts_path, "./"));
	}
	(void)fts_close(tree);
	if (!getcwd(root, sizeof root))
		return;
	json_object_foreach(words, word, unused)
		if (is_outside_code(root, word))
			(void)outside(userdata, word);
}
