/* A node's backup is a file that somebody brings. */
#include "backup/tar.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <string.h>
#include <sys/mman.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool wants_none(void *, const char *name)
{
	cell_assert(name[0] != '/' && !strstr(name, "/../"));
	return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(fd_close) int fd = memfd_create("backup", MFD_CLOEXEC);
	json_t *contents = NULL;
	struct cell_error err;

	cell_assert(fd_write_all(fd, data, size) == 0);
	(void)tar_read(fd, wants_none, NULL, NULL, &contents, &err);
	json_decref(contents);
	return 0;
}
