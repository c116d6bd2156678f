#include "uses.h"

#include "../base/disk.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/program.h>

struct strings uses_foreign(const char *path)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct strings names = { 0 };

	if (!path || cell_manifest_read(&manifest, path, &(struct cell_error){ 0 }) < 0)
		return names;
	for (size_t i = 0; i < manifest->n_uses; i++) {
		const char *cell = manifest->uses[i].cell;

		if (!path_exists(string_format("%s/%s/%s.cell", program_cells(), cell, cell)))
			strings_add(&names, string_copy(cell));
	}
	return names;
}
