#include <cell/internal/gitignore.h>

#include <cell/internal/text.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>

/* Whether the first name of PATTERN matches the first name of PATH. */
static bool first_matches(const char *pattern, const char *path)
{
	char wanted[NAME_MAX + 1], name[NAME_MAX + 1];

	(void)snprintf(wanted, sizeof wanted, "%.*s", (int)strcspn(pattern, "/"), pattern);
	(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(path, "/"), path);
	return fnmatch(wanted, name, 0) == 0;
}

static bool path_matches(const char *pattern, const char *path)
{
	const char *pattern_rest = strchr(pattern, '/');
	const char *path_rest = strchr(path, '/');

	if (strcmp(pattern, "**") == 0)
		return true;
	if (starts_with(pattern, "**/")) {
		if (path_matches(pattern + 3, path))
			return true;
		return path_rest && path_matches(pattern, path_rest + 1);
	}
	if (!first_matches(pattern, path))
		return false;
	if (!pattern_rest || !path_rest)
		return !pattern_rest && !path_rest;
	return path_matches(pattern_rest + 1, path_rest + 1);
}

/* PATTERN is a line without its '!'. This cuts its end. */
static bool pattern_matches(char *pattern, const char *path, bool is_folder)
{
	size_t len = strlen(pattern);

	while (len > 1 && pattern[len - 1] == ' ' && pattern[len - 2] != '\\')
		pattern[--len] = '\0';
	if (len > 0 && pattern[len - 1] == '/') {
		if (!is_folder)
			return false;
		pattern[len - 1] = '\0';
	}
	if (!strchr(pattern, '/'))
		return first_matches(pattern, base_name(path));
	if (*pattern == '/')
		pattern++;
	return path_matches(pattern, path);
}

void gitignore_apply(const char *text, const char *path, bool is_folder, bool *is_ignored)
{
	while (*text) {
		size_t len = strcspn(text, "\n");
		char line[PATH_MAX];

		(void)snprintf(line, sizeof line, "%.*s", (int)len, text);
		text += len;
		if (*text)
			text++;
		if (*line == '!' && pattern_matches(line + 1, path, is_folder))
			*is_ignored = false;
		else if (*line != '!' && *line != '#' &&
			 pattern_matches(line, path, is_folder))
			*is_ignored = true;
	}
}
