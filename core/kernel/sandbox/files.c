#include "files.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/pause.h>
#include <cell/internal/program.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../runtime/machine/etc_files.h"
#include "user.h"

/*
 * A folder that every Linux has, and that neither bwrap nor a cell needs from here: cgroups
 * are joined before, and the sandbox has no /sys.
 */
#define STAGE         "/sys"
#define STAGE_PROGRAM STAGE "/program"
#define STAGE_STATE   STAGE "/state"
#define STAGE_ETC     STAGE "/etc"

static int program_open(struct files *files, const char *program, struct cell_error *err)
{
	struct stat st;

	files->program = program;
	files->program_fd = open(program, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (files->program_fd < 0 || fstat(files->program_fd, &st) < 0)
		return cell_fail(err, -errno, "program '%s': %s", program, strerror(errno));
	if (!S_ISREG(st.st_mode) || !(st.st_mode & 0111))
		return cell_fail(err, -EACCES, "program '%s' is not an executable file",
				 program);
	return 0;
}

/* Wait while a backup copies the folder STATE. */
static int pause_wait(const char *state, struct cell_error *err)
{
	cell_cleanup(fd_close) int fd = -1;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s" PAUSE_SUFFIX, state);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0 && TEMP_FAILURE_RETRY(flock(fd, LOCK_SH)) < 0)
		return cell_fail(err, -errno, "waiting for '%s': %s", path, strerror(errno));
	return 0;
}

static int state_open(struct files *files, const char *state, struct cell_arena *arena,
		      struct cell_error *err)
{
	char resolved[PATH_MAX];

	if (!state)
		return 0;
	if (mkdir(state, 0700) < 0 && errno != EEXIST)
		return cell_fail(err, -errno, "making state directory '%s': %s", state,
				 strerror(errno));
	files->state = state;
	files->state_fd = open(state, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (files->state_fd < 0)
		return cell_fail(err, -errno, "state directory '%s': %s", state,
				 strerror(errno));
	if (realpath(state, resolved))
		files->state_path = cell_arena_strdup(arena, resolved);
	return pause_wait(state, err);
}

static int host_open(struct files *files, struct cell_arena *arena, struct cell_error *err)
{
	const char *host = cell_arena_printf(arena, "%s/cell-host", program_folder());

	return host ? program_open(files, host, err)
		    : cell_fail(err, -ENOMEM, "looking for cell-host");
}

static int links_find(struct files *files, struct cell_arena *arena, struct cell_error *err)
{
	static const char *const paths[] = { "/bin",   "/sbin",  "/lib",
					     "/lib32", "/lib64", "/libx32" };
	size_t n = sizeof paths / sizeof paths[0];

	files->links = cell_arena_calloc(arena, n, sizeof *files->links);
	if (!files->links)
		return cell_fail(err, -ENOMEM, "looking for /lib");
	for (size_t i = 0; i < n; i++) {
		struct sandbox_link *link = &files->links[files->n_links];
		char target[256];
		ssize_t len = readlink(paths[i], target, sizeof target - 1);
		struct stat st;

		if (len < 0 && (stat(paths[i], &st) < 0 || !S_ISDIR(st.st_mode)))
			continue;
		link->path = paths[i];
		if (len >= 0 &&
		    !(link->target = cell_arena_strndup(arena, target, (size_t)len)))
			return cell_fail(err, -ENOMEM, "looking for /lib");
		files->n_links++;
	}
	return 0;
}

int files_open(struct files *files, const struct cell_manifest *manifest, const char *program,
	       const char *state, struct cell_arena *arena, struct cell_error *err)
{
	const char *etc = getenv(ETC_COPIES_VARIABLE);
	int r;

	*files = (struct files){ .program_fd = -1, .state_fd = -1, .libraries_fd = -1 };
	if (etc && *etc && manifest->network == CELL_NETWORK_HOST)
		files->etc = etc;
	if (!program && cell_manifest_is_hosted(manifest))
		r = host_open(files, arena, err);
	else
		r = program_open(files, program ? program : manifest->program, err);
	if (r == 0)
		r = state_open(files, state, arena, err);
	if (r == 0)
		r = mounts_find(&files->mounts, manifest, arena, err);
	if (program)
		files->mounts.command = NULL;
	if (r == 0)
		r = libraries_find(&files->libraries, arena, err);
	if (r == 0)
		r = links_find(files, arena, err);
	return r;
}

static bool make_absolute(const char **path, struct cell_arena *arena)
{
	char resolved[PATH_MAX];

	if (!*path || **path == '/')
		return true;
	return realpath(*path, resolved) && (*path = cell_arena_strdup(arena, resolved));
}

/* Libraries such as SQLite resolve each path, so a descriptor cannot stand in for it. */
static void node_state_open_up(const struct user *user)
{
	const char *folder = getenv("CELL_STATEDIR");
	struct stat st;

	if (user->is_change && folder && stat(folder, &st) == 0 && st.st_uid == 0 &&
	    !(st.st_mode & S_IXOTH))
		(void)chmod(folder, (st.st_mode & ALLPERMS) | S_IXOTH);
}

int files_enter(struct files *files, const struct user *user, struct cell_arena *arena,
		struct cell_error *err)
{
	const char *folder = files->mounts.folder, *libraries = files->libraries.folder;

	node_state_open_up(user);
	if (libraries) {
		files->libraries_fd = open(libraries, O_PATH | O_DIRECTORY | O_CLOEXEC);
		if (files->libraries_fd < 0)
			return cell_fail(err, -errno, "'%s': %s", libraries, strerror(errno));
	}
	if (!folder)
		folder = files->state;
	if (folder && (!make_absolute(&files->program, arena) ||
		       !make_absolute(&files->state, arena) || chdir(folder) < 0))
		return cell_fail(err, -errno, "entering '%s': %s", folder, strerror(errno));
	return 0;
}

void files_close(struct files *files)
{
	if (files->program_fd >= 0)
		(void)close(files->program_fd);
	if (files->state_fd >= 0)
		(void)close(files->state_fd);
	files->program_fd = files->state_fd = -1;
	fd_close(&files->libraries_fd);
	for (size_t i = 0; i < files->libraries.n; i++)
		fd_close(&files->libraries.at[i].fd);
}

/* ---- staging ---- */

/*
 * Mount what is open as FD at PATH. A descriptor from before unshare() belongs to the old
 * namespace and cannot be mounted, so SOURCE is opened again, and must be the same file.
 */
static int stage_bind(int fd, const char *source, const char *path)
{
	struct stat was, is;
	char again[40];
	int r = 0, now = open(source, O_PATH | O_CLOEXEC);

	if (now < 0)
		return -errno;
	(void)snprintf(again, sizeof again, "/proc/self/fd/%d", now);
	if (fstat(fd, &was) < 0 || fstat(now, &is) < 0)
		r = -errno;
	else if (was.st_dev != is.st_dev || was.st_ino != is.st_ino)
		r = -ESTALE;
	else if (mount(again, path, NULL, MS_BIND, NULL) < 0)
		r = -errno;
	(void)close(now);
	return r;
}

/* The same, at a new file or folder PATH. */
static int stage(int fd, const char *source, const char *path)
{
	struct stat st;

	if (fstat(fd, &st) < 0 ||
	    (S_ISDIR(st.st_mode) ? mkdir(path, 0755) : mknod(path, S_IFREG | 0644, 0)) < 0)
		return -errno;
	return stage_bind(fd, source, path);
}

/*
 * Slave, not private: what the machine unmounts later must go here too, or a cell would
 * keep a disk busy for as long as it lives.
 */
static int stage_open(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
	    mount("cell", STAGE, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0755,size=64k") < 0)
		return -errno;
	return 0;
}

static bool needs_stage(const struct files *files, size_t i, const struct user *user)
{
	const struct sandbox_mount *mount = &files->mounts.at[i];

	return files->mounts.folder &&
	       cell_path_is_below(mount->source, files->mounts.folder) &&
	       !user_reaches(user, mount->source, R_OK);
}

/* OPENED is the result of stage_open(). The mode of each file itself still counts. */
static int stage_own(struct files *files, int opened, const struct user *user,
		     struct cell_arena *arena, struct cell_error *err)
{
	for (size_t i = 0; i < files->mounts.n; i++) {
		const char *source = files->mounts.at[i].source, *path;
		int fd, r = opened;

		if (!needs_stage(files, i, user))
			continue;
		path = cell_arena_printf(arena, STAGE "/%zu", i);
		fd = open(source, O_PATH | O_CLOEXEC);
		if (r == 0)
			r = !path ? -ENOMEM : fd < 0 ? -errno : stage(fd, source, path);
		fd_close(&fd);
		if (r == 0 && !user_reaches(user, path, R_OK))
			r = -EACCES;
		if (r < 0)
			return cell_fail(err, CELL_PERMISSION_DENIED,
					 "user '%s' cannot read '%s': %s", user->name, source,
					 strerror(-r));
		files->mounts.at[i].source = path;
	}
	return 0;
}

/* OPENED is the result of stage_open(). */
static int stage_library(struct sandbox_library *library, int opened, const struct user *user,
			 struct cell_arena *arena, struct cell_error *err)
{
	const char *source = library->source, *path;

	if (user_reaches(user, source, R_OK))
		return 0;
	library->fd = open(source, O_RDONLY | O_CLOEXEC);
	if (library->fd < 0)
		return cell_fail(err, -errno, "library '%s': %s", source, strerror(errno));
	path = cell_arena_printf(arena, STAGE "/%s", library->name);
	library->source = NULL;
	if (opened == 0 && path && stage(library->fd, source, path) == 0 &&
	    user_reaches(user, path, R_OK))
		library->source = path;
	return 0;
}

/* OPENED is the result of stage_open(). */
static void stage_etc(struct files *files, int opened)
{
	cell_cleanup(fd_close) int fd = open(files->etc, O_PATH | O_CLOEXEC);
	const int r = opened ?: stage(fd, files->etc, STAGE_ETC);

	if (r < 0)
		cell_log(CELL_LOG_WARN, "sandbox", "etc_not_followed",
			 "reason=\"%s\" advice=\"restart the cell after /etc/resolv.conf or "
			 "/etc/hosts is replaced\"",
			 strerror(-r));
	files->etc = r < 0 ? NULL : STAGE_ETC;
}

int files_stage(struct files *files, const struct user *user, struct cell_arena *arena,
		struct cell_error *err)
{
	bool has_program, has_state, has_etc, has_own = true, has_libraries = true;
	struct stat st;
	int r;

	if (!user->is_change)
		return 0;
	has_program = user_reaches(user, files->program, R_OK | X_OK);
	has_state = !files->state || user_reaches(user, files->state, W_OK | X_OK);
	has_etc = !files->etc || user_reaches(user, files->etc, X_OK);
	for (size_t i = 0; i < files->mounts.n; i++)
		has_own &= !needs_stage(files, i, user);
	for (size_t i = 0; i < files->libraries.n; i++)
		has_libraries &= user_reaches(user, files->libraries.at[i].source, R_OK);
	if (has_program && has_state && has_etc && has_own && has_libraries)
		return 0;
	r = stage_open();
	if (!has_etc)
		stage_etc(files, r);
	for (size_t i = 0; i < files->libraries.n; i++) {
		int staged = stage_library(&files->libraries.at[i], r, user, arena, err);

		if (staged < 0)
			return staged;
	}
	if (!has_program) {
		const char *source = files->program;

		/* The folders are no hindrance any more, but the file's own mode still is. */
		files->program = NULL;
		if (r == 0 && fstat(files->program_fd, &st) == 0 &&
		    (st.st_mode & 0005) == 0005 &&
		    stage(files->program_fd, source, STAGE_PROGRAM) == 0)
			files->program = STAGE_PROGRAM;
	}
	if (!has_state) {
		if (r == 0)
			r = stage(files->state_fd, files->state, STAGE_STATE);
		if (r < 0)
			return cell_fail(err, CELL_PERMISSION_DENIED,
					 "user '%s' cannot reach state directory '%s': %s",
					 user->name, files->state, strerror(-r));
		files->state = STAGE_STATE;
	}
	return stage_own(files, r, user, arena, err);
}

int files_memfd(const char *name, const char *text)
{
	int fd = memfd_create(name, 0);
	int r = fd < 0 ? -errno : fd_write_all_at(fd, text, strlen(text), 0);

	if (r == 0)
		return fd;
	fd_close(&fd);
	return r;
}
