/* The sections and keys of .cell/project are one table. */
#include "project.h"

#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/setting.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Words in one list. */
#define LIST_MAX 256

struct list {
	const char **words;
	size_t n;
};

struct values {
	struct project project;
	struct list cells, off, order;
};

static bool is_name(const char *word)
{
	size_t len = strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789_-");

	return len > 0 && !word[len] && (word[0] < '0' || word[0] > '9') && word[0] != '-';
}

/* ---- values ---- */

static int name_check(struct setting_reader *reader, char *word)
{
	const struct list *list = setting_place(reader);

	if (!is_name(word))
		return setting_fail(reader, "'%s' is not a valid name", word);
	if (strings_have(list->words, list->n, word))
		return setting_fail(reader, "'%s' is listed twice", word);
	return 0;
}

/* A namespace, or one attribute of it: "telemetry::span". */
static bool is_feature(const char *word)
{
	const char *colons = strstr(word, "::");
	char ns[64];

	if (!colons || colons - word >= (ptrdiff_t)sizeof ns)
		return is_name(word);
	(void)snprintf(ns, sizeof ns, "%.*s", (int)(colons - word), word);
	/* Without one of these a program would lose a handler or a guard, and still build. */
	return is_name(ns) && is_name(colons + 2) && strcmp(ns, "cell") != 0 &&
	       strcmp(ns, "auth") != 0;
}

static const char *feature_hint(const char *word)
{
	return strstr(word, "::")
		       ? "; one attribute is NAMESPACE::NAME, but none of cell or auth"
		       : "";
}

/* The last word on a feature counts. */
static int feature_set(struct setting_reader *reader, const char *name, bool is_off)
{
	struct values *values = reader->target;
	struct list *list = &values->off;
	const char **slot;

	for (size_t i = 0; i < list->n; i++)
		if (strcmp(list->words[i], name) == 0) {
			if (!is_off)
				list->words[i] = list->words[--list->n];
			return 0;
		}
	if (!is_off)
		return 0;
	slot = setting_push(reader, &list->words, &list->n, sizeof *slot);
	if (slot)
		*slot = setting_keep(reader, name);
	return reader->file.failed;
}

static int feature_take(struct setting_reader *reader, char *value)
{
	const char *name = reader->file.key;
	bool is_on;

	if (setting_bool(reader, value, &is_on) < 0)
		return reader->file.failed;
	if (!is_feature(name))
		return inifile_fail(&reader->file, reader->key_column,
				    "'%s' is not a valid namespace%s", name,
				    feature_hint(name));
	return feature_set(reader, name, !is_on);
}

#define AT(member) SETTING_AT(struct values, project.member)
#define NAMES(member)                                                                        \
	SETTING_STRING, SETTING_LIST_AT(struct values, member.words, member.n),              \
		.list = SETTING_COMMAS, .take = name_check
static const struct setting rows[] = {
	{ "project", "program", SETTING_STRING, AT(program) },
	{ "build", "cells", NAMES(cells) },
	{ "build", "compiler", SETTING_STRING, AT(compiler), .is_text = true },
	{ "build", "locked", SETTING_BOOL, AT(locked) },
	{ "build", "offline", SETTING_BOOL, AT(offline) },
	{ "build", "strict", SETTING_BOOL, AT(strict) },
	{ "features", "*", .take = feature_take, .rule = "on or off" },
	{ "order", "namespaces", NAMES(order) },
	{ 0 },
};

/* ---- main ---- */

static int features_parse(struct setting_reader *reader, const char *features)
{
	char *copy = cell_arena_strdup(reader->arena, features), *rest = copy;
	int r = 0;

	if (!copy)
		return setting_no_memory(reader);
	for (char *name; r == 0 && (name = strsep(&rest, ","));) {
		char *value = strchr(name, '=');

		if (!*name)
			continue;
		if (value)
			*value++ = '\0';
		if (!value || !is_feature(name) ||
		    (strcmp(value, "on") != 0 && strcmp(value, "off") != 0))
			return cell_fail(reader->file.err, CELL_INVALID_ARGUMENT,
					 "--features: '%.80s' is not NAME=on or NAME=off%s",
					 name, feature_hint(name));
		r = feature_set(reader, name, strcmp(value, "off") == 0);
	}
	return r;
}

static const char **list_end(struct setting_reader *reader, struct list *list)
{
	if (!list->words)
		list->words = cell_arena_calloc(reader->arena, 1, sizeof *list->words);
	if (list->words)
		list->words[list->n] = NULL;
	else
		(void)setting_no_memory(reader);
	return list->words;
}

int project_parse(struct project *ret, const char *text, size_t len, const char *path,
		  const char *features, struct cell_arena *arena, struct cell_error *err)
{
	struct values values = { .project = *ret };
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-project(5)",
					 .target = &values,
					 .arena = arena,
					 .list_max = LIST_MAX,
					 .repeat = SETTING_REPEAT_ALWAYS };
	int r = 0;

	if (len > PROJECT_TEXT_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %zu bytes, limit %d", path,
				 len, PROJECT_TEXT_MAX);
	if (len)
		r = setting_parse(&reader, text, len);
	if (r == 0 && features)
		r = features_parse(&reader, features);
	if (r < 0)
		return r;
	strings_sort(values.off.words, values.off.n);
	*ret = values.project;
	ret->warning = reader.file.warning;
	ret->cells = list_end(&reader, &values.cells);
	ret->features_off = list_end(&reader, &values.off);
	ret->order = list_end(&reader, &values.order);
	return reader.file.failed;
}

/* ---- folders ---- */

/* The folder of SOURCE, absolute and without links; NULL if there is none. */
static char *source_folder(const char *source, struct cell_arena *arena)
{
	const char *slash = strcmp(source, "-") == 0 ? NULL : strrchr(source, '/');
	char *folder = !slash ? cell_arena_strdup(arena, ".")
		       : slash == source
			       ? cell_arena_strdup(arena, "/")
			       : cell_arena_strndup(arena, source, (size_t)(slash - source));
	char *real = folder ? realpath(folder, NULL) : NULL;
	char *copy = real ? cell_arena_strdup(arena, real) : NULL;

	free(real);
	return copy;
}

static bool has(const char *folder, const char *name, uid_t owner, struct cell_arena *arena)
{
	const char *path = cell_arena_printf(arena, "%s/%s", folder, name);
	struct stat st;

	return path && stat(path, &st) == 0 &&
	       (st.st_uid == geteuid() || st.st_uid == 0 || st.st_uid == owner);
}

/* The nearest folder at or above FOLDER that has NAME; NULL if none has. */
static const char *folder_with(const char *folder, const char *name, struct cell_arena *arena)
{
	char *at = cell_arena_strdup(arena, folder);
	struct stat st;

	if (!at || stat(folder, &st) < 0)
		return NULL;
	for (;;) {
		char *slash;

		if (has(at, name, st.st_uid, arena))
			return at;
		slash = strrchr(at, '/');
		if (!slash || !at[1])
			return NULL;
		*(slash == at ? slash + 1 : slash) = '\0';
	}
}

static int settings_read(const char *path, struct cell_arena *arena, const char **ret_text,
			 size_t *ret_len, struct cell_error *err)
{
	char *text = cell_arena_alloc(arena, PROJECT_TEXT_MAX + 2);
	ssize_t n = text ? file_read_text(path, text, PROJECT_TEXT_MAX + 2) : -ENOMEM;

	if (n == -ENOENT)
		return 1;
	if (n < 0)
		return cell_fail(err, (int)n, "reading '%s': %s", path, strerror((int)-n));
	*ret_text = text;
	*ret_len = (size_t)n;
	return 0;
}

/* The program is the cell whose manifest stands alone in ROOT. */
static int manifest_find(struct project *project, struct cell_arena *arena)
{
	const char **names;
	size_t n;
	int r = folder_list(project->root, "?*.cell", arena, &names, &n, NULL);

	if (r < 0 || n != 1)
		return r == -ENOMEM ? r : 0;
	project->manifest = cell_arena_printf(arena, "%s/%s", project->root, names[0]);
	if (!*project->program)
		project->program = cell_arena_strndup(arena, names[0],
						      strlen(names[0]) - strlen(".cell"));
	return project->manifest && project->program ? 0 : -ENOMEM;
}

int project_find(struct project *ret, const char *source, const char *features,
		 struct cell_arena *arena, struct cell_error *err)
{
	const char *exp;
	const char *folder = source_folder(source, arena), *text = "";
	struct project project = { .program = "" };
	size_t len = 0;
	int r = 0;

	if (!folder)
		return cell_fail(err, -errno, "looking for the project of '%s': %s", source,
				 strerror(errno));
	project.root = folder_with(folder, ".cell", arena);
	if (!project.root)
		project.root = folder_with(folder, ".git", arena);
	if (!project.root)
		project.root = source_folder("-", arena);
	if (!project.root)
		return cell_fail(err, -ENOENT, "the current folder no longer exists");
	project.folder = cell_arena_printf(arena, "%s/.cell", project.root);
	project.settings = cell_arena_printf(arena, "%s/project", project.folder);
	if (!project.folder || !project.settings)
		return cell_fail(err, -ENOMEM, "looking for the project of '%s'", source);
	r = settings_read(project.settings, arena, &text, &len, err);
	if (r < 0)
		return r;
	r = project_parse(&project, text, len, project.settings, features, arena, err);
	if (r < 0)
		return r;
	if (text[0] == '\0' && len == 0 && access(project.settings, F_OK) < 0)
		project.settings = NULL;
	exp = cell_arena_printf(arena, "%s/exp", project.folder);
	if (!exp || manifest_find(&project, arena) < 0)
		return cell_fail(err, -ENOMEM, "looking for the project of '%s'", source);
	project.is_old = access(exp, F_OK) == 0;
	project.is_read_only = access(project.folder, W_OK) < 0 && errno != ENOENT;
	*ret = project;
	return 0;
}

int project_compiler(const char **ret, const char *source, struct cell_arena *arena,
		     struct cell_error *err)
{
	const char *folder = source_folder(source, arena), *root, *path, *text;
	struct project project = { 0 };
	size_t len;
	int r;

	*ret = NULL;
	root = folder ? folder_with(folder, ".cell/project", arena) : NULL;
	if (!root)
		return 0;
	path = cell_arena_printf(arena, "%s/.cell/project", root);
	if (!path)
		return cell_fail(err, -ENOMEM, "reading the project's settings");
	r = settings_read(path, arena, &text, &len, err);
	if (r == 0)
		r = project_parse(&project, text, len, path, NULL, arena, err);
	if (r < 0)
		return r;
	*ret = project.compiler;
	return 0;
}
