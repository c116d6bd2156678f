#include "rundir.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * Whether a node is there that we would look for: ours, or root's. Anybody can put another
 * into /tmp, above whatever we do there, and be told all that is meant for ours.
 */
static bool has_node(const char *dir)
{
	char path[RUNDIR_MAX + 16];
	struct stat st;

	(void)snprintf(path, sizeof path, "%s/core.sock", dir);
	return stat(dir, &st) == 0 && (st.st_uid == geteuid() || st.st_uid == 0) &&
	       access(path, F_OK) == 0;
}

/* BASE/rundir or BASE/rundir/node1, whichever has a node. */
static bool in_folder(const char *base, char *out, size_t size)
{
	static const char *const names[] = { "rundir", "rundir/node1" };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		int n = snprintf(out, size, "%s/%s", strcmp(base, "/") == 0 ? "" : base,
				 names[i]);

		if (n > 0 && (size_t)n < size && has_node(out))
			return true;
	}
	return false;
}

static bool above(char *out, size_t size)
{
	char folder[RUNDIR_MAX];

	if (!getcwd(folder, sizeof folder))
		return false;
	for (;;) {
		char *slash;

		if (in_folder(folder, out, size))
			return true;
		slash = strrchr(folder, '/');
		if (!slash || folder[1] == '\0')
			return false;
		slash[slash == folder] = '\0';
	}
}

bool cell_rundir_standard(unsigned i, char *out, size_t size)
{
	const char *runtime = getenv("XDG_RUNTIME_DIR");
	unsigned uid = (unsigned)getuid();
	int n = 0;

	if (uid == 0)
		return i == 0 && snprintf(out, size, "/run/cell") > 0;
	if (runtime && *runtime && i-- == 0)
		n = snprintf(out, size, "%s/cell", runtime);
	else if (i == 0)
		n = snprintf(out, size, "/tmp/cell-%u", uid);
	else if (i == 1)
		n = snprintf(out, size, "/run/user/%u/cell", uid);
	if (n > 0 && (size_t)n >= size)
		out[0] = '\0';
	return n > 0;
}

int cell_rundir_find(char *out, size_t size)
{
	const char *given = getenv("CELL_RUNDIR");

	if (given && *given) {
		int n = snprintf(out, size, "%s", given);

		return n < 0 || (size_t)n >= size ? -ENAMETOOLONG : 0;
	}
	if (above(out, size))
		return 0;
	/* Started in a session, asked for by cron, or the other way round. */
	for (unsigned i = 0; cell_rundir_standard(i, out, size); i++)
		if (*out && has_node(out))
			return 0;
	(void)cell_rundir_standard(0, out, size);
	return *out ? -ENOENT : -ENAMETOOLONG;
}

int cell_rundir_denied(const char *rundir, struct cell_error *err)
{
	struct stat st;

	if (stat(rundir, &st) == 0 && st.st_uid != geteuid())
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"the node at %s belongs to user %u: only that user and root may use it",
			rundir, (unsigned)st.st_uid);
	return cell_fail(err, CELL_PERMISSION_DENIED, "the node at %s: permission denied",
			 rundir);
}
