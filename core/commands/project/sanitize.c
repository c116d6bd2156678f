#include "sanitize.h"

#include "../../runtime/libcell/base/rundir.h"
#include "../../runtime/machine/sanitize_lock.h"
#include "../../compiler/cellc/util/writer.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAKEFILE_MAX_BYTES ((size_t)1 << 20)

static bool flags_are_given(char *const *make_args, size_t n_args)
{
	const char *cflags = getenv("CFLAGS");

	for (size_t i = 0; i < n_args; i++)
		if (strstr(make_args[i], "-fsanitize="))
			return true;
	return cflags && strstr(cflags, "-fsanitize=");
}

/* A test that passes because nothing was checked would be worse than an error. */
static int makefile_check(const char *path, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char *text;
	size_t len;

	if (path_read(path, MAKEFILE_MAX_BYTES, &arena, &text, &len, NULL) < 0)
		return 0;
	if (strstr(text, "--makefile") || strstr(text, "cell.mk") ||
	    strstr(text, "-fsanitize="))
		return 0;
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"%s does not include Cell's, so it has no sanitizer; run `make clean`, and try "
		"again after `export CFLAGS='-g -fsanitize=address' "
		"LDFLAGS=-fsanitize=address`",
		path);
}

/* The project's own, or in an application's folder those of its projects. */
static int makefiles_check(struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **names;
	size_t n;
	int r;

	if (path_exists("Makefile"))
		return makefile_check("Makefile", err);
	r = folder_list(".", "[!.]*", &arena, &names, &n, err);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (path_exists(must_printf(&arena, "%s/.cell", names[i])))
			r = makefile_check(must_printf(&arena, "%s/Makefile", names[i]), err);
	return r;
}

int sanitize_options_add(const char *options, struct cell_error *err)
{
	const char *before = getenv("ASAN_OPTIONS");
	char *joined;

	/* The last one counts. With the user's own log_path, a report would be missed. */
	if (asprintf(&joined, "%s:%s", before ? before : "", options) < 0)
		return no_memory(err, "$ASAN_OPTIONS");
	(void)setenv("ASAN_OPTIONS", joined, 1);
	free(joined);
	return 0;
}

int sanitize_begin(char *const *make_args, size_t n_args, struct cell_error *err)
{
	char rundir[RUNDIR_MAX];
	int r;

	r = flags_are_given(make_args, n_args) ? 0 : makefiles_check(err);
	if (r < 0)
		return r;
	(void)cell_rundir_find(rundir, sizeof rundir);
	r = sanitize_lock_hold(rundir, err);
	if (r < 0)
		return r;
	(void)setenv("SAN", "address", 0);
	return sanitize_options_add(SANITIZE_OPTIONS, err);
}
