#include "link_runtime.h"

#include "../util/writer.h"

#include <cell/internal/program.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *file_of(const struct command_input *input)
{
	const char *slash = strrchr(input->path, '/');

	return slash ? slash + 1 : input->path + (*input->path == ':');
}

bool link_is_libcell(const struct command_input *input)
{
	const char *file = file_of(input);

	return (input->kind == COMMAND_INPUT_LIBRARY && strcmp(file, "cell") == 0) ||
	       strcmp(file, "libcell.a") == 0 ||
	       strncmp(file, "libcell.so", strlen("libcell.so")) == 0;
}

static const char *in_folder(const char *folder, const char *name, struct cell_arena *arena)
{
	const char *path = *name == ':' ? must_printf(arena, "%s/%s", folder, name + 1)
					: must_printf(arena, "%s/lib%s.so", folder, name);

	if (*name != ':' && access(path, R_OK) < 0)
		path = must_printf(arena, "%s/lib%s.a", folder, name);
	return access(path, R_OK) == 0 ? path : NULL;
}

static const char *in_folders(const char *list, const char *name, struct cell_arena *arena)
{
	char *rest = (char *)must_printf(arena, "%s", list ? list : "");
	const char *path = NULL;

	for (const char *folder; !path && (folder = strsep(&rest, ":"));)
		path = *folder ? in_folder(folder, name, arena) : NULL;
	return path;
}

const char *link_search(const struct command_line *line, const char *name,
			struct cell_arena *arena)
{
	const char *path = NULL;

	for (size_t i = 1; !path && i < line->n_expanded; i++) {
		const char *folder = line->expanded[i];

		if (strncmp(folder, "-L", 2) != 0)
			continue;
		folder += 2;
		if (!*folder && i + 1 < line->n_expanded)
			folder = line->expanded[++i];
		path = in_folder(folder, name, arena);
	}
	return path;
}

const char *link_runtime_find(const struct command_line *line, const char *flag,
			      struct cell_arena *arena)
{
	const char *name = flag + strlen("-l"), *path = NULL;

	if (link_search(line, name, arena))
		return flag;
	for (size_t i = 0; !path && i < line->n_inputs; i++) {
		const struct command_input *input = &line->inputs[i];
		int len = (int)(file_of(input) - input->path);

		if (input->kind != COMMAND_INPUT_LINKED)
			continue;
		if (strcmp(file_of(input), must_printf(arena, "lib%s.a", name)) == 0)
			path = input->path;
		else if (link_is_libcell(input))
			path = in_folder(must_printf(arena, "%.*s.", len, input->path), name,
					 arena);
	}
	if (!path)
		path = in_folders(getenv("LIBRARY_PATH"), name, arena);
	if (!path)
		path = in_folder(must_printf(arena, "%s/../lib", program_folder()), name,
				 arena);
	return path || !in_folders(LINK_SYSTEM_FOLDERS, name, arena) ? path : flag;
}
