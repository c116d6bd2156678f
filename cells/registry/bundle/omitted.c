#include "omitted.h"

#include "../base/disk.h"
#include "../base/text.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/registration.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mman.h>

#define SKIPPED "@(.?*|node_modules)"
/* Generated code refers to what it needs of a provider's library. */
#define ARCHIVES "!(libcell*).a"

struct search {
	struct registrations program;
	struct strings archives, executables;
	struct strings seen; /* texts */
	struct omission *all;
	size_t n;
};

/* A file that cannot be read is empty. */
static struct registrations file_map(const char *path)
{
	size_t len = 0;
	cell_cleanup(fd_close) int fd = path_open(path, SIZE_MAX, &len, NULL);
	const char *at = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);

	if (at == MAP_FAILED) {
		at = "";
		len = 0;
	}
	return (struct registrations){ .at = at, .end = at + len };
}

static void file_unmap(struct registrations *file)
{
	if (file->at != file->end)
		(void)munmap((void *)file->at, (size_t)(file->end - file->at));
}

static bool is_build_folder(const char *path)
{
	return path_exists(string_concat(path, "/CMakeCache.txt")) ||
	       path_exists(string_concat(path, "/meson-private"));
}

/* The folder of CMake or Meson, below ROOT, that has PROGRAM; or NULL. */
static const char *build_folder_find(const char *root, const char *program)
{
	for (const char *path = path_parent(program); strlen(path) > strlen(root);
	     path = path_parent(path))
		if (is_build_folder(path))
			return path;
	return NULL;
}

/* Another build folder may have older code, or other options. */
static bool is_skipped(const FTSENT *folder, const char *own)
{
	if (fnmatch(SKIPPED, folder->fts_name, FNM_EXTMATCH) == 0)
		return true;
	return own && !text_after(own, folder->fts_path) && is_build_folder(folder->fts_path);
}

static void files_list(struct search *search, char *root, const char *program)
{
	const char *own = build_folder_find(root, program);
	FTS *tree = fts_open((char *[]){ root, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL);

	if (!tree)
		return;
	for (FTSENT *it; (it = fts_read(tree));) {
		if (it->fts_info == FTS_D && it->fts_level > 0 && is_skipped(it, own))
			(void)fts_set(tree, it, FTS_SKIP);
		if (it->fts_info != FTS_F)
			continue;
		if (fnmatch(ARCHIVES, it->fts_name, FNM_EXTMATCH) == 0)
			strings_add(&search->archives, string_copy(it->fts_path));
		else if (it->fts_statp->st_mode & S_IXUSR)
			strings_add(&search->executables, string_copy(it->fts_path));
	}
	(void)fts_close(tree);
	strings_sort(&search->archives);
}

static bool is_in_any(const struct strings *paths, const char *text)
{
	for (size_t i = 0; i < paths->n; i++) {
		cell_cleanup(file_unmap) struct registrations file =
			file_map(paths->items[i]);

		if (registrations_find(file, text))
			return true;
	}
	return false;
}

static void registration_check(struct search *search, const struct registration *it,
			       const char *archive)
{
	bool is_ours, is_elsewhere;

	if (strings_has(&search->seen, it->text))
		return;
	strings_add(&search->seen, string_copy(it->text));
	if (registrations_find(search->program, it->text))
		return;
	is_ours = registration_is_handler(it) &&
		  registrations_serve(search->program, it->service);
	is_elsewhere = is_in_any(&search->executables, it->text);
	if (is_elsewhere && !is_ours)
		return;
	array_add(search->all, search->n,
		  (struct omission){ .kind = string_copy(it->kind),
				     .name = string_copy(it->name),
				     .archive = archive,
				     .is_certain = is_ours && !is_elsewhere });
}

size_t omitted_find(const char *folder, const char *program, struct omission **ret_all)
{
	cell_cleanup(file_unmap) struct registrations own = file_map(program);
	struct search search = { .program = own };
	char root[PATH_MAX], path[PATH_MAX];

	if (registrations_serve(own, "") && realpath(folder, root) && realpath(program, path))
		files_list(&search, root, path);
	for (size_t i = 0; i < search.archives.n; i++) {
		const char *archive = search.archives.items[i];
		cell_cleanup(file_unmap) struct registrations file = file_map(archive);
		struct registration it;

		for (struct registrations rest = file; registrations_next(&rest, &it);)
			registration_check(&search, &it, archive + strlen(root) + 1);
	}
	*ret_all = search.all;
	return search.n;
}
