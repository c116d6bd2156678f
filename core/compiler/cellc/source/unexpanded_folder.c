/* Finds the C++ files of a project, and the headers of the project that they include. */
#include "unexpanded.h"

#include "../cmdline/command.h"
#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

struct walk {
	struct diag *diag;
	struct cell_arena *arena;
	const char **files; /* all of the project */
	size_t n_files;
	const char **searched; /* names of includes, among those files */
	size_t n_searched;
	const char **headers; /* real paths */
	size_t n_headers;
};

/* False if PATH does not exist. */
static bool header_add(struct walk *walk, const char *path)
{
	char real[PATH_MAX];

	if (!realpath(path, real))
		return false;
	if (!strings_have(walk->headers, walk->n_headers, real)) {
		path = must_printf(walk->arena, "%s", real);
		*must_add(walk->arena, walk->headers, walk->n_headers) = path;
	}
	return true;
}

/* The compiler's -I options are not known here, so any folder of the project may have NAME.
 */
static void include_follow(struct walk *walk, const char *includer, const char *name)
{
	int folder_len = (int)(base_name(includer) - includer);

	if (header_add(walk, must_printf(walk->arena, "%.*s%s", folder_len, includer, name)))
		return;
	if (strings_have(walk->searched, walk->n_searched, name))
		return;
	name = must_printf(walk->arena, "%s", name);
	*must_add(walk->arena, walk->searched, walk->n_searched) = name;
	for (size_t i = 0; i < walk->n_files; i++) {
		size_t len = len_before(walk->files[i], name);

		if (len && walk->files[i][len - 1] == '/')
			(void)header_add(walk, walk->files[i]);
	}
}

static void file_check(struct walk *walk, const char *path, enum unexpanded_kind kind)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *text, *line, name[256];
	size_t len;

	if (fs_read_text(path, FS_SOURCE_MAX, &arena, &text, &len, NULL) < 0)
		return;
	/* A copied library has neither word, and need not be scanned. */
	if (strstr(text, MACRO_GUARDS) || strstr(text, "cell_call"))
		unexpanded_check(text, len, path, kind, walk->diag);
	while ((line = strsep(&text, "\n")))
		if (strchr(line, '#') &&
		    sscanf(line, " # include %*[\"<]%255[^\">]", name) == 1 &&
		    !command_is_cxx_file(name))
			include_follow(walk, path, name);
}

void unexpanded_check_folder(const char *folder, struct diag *diag)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct walk walk = { .diag = diag, .arena = &arena };
	char *const roots[] = { (char *)folder, NULL };
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_NOSTAT,
			     NULL);
	FTSENT *entry;

	if (!tree)
		return;
	while ((entry = fts_read(tree))) {
		if (entry->fts_level == FTS_ROOTLEVEL)
			continue;
		if (entry->fts_name[0] == '.' || strcmp(entry->fts_name, "node_modules") == 0)
			(void)fts_set(tree, entry, FTS_SKIP);
		else
			*must_add(&arena, walk.files, walk.n_files) =
				must_printf(&arena, "%s", entry->fts_path);
	}
	(void)fts_close(tree);
	for (size_t i = 0; i < walk.n_files; i++)
		if (command_is_cxx_file(walk.files[i]))
			file_check(&walk, walk.files[i], UNEXPANDED_CXX);
	for (size_t i = 0; i < walk.n_headers; i++)
		file_check(&walk, walk.headers[i], UNEXPANDED_HEADER);
}
