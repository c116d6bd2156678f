/* The sections and keys of .cell/project are one table. */
#include "project.h"

#include <cell/internal/file.h>
#include <cell/internal/guess.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Words in one list. */
#define LIST_MAX 256

struct parser;
struct key;

/* Takes one word or the whole value; may change it. Fails through fail_at(). */
typedef int key_set_fn(struct parser *parser, const struct key *key, char *value);

struct key {
	const char *section;
	const char *name; /* NULL: any name, which is in parser->name */
	key_set_fn *set;
	size_t offset; /* in struct project */
	bool is_list;
};

struct list {
	const char **words;
	size_t n;
};

struct parser {
	struct project *project;
	struct cell_arena *arena;
	struct inifile file;
	const char *section;   /* of the table; NULL before the first */
	const struct key *key; /* the last one, for lines that go on */
	const char *name;
	struct list cells, off, on, order;
};

static key_set_fn set_text, set_bool, set_word, set_feature;

static const struct key keys[] = {
	{ "project", "program", set_text, offsetof(struct project, program), false },
	{ "build", "cells", set_word, offsetof(struct parser, cells), true },
	{ "build", "compiler", set_text, offsetof(struct project, compiler), false },
	{ "build", "locked", set_bool, offsetof(struct project, locked), false },
	{ "build", "offline", set_bool, offsetof(struct project, offline), false },
	{ "build", "strict", set_bool, offsetof(struct project, strict), false },
	{ "features", NULL, set_feature, 0, false },
	{ "order", "namespaces", set_word, offsetof(struct parser, order), true },
};
#define N_KEYS (sizeof keys / sizeof *keys)

/* ---- failing ---- */

#define fail_at(parser, ...) inifile_fail(&(parser)->file, __VA_ARGS__)

static int parser_no_memory(struct parser *parser)
{
	if (!parser->file.failed)
		parser->file.failed = no_memory(parser->file.err, "'%s'", parser->file.path);
	return parser->file.failed;
}

static bool is_name(const char *word)
{
	size_t len = strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789_-");

	return len > 0 && !word[len] && (word[0] < '0' || word[0] > '9') && word[0] != '-';
}

/* ---- values ---- */

static int set_text(struct parser *parser, const struct key *key, char *value)
{
	const char *copy = cell_arena_strdup(parser->arena, value);

	if (!copy)
		return parser_no_memory(parser);
	memcpy((char *)parser->project + key->offset, &copy, sizeof copy);
	return 0;
}

static int set_bool(struct parser *parser, const struct key *key, char *value)
{
	bool yes = strcmp(value, "yes") == 0;

	if (!yes && strcmp(value, "no") != 0)
		return fail_at(parser, parser->file.value_column,
			       "'%s' must be yes or no, not '%s'", key->name, value);
	memcpy((char *)parser->project + key->offset, &yes, sizeof yes);
	return 0;
}

static int list_add(struct parser *parser, struct list *list, const char *word)
{
	if (!list->words)
		list->words =
			cell_arena_calloc(parser->arena, LIST_MAX + 1, sizeof *list->words);
	if (!list->words)
		return parser_no_memory(parser);
	if (list->n == LIST_MAX)
		return fail_at(parser, parser->file.value_column, "more than %d words",
			       LIST_MAX);
	word = cell_arena_strdup(parser->arena, word);
	if (!word)
		return parser_no_memory(parser);
	list->words[list->n++] = word;
	return 0;
}

static int set_word(struct parser *parser, const struct key *key, char *value)
{
	struct list *list = (struct list *)((char *)parser + key->offset);

	if (!is_name(value))
		return fail_at(parser, parser->file.value_column, "'%s' is not a valid name",
			       value);
	if (strings_have(list->words, list->n, value))
		return fail_at(parser, parser->file.value_column, "'%s' is listed twice",
			       value);
	return list_add(parser, list, value);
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
static int feature_set(struct parser *parser, const char *name, bool is_off)
{
	struct list *list = &parser->off;

	for (size_t i = 0; i < list->n; i++)
		if (strcmp(list->words[i], name) == 0) {
			if (!is_off)
				list->words[i] = list->words[--list->n];
			return 0;
		}
	return is_off ? list_add(parser, list, name) : 0;
}

static int set_feature(struct parser *parser, const struct key *, char *value)
{
	bool is_off = strcmp(value, "off") == 0;

	if (!is_off && strcmp(value, "on") != 0)
		return fail_at(parser, parser->file.value_column,
			       "'%s' must be on or off, not '%s'", parser->name, value);
	if (!is_feature(parser->name))
		return fail_at(parser, 1, "'%s' is not a valid namespace%s", parser->name,
			       feature_hint(parser->name));
	return feature_set(parser, parser->name, is_off);
}

/* Each word of VALUE, or all of it. */
static int value_set(struct parser *parser, const struct key *key, char *value)
{
	size_t first = parser->file.value_column;
	int r = 0;

	if (!key->is_list)
		return key->set(parser, key, value);
	for (char *at = value; r == 0;) {
		char *word = at + strspn(at, " \t,"), *end = word + strcspn(word, " \t,");
		char last = *end;

		if (word == end)
			break;
		parser->file.value_column = first + (size_t)(word - value);
		*end = '\0';
		r = key->set(parser, key, word);
		at = last ? end + 1 : end;
	}
	return r;
}

/* ---- lines ---- */

static int on_section(void *userdata, const char *name, size_t column)
{
	struct parser *parser = userdata;
	struct guess guess = { .word = name };

	for (size_t i = 0; i < N_KEYS; i++) {
		if (strcmp(name, keys[i].section) == 0) {
			parser->section = keys[i].section;
			return 0;
		}
		guess_try(&guess, keys[i].section);
	}
	if (guess.best)
		return fail_at(parser, column + 1,
			       "unknown section [%.40s]; did you mean [%s]?", name,
			       guess.best);
	return fail_at(parser, column + 1,
		       "unknown section [%.40s]: expected project, build, features or order",
		       name);
}

static const struct key *key_find(struct parser *parser, const char *name, size_t column)
{
	struct guess guess = { .word = name };

	for (size_t i = 0; i < N_KEYS; i++) {
		if (strcmp(keys[i].section, parser->section) != 0)
			continue;
		if (!keys[i].name || strcmp(keys[i].name, name) == 0)
			return &keys[i];
		guess_try(&guess, keys[i].name);
	}
	if (guess.best)
		(void)fail_at(parser, column, "[%s] has no key '%.40s'; did you mean '%s'?",
			      parser->section, name, guess.best);
	else
		(void)fail_at(parser, column, "[%s] has no key '%.40s'", parser->section,
			      name);
	return NULL;
}

static int on_value(void *userdata, const char *name, size_t column, char *value)
{
	struct parser *parser = userdata;

	if (name) {
		parser->key = key_find(parser, name, column);
		parser->name = name;
	} else if (!parser->key->is_list) {
		return fail_at(parser, column, "'%s' takes one value; this line is indented",
			       parser->name);
	}
	return parser->key ? value_set(parser, parser->key, value) : parser->file.failed;
}

static bool is_text(void *, const char *name)
{
	return strcmp(name, "compiler") == 0;
}

/* ---- main ---- */

static int features_parse(struct parser *parser, const char *features)
{
	char *copy = cell_arena_strdup(parser->arena, features), *rest = copy;
	int r = 0;

	if (!copy)
		return parser_no_memory(parser);
	for (char *name; r == 0 && (name = strsep(&rest, ","));) {
		char *value = strchr(name, '=');

		if (!*name)
			continue;
		if (value)
			*value++ = '\0';
		if (!value || !is_feature(name) ||
		    (strcmp(value, "on") != 0 && strcmp(value, "off") != 0))
			return cell_fail(parser->file.err, CELL_INVALID_ARGUMENT,
					 "--features: '%.80s' is not NAME=on or NAME=off%s",
					 name, feature_hint(name));
		r = feature_set(parser, name, strcmp(value, "off") == 0);
	}
	return r;
}

static int word_compare(const void *a, const void *b)
{
	const char *const *x = a, *const *y = b;

	return strcmp(*x, *y);
}

static const char **list_end(struct parser *parser, struct list *list)
{
	if (!list->words)
		list->words = cell_arena_calloc(parser->arena, 1, sizeof *list->words);
	if (list->words)
		list->words[list->n] = NULL;
	else
		(void)parser_no_memory(parser);
	return list->words;
}

int project_parse(struct project *ret, const char *text, size_t len, const char *path,
		  const char *features, struct cell_arena *arena, struct cell_error *err)
{
	struct parser parser = {
		.project = ret,
		.arena = arena,
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value,
			  .is_text = is_text },
	};
	int r = 0;

	if (len > PROJECT_TEXT_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %zu bytes, limit %d", path,
				 len, PROJECT_TEXT_MAX);
	if (len)
		r = inifile_parse(&parser.file, text, len);
	if (r == 0 && features)
		r = features_parse(&parser, features);
	if (r < 0)
		return r;
	if (parser.off.n)
		qsort(parser.off.words, parser.off.n, sizeof *parser.off.words, word_compare);
	ret->warning = parser.file.warning;
	ret->cells = list_end(&parser, &parser.cells);
	ret->features_off = list_end(&parser, &parser.off);
	ret->order = list_end(&parser, &parser.order);
	return parser.file.failed;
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
