/* A copy keeps its backups apart from those of its original. */
#include "copy_shelf.h"

#include <cell/internal/fd.h>
#include <cell/internal/held.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

/* A file in a folder that had no backups when a copy first kept one there. */
#define MARK "of-a-copy"

static int mark_write(const struct shelf *shelf)
{
	cell_cleanup(target_close) struct target file = { .fd = -1 };
	static const char text[] = "A restored copy keeps its backups here.\n";
	int r = shelf_begin(shelf, MARK, &file);

	if (r < 0)
		return r;
	r = fd_write_all(file.fd, text, strlen(text));
	if (r < 0)
		return path_fail(&shelf->command->error, r, "write", file.path);
	return target_finish(&file, NULL);
}

int copy_shelf_claim(const struct shelf *shelf, bool will_keep)
{
	const char **names;
	bool is_copy = false;
	size_t n = 0;
	int r = held_ask(command_call(shelf->command), HELD_COPY, &is_copy);

	if (r < 0 || !is_copy)
		return r;
	r = shelf_list(shelf, "", &names, &n);
	if (r < 0 || strings_have(names, n, MARK))
		return r;
	for (size_t i = 0; i < n; i++)
		if (name_stem_len(names[i]))
			return command_fail(
				shelf->command, CELL_FAILED_PRECONDITION,
				"this is a copy, and '%s' in that folder may be a backup of its original: choose another folder",
				names[i]);
	return will_keep ? mark_write(shelf) : 0;
}
