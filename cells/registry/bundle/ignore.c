#include "ignore.h"

#include "../base/disk.h"

#include <cell/internal/gitignore.h>
#include <string.h>

#define IGNORE_MAX_BYTES (1 << 20)

struct ignore {
	const struct ignore *outer;
	size_t folder_len;
	const char *text;
};

int ignore_enter(const struct ignore **rules, const char *folder, struct cell_error *err)
{
	const char *path = string_concat(folder, "/" IGNORE_FILE);
	struct ignore *inner;
	char *text;
	size_t len;
	int r;

	if (!path_exists(path))
		return 0;
	r = path_read_text(path, IGNORE_MAX_BYTES, memory_arena(), &text, &len, err);
	if (r < 0)
		return r;
	inner = memory_alloc(sizeof *inner);
	*inner = (struct ignore){ .outer = *rules,
				  .folder_len = strlen(folder),
				  .text = text };
	*rules = inner;
	return 0;
}

static const char *top_find(const char *folder)
{
	const char *application = NULL;

	for (const char *at = folder; strlen(at) > 1; at = path_parent(at)) {
		if (path_exists(string_concat(at, "/.git")))
			return at;
		if (!application && folder_matches(at, "*.app").n)
			application = at;
	}
	return application ?: folder;
}

int ignore_enter_parents(const struct ignore **rules, const char *folder, const char *path,
			 struct cell_error *err)
{
	int r = 0;

	for (size_t len = strlen(top_find(folder)); r == 0 && path[len]; len++)
		if (path[len] == '/')
			r = ignore_enter(rules, string_copy_n(path, len), err);
	return r;
}

static bool rules_match(const struct ignore *rules, const char *path, bool is_folder)
{
	bool is_ignored;

	if (!rules)
		return false;
	is_ignored = rules_match(rules->outer, path, is_folder);
	gitignore_apply(rules->text, path + rules->folder_len + 1, is_folder, &is_ignored);
	return is_ignored;
}

bool ignore_matches(const struct ignore *rules, const char *path, bool is_folder)
{
	const char *name = strrchr(path, '/') + 1;

	/* After --env a server packs the files again. It must not get a part of the rules. */
	if (strcmp(name, ".git") == 0 || strcmp(name, IGNORE_FILE) == 0)
		return true;
	return rules_match(rules, path, is_folder);
}
