/* Any cell.package is refused with a position, or parses and can be edited. */
#include "registry/package/edit.h"
#include "registry/package/version.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void edit(struct package package)
{
	struct dependency first = package.dependencies[0];
	size_t n = package.n_dependencies;

	cell_assert(version_is_valid(first.version) &&
		    version_compare(first.version, first.version) == 0);
	first.version = "1.0.0";
	if (package_set_dependency(&package, &first, NULL) == 0)
		cell_assert(strcmp(package.dependencies[0].version, "1.0.0") == 0);
	if (package_remove_dependency(&package, &first, NULL) == 0)
		cell_assert(package.n_dependencies == n - 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_error err = { 0 };
	struct package package;
	int r = package_parse((const char *)data, size, "p", &package, &err);

	if (r < 0)
		cell_assert(r == CELL_INVALID_ARGUMENT && strncmp(err.text, "p:", 2) == 0);
	else if (package.n_dependencies)
		edit(package);
	memory_release();
	return 0;
}
