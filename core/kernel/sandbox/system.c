#include "system.h"

#include <cell/internal/array.h>
#include <cell/internal/manifest.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A build finds it before the distribution's. It may be a link, or a script. */
#define LOCAL_GCC "/usr/local/bin/gcc"

static bool holds(const char *folder, const char *variable)
{
	const char *path = getenv(variable);
	char resolved[PATH_MAX];

	return path && cell_path_is_below(realpath(path, resolved) ?: path, folder);
}

static int folder_add(struct sandbox_plan *plan, const char *folder, struct cell_arena *arena)
{
	char resolved[PATH_MAX];

	/* Each sandbox has /usr, /lib, /lib32 and /lib64. */
	if (folder[0] != '/' || cell_path_is_below(folder, "/usr") ||
	    strncmp(folder, "/lib", strlen("/lib")) == 0 || !realpath(folder, resolved) ||
	    !resolved[1] || holds(resolved, "CELL_RUNDIR") ||
	    holds(resolved, "CELL_STATEDIR"))
		return 0;
	folder = cell_arena_strdup(arena, folder);
	if (!folder || !array_push(arena, plan->system, plan->n_system))
		return -ENOMEM;
	plan->system[plan->n_system - 1] = folder;
	return 0;
}

static int loader_file_read(struct sandbox_plan *plan, const char *path,
			    struct cell_arena *arena)
{
	FILE *file = fopen(path, "re");
	char line[PATH_MAX];
	int r = 0;

	if (!file)
		return 0;
	while (r == 0 && fgets(line, sizeof line, file)) {
		line[strcspn(line, "# \t\n")] = '\0';
		r = folder_add(plan, line, arena);
	}
	(void)fclose(file);
	return r;
}

/* Its libgcc.a is in PREFIX/lib/gcc. */
static int compiler_add(struct sandbox_plan *plan, struct cell_arena *arena)
{
	char line[PATH_MAX] = "", resolved[PATH_MAX], *end;
	FILE *answer;

	if (access(LOCAL_GCC, X_OK) < 0)
		return 0;
	/* NOLINTNEXTLINE(cert-env33-c): the command is constant */
	answer = popen("cd / && exec /usr/bin/env -i " LOCAL_GCC " -print-libgcc-file-name",
		       "re");
	if (!answer)
		return 0;
	if (fgets(line, sizeof line, answer))
		line[strcspn(line, "\n")] = '\0';
	(void)pclose(answer);
	if (!realpath(line, resolved) || !(end = strstr(resolved, "/lib/gcc/")))
		return 0;
	*end = '\0';
	return folder_add(plan, resolved, arena);
}

int system_folders_find(struct sandbox_plan *plan, struct cell_arena *arena,
			struct cell_error *err)
{
	glob_t files = { 0 };
	int r = loader_file_read(plan, "/etc/ld.so.conf", arena);

	(void)glob("/etc/ld.so.conf.d/*.conf", 0, NULL, &files);
	for (size_t i = 0; r == 0 && i < files.gl_pathc; i++)
		r = loader_file_read(plan, files.gl_pathv[i], arena);
	globfree(&files);
	if (r == 0 && plan->is_build)
		r = compiler_add(plan, arena);
	return r < 0 ? cell_fail(err, r, "out of memory for the system's folders") : 0;
}
