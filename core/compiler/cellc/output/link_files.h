/* The files that a link may read, however its command names them. */
#pragma once

#include "../cmdline/command.h"

#include <cell/internal/elf_section.h>

typedef void link_file_fn(void *userdata, const char *path, const struct elf_view *file);

/*
 * Call FN for each file of LINE but libcell: also for those in the linker's own options, in
 * its response files and in its scripts.
 */
void link_files_each(const struct command_line *line, link_file_fn *fn, void *userdata,
		     struct cell_arena *arena);
