#include <cell/internal/old_libcell.h>

#include "core.cell.h"
#include "registry.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/elf_section.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <string.h>
#include <sys/mman.h>

/* Those releases tell no version, and may be stripped. So two of their constants decide. */
#define IN_OLD_COPIES   "creating a pool of stacks"
#define IN_LATER_COPIES "own_cxx_runtime"

static bool has_text(const struct elf_view *view, const char *text)
{
	return memmem(view->bytes, view->len, text, strlen(text) + 1) != NULL;
}

enum libcell_age libcell_age_of_file(const char *path)
{
	size_t len = 0;
	cell_cleanup(fd_close) int fd = path_open(path, SIZE_MAX, &len, NULL);
	struct elf_view constants;
	bool is_old;
	void *file;

	if (fd < 0)
		return LIBCELL_UNKNOWN;
	file = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);
	if (file == MAP_FAILED)
		return LIBCELL_UNKNOWN;
	if (elf_section_next(file, len, ".rodata", &(uint64_t){ 0 }, &constants, NULL) != 0)
		constants = (struct elf_view){ .bytes = file, .len = len };
	is_old =
		has_text(&constants, IN_OLD_COPIES) && !has_text(&constants, IN_LATER_COPIES);
	(void)munmap(file, len);
	return is_old ? LIBCELL_OLD : LIBCELL_FINE;
}

enum libcell_age libcell_age_of_bundle(struct command *command,
				       const struct registry_bundle *bundle)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *text = bundle->manifest_text, *path;
	struct core_node_status node;
	struct cell_error ignored;

	if (core_status(command_call(command), &node) < 0)
		return LIBCELL_UNKNOWN;
	path = command_text(command, "%s/%s", node.statedir, bundle->manifest);
	if (cell_manifest_parse(&manifest, text, strlen(text), path, &ignored) < 0)
		return LIBCELL_UNKNOWN;
	if (cell_manifest_is_hosted(manifest))
		return LIBCELL_FINE;
	return libcell_age_of_file(manifest->program);
}
