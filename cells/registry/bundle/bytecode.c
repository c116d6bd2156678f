#include "bytecode.h"

#include "../base/text.h"
#include "needs.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/subprocess.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXIT_CHANGED 3

/* compileall would write each such file again. PEP 552 describes the header. */
static const char script[] =
	"import importlib.util as util, os, py_compile, sys\n"
	"status = 0\n"
	"def read(path, size=-1):\n"
	"    with open(path, 'rb') as file:\n"
	"        return file.read(size)\n"
	"for name in map(os.fsdecode, sys.stdin.buffer.read().splitlines()):\n"
	"    cache = util.cache_from_source(name)\n"
	"    try:\n"
	"        header = util.MAGIC_NUMBER + b'\\3\\0\\0\\0' + util.source_hash(read(name))\n"
	"        if os.path.exists(cache) and read(cache, 16) == header:\n"
	"            continue\n"
	"        py_compile.compile(name, doraise=True,\n"
	"            invalidation_mode=py_compile.PycInvalidationMode.CHECKED_HASH)\n"
	"        status = 3\n"
	"    except (OSError, py_compile.PyCompileError):\n"
	"        pass\n"
	"sys.exit(status)\n";

bool bytecode_write(const char *folder, const struct registry_inventory *content)
{
	const char *python = needs_command_find(content->interpreter ?: "");
	/* With -I and -S, no code of the project runs. */
	const char *const argv[] = { python, "-I", "-S", "-Wignore", "-c", script, NULL };
	struct subprocess child = SUBPROCESS(python, argv);
	cell_cleanup(fd_close) int list = -1;
	int status;

	if (!python || !text_after(basename(python), "python3"))
		return false;
	list = memfd_create("modules", MFD_CLOEXEC);
	if (list < 0)
		return false;
	/* No path of a bundle has a line break. */
	for (size_t i = 0; i < content->n_entries; i++)
		if (S_ISREG(content->entries[i].mode) &&
		    fnmatch("*.py", content->entries[i].path, 0) == 0)
			(void)dprintf(list, "%s\n", content->entries[i].path);
	(void)lseek(list, 0, SEEK_SET);
	child.folder = folder;
	child.in = list;
	return subprocess_run(&child, &status) == 0 && WIFEXITED(status) &&
	       WEXITSTATUS(status) == EXIT_CHANGED;
}
