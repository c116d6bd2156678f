#include "folder.h"

#include "../lock/answer.h"
#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX (1024 * 1024 * 1024)

/* git reads these in any folder, and needs no settings for them. */
static const struct {
	const char *name, *text;
} git_files[] = {
	{ ".gitattributes", "*" LOCK_SUFFIX " merge=union\n"
			    "/" PACK_NAME " merge=union -whitespace linguist-generated "
			    "gitlab-generated\n" },
	{ ".gitignore", "/state/\n/ide/\n/.tmp-*\n!/" PACK_NAME "\n" },
};

static const char *path_of(const struct project *project, const char *name,
			   struct cell_arena *arena)
{
	return must_printf(arena, "%s/%s", project->folder, name);
}

int folder_read(struct pack *ret, const struct project *project, struct cell_arena *arena,
		struct cell_error *err)
{
	char *text;
	size_t len;
	int r = fs_read(path_of(project, PACK_NAME, arena), FILE_MAX, arena, &text, &len,
			err);

	*ret = (struct pack){ 0 };
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = pack_parse(ret, text, len, arena, err);
	if (r == 0 && ret->conflict && project->locked)
		return folder_refuse_conflict(".cell/" PACK_NAME, ret->conflict, err);
	return r;
}

/* cellc writes CRLF nowhere, so a first line with it comes from the checkout. */
static const char *old_file(const struct project *project, const char *name,
			    struct cell_arena *arena)
{
	const char *path = path_of(project, name, arena);
	char *text;
	size_t len;

	if (fs_read(path, ANSWER_PLAN_MAX, arena, &text, &len, NULL) < 0 ||
	    (text[strcspn(text, "\r\n")] == '\r' &&
	     fs_read_text(path, ANSWER_PLAN_MAX, arena, &text, &len, NULL) < 0))
		return NULL;
	return strlen(text) == len ? text : NULL;
}

const char *folder_get(const struct project *project, const struct pack *pack,
		       const char *path, struct cell_arena *arena)
{
	return pack_get(pack, path, arena) ?: old_file(project, path, arena);
}

int folder_refuse_conflict(const char *name, unsigned line, struct cell_error *err)
{
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "%s:%u: merge conflict: run cell fetch, or build without --locked "
			 "and --frozen; then git add .cell",
			 name, line);
}

int folder_uses(struct pack_uses *uses, const struct project *project,
		struct cell_arena *arena, struct cell_error *err)
{
	const char **names;
	size_t n = 0, len;
	char *text;
	int r = fs_list(project->folder, LOCK_SUFFIX, arena, &names, &n, err);

	for (size_t i = 0; i < n && r == 0; i++) {
		r = fs_read(path_of(project, names[i], arena), FILE_MAX, arena, &text, &len,
			    err);
		if (r == 0)
			pack_uses_add(uses, text, arena);
	}
	return r;
}

/* The files of a folder "exp" in .cell, or in its folder BELOW, as "exp/NS/NAME". */
static const char **files_list(const struct project *project, const char *below,
			       size_t *ret_n, struct cell_arena *arena)
{
	const char *top = must_printf(arena, "%s/%sexp", project->folder, below);
	const char **spaces, **names, **paths = NULL;
	size_t n_spaces = 0;

	*ret_n = 0;
	(void)fs_list(top, "", arena, &spaces, &n_spaces, NULL);
	for (size_t i = 0; i < n_spaces; i++) {
		size_t n = 0;

		(void)fs_list(must_printf(arena, "%s/%s", top, spaces[i]), "", arena, &names,
			      &n, NULL);
		for (size_t k = 0; k < n; k++)
			*must_add(arena, paths, *ret_n) =
				must_printf(arena, "exp/%s/%s", spaces[i], names[k]);
	}
	return paths;
}

int folder_write(const struct project *project, const struct pack *pack,
		 struct pack_uses *uses, struct cell_arena *arena, struct cell_error *err)
{
	const char *path = path_of(project, PACK_NAME, arena), **copies;
	const char *text = pack_text(pack, uses, arena);
	size_t n;
	int r = 0;

	/* They come with the first pack. From then on they are the user's. */
	for (size_t i = 0; i < sizeof git_files / sizeof *git_files && r == 0; i++) {
		const char *own = path_of(project, git_files[i].name, arena);

		if (!path_exists(path) && !path_exists(own))
			r = fs_write(own, git_files[i].text, strlen(git_files[i].text), err);
	}
	if (r == 0)
		r = fs_write(path, text, strlen(text), err);
	copies = files_list(project, FOLDER_COPIES, &n, arena);
	for (size_t i = 0; i < n && r == 0; i++)
		if (!pack_uses_find(uses, copies[i]))
			(void)unlink(must_printf(arena, "%s/" FOLDER_COPIES "%s",
						 project->folder, copies[i]));
	return r;
}

/* ---- old folders ---- */

/* Take each plan, the pieces that it names, and the schemas. cellc makes the rest again. */
static void old_files_take(struct pack *pack, const struct project *project,
			   struct pack_uses *uses, struct cell_arena *arena)
{
	size_t n;
	const char **paths = files_list(project, "", &n, arena);

	for (size_t i = 0; i < n; i++) {
		const char *dot = strrchr(paths[i], '.'), *text;
		struct answer answer = { 0 };

		if (!dot || (strcmp(dot, ".plan") != 0 && strcmp(dot, ".schema") != 0) ||
		    !(text = old_file(project, paths[i], arena)))
			continue;
		pack_put(pack, paths[i], text, uses, arena);
		(void)answer_parse(&answer, text, strlen(text), paths[i], arena, NULL);
		for (size_t k = 0; k < answer.code.n_pieces; k++) {
			const char *piece = must_printf(arena, "exp/%s", answer.paths[k]);

			text = old_file(project, piece, arena);
			if (text)
				pack_put(pack, piece, text, uses, arena);
		}
	}
}

/* Parse each lock. With WRITES, replace it by its text in today's format. */
static int locks_renew(const struct project *project, bool writes, struct cell_arena *arena,
		       struct cell_error *err)
{
	const char **names;
	size_t n = 0, len;
	int r = fs_list(project->folder, LOCK_SUFFIX, arena, &names, &n, err);

	for (size_t i = 0; i < n && r == 0; i++) {
		const char *path = path_of(project, names[i], arena), *renewed;
		struct lock lock;
		char *text;

		r = fs_read_text(path, FILE_MAX, arena, &text, &len, err);
		if (r == 0)
			r = lock_parse(&lock, "", text, len,
				       must_printf(arena, ".cell/%s", names[i]), arena, err);
		if (r == 0 && writes) {
			renewed = lock_text(&lock, arena);
			r = fs_write(path, renewed, strlen(renewed), err);
		}
	}
	return r;
}

int folder_migrate(const struct project *project, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *old = path_of(project, "exp", &arena);
	struct pack_uses uses = { 0 };
	struct pack pack;
	int fd = fs_lock(project->folder, err), r = fd;

	if (fd < 0)
		return fd;
	/* Another process may have been faster. */
	if (!path_exists(old)) {
		(void)close(fd);
		return 0;
	}
	/* Nothing changes unless all locks can be read. */
	r = locks_renew(project, false, &arena, err);
	if (r == 0)
		r = folder_uses(&uses, project, &arena, err);
	if (r == 0)
		r = folder_read(&pack, project, &arena, err);
	if (r == 0) {
		old_files_take(&pack, project, &uses, &arena);
		r = folder_write(project, &pack, &uses, &arena, err);
	}
	if (r == 0)
		r = locks_renew(project, true, &arena, err);
	if (r == 0)
		r = path_remove(old, err);
	(void)close(fd);
	return r;
}
