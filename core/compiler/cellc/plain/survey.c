/*
 * A header's name is looked up one component at a time, and each answer is kept. So a folder
 * without "bits" costs one stat() for all headers in bits/. Folders are told apart by their
 * inodes, which ends cycles such as a/../a/x.h.
 */
#include "survey.h"

#include "../source/scan.h"
#include "glance.h"
#include "search.h"

#include <cell/internal/clock.h>
#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/hash.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BUCKETS    1024
#define BUFFER_MIN 65536

/* A file or folder that exists. */
struct node {
	struct survey_path seen;
	struct node *folder; /* of a file: where it was found */
	struct node *next;   /* of the files to read, or of the folders */
	bool is_link, is_queued;
};

/* The result of looking for TEXT in FOLDER. Without a FOLDER: TEXT was searched in all. */
struct name {
	struct name *next;
	const struct node *folder;
	struct node *node; /* NULL: it is missing */
	struct survey_absent absent;
	char text[];
};

struct survey {
	struct cell_arena *arena;
	const struct command_line *line;
	const struct compiler *compiler;
	const char *home;
	struct name *names[BUCKETS];
	struct survey_path *paths;
	struct node *folders;
	struct node *files, **files_end, *current;
	size_t n_files;
	struct node **searched; /* the search folders that exist */
	size_t n_searched;
	bool knows_search;
	const char **computed; /* the macros of #include NAME */
	size_t n_computed;
	bool has_scope;
	char *buffer;
	size_t room;
	bool is_unsure;
};

/* ---- looking up ---- */

static struct survey_stamp stamp_from(const struct stat *st)
{
	return (struct survey_stamp){ st->st_dev, st->st_ino, (uint64_t)st->st_size,
				      time_ns(st->st_mtim), time_ns(st->st_ctim) };
}

static bool is_missing(int error)
{
	return error == ENOENT || error == ENOTDIR;
}

bool survey_stamp_of(struct survey_stamp *ret, const char *path)
{
	struct stat st;
	bool is_there = stat(path, &st) == 0;

	*ret = is_there ? stamp_from(&st) : (struct survey_stamp){ 0 };
	return is_there || is_missing(errno);
}

static struct node *node_new(struct survey *survey, const char *path)
{
	struct node *node = must(cell_arena_calloc(survey->arena, 1, sizeof *node));

	node->seen.path = must(cell_arena_strdup(survey->arena, path));
	node->seen.next = survey->paths;
	survey->paths = &node->seen;
	return node;
}

/* The first node of the folder that NODE is. */
static struct node *folder_unite(struct survey *survey, struct node *node)
{
	for (struct node *other = survey->folders; other; other = other->next)
		if (other->seen.stamp.inode == node->seen.stamp.inode &&
		    other->seen.stamp.device == node->seen.stamp.device)
			return other;
	node->next = survey->folders;
	return survey->folders = node;
}

/* Fill NODE, for which stat() has returned R and *ST. NULL if it is missing or special. */
static struct node *node_fill(struct survey *survey, struct node *node, int r,
			      const struct stat *st)
{
	if (r < 0 || !(S_ISREG(st->st_mode) || S_ISDIR(st->st_mode))) {
		survey->is_unsure |= r == 0 || !is_missing(errno);
		return NULL;
	}
	node->seen.stamp = stamp_from(st);
	node->seen.is_folder = S_ISDIR(st->st_mode);
	return node->seen.is_folder ? folder_unite(survey, node) : node;
}

/* The folder at PATH, or NULL. clang takes a file in its place for a header map. */
static struct node *folder_find(struct survey *survey, const char *path)
{
	struct node *node = node_new(survey, path);
	struct stat st;

	node = node_fill(survey, node, stat(path, &st), &st);
	if (!node || node->seen.is_folder)
		return node;
	survey->is_unsure = true;
	return NULL;
}

/* The name for TEXT in FOLDER. *RET_IS_NEW: the caller must fill it. */
static struct name *name_get(struct survey *survey, const struct node *folder,
			     const char *text, size_t len, bool *ret_is_new)
{
	struct name **bucket =
		&survey->names[hash_bytes((uintptr_t)folder, text, len) % BUCKETS];
	struct name *name = *bucket;

	while (name && (name->folder != folder || strncmp(name->text, text, len) != 0 ||
			name->text[len]))
		name = name->next;
	*ret_is_new = !name;
	if (name)
		return name;
	name = must(cell_arena_alloc(survey->arena, sizeof *name + len + 1));
	*name = (struct name){ .next = *bucket, .folder = folder };
	*(char *)mempcpy(name->text, text, len) = '\0';
	return *bucket = name;
}

/* The file or folder TEXT in FOLDER, or NULL. TEXT has no slash. */
static struct node *child_find(struct survey *survey, struct node *folder, const char *text,
			       size_t len)
{
	char path[PATH_MAX];
	struct node *node;
	struct stat st;
	bool is_new;
	struct name *name = name_get(survey, folder, text, len, &is_new);
	int r;

	if (!is_new)
		return name->node;
	if (strlen(folder->seen.path) + len + 2 > sizeof path) {
		survey->is_unsure = true;
		return NULL;
	}
	(void)stpcpy(stpcpy(stpcpy(path, folder->seen.path), "/"), name->text);
	r = lstat(path, &st);
	if (r < 0) {
		survey->is_unsure |= errno != ENOENT;
		name->absent = (struct survey_absent){ name->text, folder->seen.absent };
		folder->seen.absent = &name->absent;
		return NULL;
	}
	node = node_new(survey, path);
	node->folder = folder;
	node->is_link = S_ISLNK(st.st_mode);
	return name->node = node_fill(survey, node, node->is_link ? stat(path, &st) : 0, &st);
}

/* Queue the file at the relative path TEXT below FOLDER. Returns whether there is one. */
static bool file_queue(struct survey *survey, struct node *folder, const char *text,
		       size_t len)
{
	struct node *node = folder;

	for (const char *end = text + len; text < end && node;) {
		const char *slash = memchr(text, '/', (size_t)(end - text));
		size_t n = (size_t)((slash ? slash : end) - text);

		if (n)
			node = node->seen.is_folder ? child_find(survey, node, text, n)
						    : NULL;
		text += slash ? n + 1 : n;
	}
	if (!node || node->seen.is_folder)
		return false;
	if (node->is_queued)
		return true;
	node->is_queued = true;
	*survey->files_end = node;
	survey->files_end = &node->next;
	survey->is_unsure |= ++survey->n_files > SURVEY_FILES_MAX;
	return true;
}

/* Queue the file at PATH, which is absolute or relative to the working folder. */
static void path_queue(struct survey *survey, const char *path, size_t len)
{
	const char *slash = memrchr(path, '/', len), *name = slash ? slash + 1 : path;
	const char *folder =
		slash ? must(cell_arena_strndup(survey->arena, path, (size_t)(name - path)))
		      : ".";

	file_queue(survey, folder_find(survey, folder), name, len - (size_t)(name - path));
}

/* ---- following ---- */

static void header_queue(struct survey *survey, const char *text, size_t len)
{
	bool is_new;

	(void)name_get(survey, NULL, text, len, &is_new);
	if (is_new && *text == '/')
		path_queue(survey, text, len);
	for (size_t i = 0; is_new && *text != '/' && i < survey->n_searched; i++)
		file_queue(survey, survey->searched[i], text, len);
}

static void search_load(struct survey *survey)
{
	struct search search;

	survey->knows_search = true;
	if (!search_find(&search, survey->line, survey->compiler, survey->home,
			 survey->arena)) {
		survey->is_unsure = true;
		return;
	}
	for (const char *const *path = search.folders; *path; path++) {
		struct node *folder = folder_find(survey, *path);

		if (folder)
			*must_add(survey->arena, survey->searched, survey->n_searched) =
				folder;
	}
	for (const char *const *path = search.forced; *path; path++) {
		if (**path != '/')
			path_queue(survey, *path, strlen(*path));
		header_queue(survey, *path, strlen(*path));
	}
}

static bool is_computed(const struct survey *survey, const char *text, size_t len)
{
	for (size_t i = 0; i < survey->n_computed; i++)
		if (strncmp(survey->computed[i], text, len) == 0 && !survey->computed[i][len])
			return true;
	return false;
}

static bool on_include(void *userdata, enum glance_kind kind, const char *text, size_t len)
{
	struct survey *survey = userdata;
	bool is_beside;

	if (kind == GLANCE_COMPUTED) {
		if (!is_computed(survey, text, len))
			*must_add(survey->arena, survey->computed, survey->n_computed) =
				must(cell_arena_strndup(survey->arena, text, len));
		return true;
	}
	if (!survey->knows_search)
		search_load(survey);
	is_beside = kind != GLANCE_ANGLED && *text != '/' &&
		    file_queue(survey, survey->current->folder, text, len);
	if (!is_beside || kind == GLANCE_NEXT)
		header_queue(survey, text, len);
	return !survey->is_unsure;
}

/* Read FILE into the buffer. One buffer for all saves a page fault for each 4 kB. */
static bool file_read(struct survey *survey, const struct node *file)
{
	cell_cleanup(fd_close) int fd = -1;
	size_t len = file->seen.stamp.size;

	if (file->seen.stamp.size > SURVEY_FILE_MAX)
		return false;
	if (len >= survey->room) {
		survey->room = 2 * len + BUFFER_MIN;
		survey->buffer = must(cell_arena_alloc(survey->arena, survey->room));
	}
	fd = open(file->seen.path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	return fd >= 0 && read(fd, survey->buffer, len + 1) == (ssize_t)len;
}

/* gcc may resolve a link, and then looks for "x.h" beside its target. */
static bool target_queue(struct survey *survey, const struct node *link)
{
	char real[PATH_MAX];

	if (!realpath(link->seen.path, real))
		return false;
	path_queue(survey, real, strlen(real));
	return true;
}

/* Read the queued files, and queue those that they include. */
static bool files_follow(struct survey *survey, struct node **from)
{
	for (struct node *file = *from; file && !survey->is_unsure; file = file->next) {
		size_t len = file->seen.stamp.size;

		if (!file_read(survey, file) ||
		    (file->is_link && !target_queue(survey, file)))
			return false;
		if (glance_has_scope(survey->buffer, len)) {
			/* The usual way out for a source with attributes. */
			if (scan_may_open(survey->buffer, len))
				return false;
			survey->has_scope = true;
		}
		survey->current = file;
		if (!glance_directives(survey->buffer, len, false, on_include, survey))
			return false;
	}
	return !survey->is_unsure;
}

/* ---- a second look ---- */

static bool on_define(void *userdata, enum glance_kind kind, const char *text, size_t len)
{
	return kind != GLANCE_DEFINED || !is_computed(userdata, text, len);
}

/* Whether WORD is part of the command or of the compiler's own words. */
static bool command_has(const struct survey *survey, const char *word)
{
	for (const char **at = survey->line->preprocess; *at; at++)
		if (strstr(*at, word))
			return true;
	for (const char *const *at = survey->compiler->words; *at; at++)
		if (strstr(*at, word))
			return true;
	return false;
}

/*
 * "::" is harmless if no file opens a list of attributes: headers have it in their parts for
 * C++. #include NAME is harmless if nothing defines NAME: then it is skipped, or an error.
 */
static bool doubts_resolve(struct survey *survey)
{
	for (size_t i = 0; i < survey->n_computed; i++)
		if (strncmp(survey->computed[i], "__", 2) == 0 ||
		    command_has(survey, survey->computed[i]))
			return false;
	for (const struct node *file = survey->files; file; file = file->next) {
		size_t len = file->seen.stamp.size;

		if (!file_read(survey, file) ||
		    (survey->has_scope && scan_may_open(survey->buffer, len)) ||
		    (survey->n_computed &&
		     !glance_directives(survey->buffer, len, true, on_define, survey)))
			return false;
	}
	return true;
}

/* ---- main ---- */

bool survey_is_plain(const struct command_line *line, const struct compiler *compiler,
		     const char *home, struct cell_arena *arena,
		     const struct survey_path **ret_paths)
{
	struct survey survey = {
		.arena = arena, .line = line, .compiler = compiler, .home = home
	};
	struct node **rest;

	survey.files_end = &survey.files;
	/* -D can define an attribute. */
	if (command_has(&survey, "::"))
		return false;
	for (size_t i = 0; i < line->n_inputs; i++) {
		const char *path = line->inputs[i].path;

		if (line->inputs[i].kind != COMMAND_INPUT_C)
			continue;
		if (strcmp(path, "-") == 0)
			return false;
		path_queue(&survey, path, strlen(path));
	}
	if (!files_follow(&survey, &survey.files))
		return false;
	/* Sources without an #include still get the forced headers. */
	rest = survey.files_end;
	if (!survey.knows_search)
		search_load(&survey);
	if (!files_follow(&survey, rest) ||
	    ((survey.has_scope || survey.n_computed) && !doubts_resolve(&survey)))
		return false;
	*ret_paths = survey.paths;
	return true;
}
