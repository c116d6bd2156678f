#include "libraries.h"

#include <cell/internal/program.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define FOLDER "%s/../lib/cell/lib"

int libraries_find(struct libraries *ret, struct cell_arena *arena, struct cell_error *err)
{
	static const char *const names[LIBRARIES_MAX] = { "libcell.so.0",
							  "libcellstore.so.0" };
	char link[2 * PATH_MAX], real[PATH_MAX];
	struct libraries found = { .n = 0 };

	for (size_t i = 0; i < LIBRARIES_MAX; i++) {
		const char *source;

		(void)snprintf(link, sizeof link, FOLDER "/%s", program_folder(), names[i]);
		if (!realpath(link, real))
			continue;
		source = cell_arena_strdup(arena, real);
		found.folder = cell_arena_printf(arena, FOLDER, program_folder());
		if (!source || !found.folder)
			return cell_fail(err, -ENOMEM, "looking for %s", names[i]);
		found.at[found.n++] = (struct sandbox_library){ names[i], source, .fd = -1 };
	}
	*ret = found;
	return 0;
}

const char *libraries_add_launcher(struct libraries *libraries, struct cell_arena *arena)
{
	const char *path = cell_arena_printf(arena, "%s/" SANDBOX_LAUNCHER, program_folder());

	if (path)
		libraries->at[libraries->n++] = (struct sandbox_library){
			.name = SANDBOX_LAUNCHER, .source = path, .fd = -1, .is_program = true
		};
	return path;
}
