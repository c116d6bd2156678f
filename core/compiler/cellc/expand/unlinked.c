#include "unlinked.h"

#include "../cache/unit_cache.h"
#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/fnv.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOCK_BYTES_MAX (16 * 1024 * 1024)

/* A record is the files HASH.NS.schema.lock.before and .after, with a hash of the source. */
#define BEFORE ".before"
#define AFTER  ".after"
/* This file shows that cellc links the project. */
#define LINKS "links"

static const char *path_of(const struct project *project, const char *name,
			   struct cell_arena *arena)
{
	return must_printf(arena, "%s/state/unlinked/%s", project->folder, name);
}

/* The start of the names of SOURCE's records; NULL if there is no such file. */
static const char *prefix_of(const char *source, struct cell_arena *arena)
{
	char path[PATH_MAX];

	if (!realpath(source, path))
		return NULL;
	return must_printf(arena, "%016llx.",
			   (unsigned long long)fnv64(FNV64_BASIS, path, strlen(path)));
}

static void text_write(const char *path, const char *text)
{
	(void)fs_write(path, text, strlen(text), &(struct cell_error){ 0 });
}

void unlinked_record(const struct project *project, const char *source,
		     const struct save_trace *trace, struct cell_arena *arena)
{
	const char *prefix =
		prefix_of(must_printf(arena, "%s/%s", project->root, source), arena);

	for (size_t i = 0; prefix && i < trace->n; i++) {
		const struct save_traced *it = &trace->files[i];
		const char *name = must_printf(arena, "%s%s", prefix, basename(it->path));
		const char *stem = path_of(project, name, arena);

		if (!len_before(it->path, LOCK_SUFFIX) || !it->before || !it->after ||
		    strcmp(it->before, it->after) == 0)
			continue;
		text_write(must_printf(arena, "%s" BEFORE, stem), it->before);
		text_write(must_printf(arena, "%s" AFTER, stem), it->after);
	}
}

/* ---- undoing ---- */

static bool is_of_same(const struct lock_kept *a, const struct lock_kept *b)
{
	return strcmp(a->file, b->file) == 0 && strcmp(a->declaration, b->declaration) == 0;
}

/* Whether A and B have the same lines about the declaration of LINE. Locks are sorted. */
static bool locks_agree(const struct lock *a, const struct lock *b,
			const struct lock_kept *line)
{
	for (size_t i = 0, k = 0;; i++, k++) {
		while (i < a->n_kept && !is_of_same(&a->kept[i], line))
			i++;
		while (k < b->n_kept && !is_of_same(&b->kept[k], line))
			k++;
		if (i == a->n_kept || k == b->n_kept)
			return i == a->n_kept && k == b->n_kept;
		if (strcmp(a->kept[i].key, b->kept[k].key) != 0 ||
		    strcmp(a->kept[i].value, b->kept[k].value) != 0)
			return false;
	}
}

struct undo {
	struct lock before, after, now;
};

/* Add a line of each declaration of LOCK that the compilation has changed to *LINES. */
static void changes_find(const struct undo *undo, const struct lock *lock,
			 struct lock_kept **lines, size_t *n, struct cell_arena *arena)
{
	for (size_t i = 0; i < lock->n_kept; i++) {
		const struct lock_kept *line = &lock->kept[i];

		if ((!i || !is_of_same(line, line - 1)) &&
		    !locks_agree(&undo->before, &undo->after, line))
			*must_add(arena, *lines, *n) = *line;
	}
}

static bool lock_load(struct lock *ret, const char *ns, const char *path,
		      struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	char *text;
	size_t len;

	return fs_read_text(path, LOCK_BYTES_MAX, arena, &text, &len, &err) == 0 &&
	       lock_parse(ret, ns, text, len, path, arena, &err) == 0 && !ret->conflict;
}

/* STEM is the path of a record, without its end. */
static void lock_undo(const struct project *project, const char *stem,
		      struct cell_arena *arena)
{
	const char *name = strchr(basename(stem), '.') + 1;
	const char *ns = must_printf(arena, "%.*s", (int)strcspn(name, "."), name);
	const char *path = must_printf(arena, "%s/%s", project->folder, name), *text;
	struct lock_kept *lines = NULL;
	struct undo undo;
	struct lock lock;
	size_t n = 0;

	if (!lock_load(&undo.before, ns, must_printf(arena, "%s" BEFORE, stem), arena) ||
	    !lock_load(&undo.after, ns, must_printf(arena, "%s" AFTER, stem), arena) ||
	    !lock_load(&undo.now, ns, path, arena))
		return;
	changes_find(&undo, &undo.before, &lines, &n, arena);
	changes_find(&undo, &undo.after, &lines, &n, arena);
	if (!n)
		return;
	lock = lock_copy(&undo.now, arena);
	for (size_t i = 0; i < n; i++) {
		/* A merge or another source has built on these numbers. */
		if (!locks_agree(&undo.now, &undo.after, &lines[i]))
			return;
		save_kept_restore(&lock, &undo.before, lines[i].file, lines[i].declaration,
				  arena);
	}
	lock_trim_states(&lock, arena);
	text = lock_text(&lock, arena);
	/* An unchanged declaration gets the same numbers again, so no object is old. */
	(void)fs_write_same_mtime(path, text, strlen(text), &(struct cell_error){ 0 });
}

static size_t records_list(const struct project *project, const char ***ret_names,
			   struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	size_t n;

	if (fs_list(path_of(project, "", arena), AFTER, arena, ret_names, &n, &err) < 0)
		return 0;
	return n;
}

/* Remove the records whose names begin with PREFIX. With UNDOES, take them back first. */
static void records_end(const struct project *project, const char *prefix, bool undoes,
			struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	cell_cleanup(fd_close) int fd = -1;
	const char **names;
	const size_t n = records_list(project, &names, arena);

	if (!n)
		return;
	fd = fs_lock(project->folder, &err);
	for (size_t i = 0; i < n; i++) {
		const char *after = path_of(project, names[i], arena);
		const char *stem = must_printf(arena, "%.*s",
					       (int)(strlen(after) - strlen(AFTER)), after);

		if (!starts_with(names[i], prefix))
			continue;
		if (undoes && fd >= 0 && len_before(stem, LOCK_SUFFIX))
			lock_undo(project, stem, arena);
		(void)unlink(after);
		(void)unlink(must_printf(arena, "%s" BEFORE, stem));
	}
}

void unlinked_undo(const struct command_line *line, struct cell_arena *arena)
{
	if (line->mode == COMMAND_PREPROCESS || line->mode == COMMAND_CHECK)
		return;
	for (size_t i = 0; i < line->n_inputs; i++) {
		const char *source = line->inputs[i].path, *prefix;
		struct cell_error err = { .code = 0 };
		struct project project;

		if (line->inputs[i].kind != COMMAND_INPUT_C ||
		    project_for_command(&project, line, source, arena, &err) < 0 ||
		    !project_is_tended(&project) || project.offline ||
		    access(path_of(&project, LINKS, arena), F_OK) < 0)
			continue;
		prefix = prefix_of(source, arena);
		if (prefix)
			records_end(&project, prefix, true, arena);
	}
}

/* ---- links ---- */

/* A link may be of the project of the current folder, and of that of its output. */
static size_t projects_find(const struct command_line *line, struct project ret[2],
			    struct cell_arena *arena)
{
	const char *const places[2] = { "-", line->output ?: "-" };
	struct cell_error err = { .code = 0 };
	size_t n = 0;

	for (size_t i = 0; i < 2; i++)
		if (project_for_command(&ret[n], line, places[i], arena, &err) == 0 &&
		    access(must_printf(arena, "%s/state", ret[n].folder), W_OK) == 0)
			n++;
	return n;
}

bool unlinked_has_records(const struct command_line *line, struct cell_arena *arena)
{
	struct project projects[2];
	const char **names;

	for (size_t i = projects_find(line, projects, arena); i-- > 0;)
		if (records_list(&projects[i], &names, arena))
			return true;
	return false;
}

void unlinked_settle(const struct command_line *line, bool is_linked,
		     struct cell_arena *arena)
{
	struct project projects[2];

	for (size_t i = projects_find(line, projects, arena); i-- > 0;) {
		if (is_linked)
			records_end(&projects[i], "", false, arena);
		if (project_is_tended(&projects[i]))
			text_write(path_of(&projects[i], LINKS, arena), "");
	}
}
