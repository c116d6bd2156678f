#include "old_libcell.h"

#include "core.cell.h"
#include "registry.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/elf_section.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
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

static bool is_library(const char *path)
{
	return fnmatch("*.so?([. ]*)", base_name(path), FNM_EXTMATCH) == 0;
}

/* LINE is from the file maps of the folder PROCESS. */
static enum libcell_age age_of_mapping(struct command *command, const char *process,
				       char *line)
{
	const char *path = strchr(line, '/');
	enum libcell_age age;

	line[strcspn(line, "\n")] = '\0';
	if (!path || !strstr(line, " r-xp ") || !is_library(path))
		return LIBCELL_FINE;
	age = libcell_age_of_file(command_text(command, "%s/root%s", process, path));
	/* Each update of the system replaces some of its libraries. */
	if (age == LIBCELL_UNKNOWN && starts_with(path, "/usr/lib"))
		return LIBCELL_FINE;
	return age;
}

enum libcell_age libcell_age_of_process(struct command *command, uint32_t pid)
{
	const char *process = command_text(command, "/proc/%" PRIu32, pid);
	enum libcell_age age = libcell_age_of_file(command_text(command, "%s/exe", process));
	FILE *maps = fopen(command_text(command, "%s/maps", process), "re");
	char *line = NULL;
	size_t size = 0;

	if (!maps)
		return LIBCELL_UNKNOWN;
	while (age != LIBCELL_OLD && getline(&line, &size, maps) > 0) {
		const enum libcell_age mapped = age_of_mapping(command, process, line);

		if (mapped != LIBCELL_FINE)
			age = mapped;
	}
	free(line);
	(void)fclose(maps);
	return age;
}

static int is_old_library(void *, const char *path, const struct stat *)
{
	return is_library(path) && libcell_age_of_file(path) == LIBCELL_OLD;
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
	if (path_walk(command_text(command, "%.*s", (int)(base_name(path) - path), path),
		      is_old_library, NULL) > 0)
		return LIBCELL_OLD;
	if (cell_manifest_is_hosted(manifest))
		return LIBCELL_FINE;
	return libcell_age_of_file(manifest->program);
}
