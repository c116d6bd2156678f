#include "conf_keep.h"

#include "../../runtime/machine/conf_copy.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/log.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATH_SIZE   (RUNDIR_PATH_MAX + 32)
#define ARENA_BYTES (16 * 1024 * 1024)

static char *state_path(const struct launch *launch, const char *name, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/%s", launch->rundir.state, name);
	return out;
}

static bool is_file(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static bool has_link_into_state(const struct launch *launch)
{
	char own[PATH_SIZE];

	return strcmp(launch->conf_target, state_path(launch, OWN_CONF, own)) == 0;
}

/* Give the file TO the content of FROM, unless it has that already. */
static int file_update(const char *from, const char *to, struct cell_arena *arena,
		       struct cell_error *err)
{
	char *text, *old, folder[PATH_MAX];
	size_t len, old_len;
	struct stat status;
	int r = path_read(from, CONF_COPY_FILE_MAX, arena, &text, &len, err);

	if (r < 0)
		return r;
	if (path_read(to, len, arena, &old, &old_len, NULL) == 0 && old_len == len &&
	    memcmp(old, text, len) == 0)
		return 0;
	if (stat(from, &status) < 0)
		return path_fail(err, -errno, "read", from);
	(void)snprintf(folder, sizeof folder, "%s", to);
	r = folder_create_above(folder, 0700);
	if (r == 0)
		r = path_put(to, text, len, status.st_mode & 0644, PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? path_fail(err, r, "write", to) : 0;
}

/* ---- the link ------------------------------------------------------------------------ */

void conf_keep_link(struct launch *launch)
{
	char usual[RUNDIR_PATH_MAX], real[PATH_MAX];
	const char *path = launch_conf_path(launch, usual);
	struct cell_error ignored;
	struct cell_arena arena;

	if (launch->conf_path)
		return;
	if (!is_file(path)) {
		if (realpath(path, real))
			memcpy(launch->conf_target, real, strlen(real) + 1);
		return;
	}
	/* We overwrite no file outside the state directory. */
	if (!has_link_into_state(launch))
		return;
	cell_arena_init(&arena, ARENA_BYTES);
	if (file_update(path, launch->conf_target, &arena, &ignored) == 0 &&
	    path_link(path, launch->conf_target, &ignored) == 0)
		cell_log(CELL_LOG_INFO, "daemon", "conf_moved", "to=\"%s\"",
			 QUOTED(launch->conf_target));
	cell_arena_deinit(&arena);
}

/* ---- the copy ------------------------------------------------------------------------ */

struct copy {
	char from[PATH_MAX], to[PATH_SIZE];
	struct cell_arena arena;
	struct cell_error *err;
};

/* Copy the files of the subfolder FOLDER that match PATTERN. */
static int files_copy(struct copy *copy, const char *folder, const char *pattern)
{
	char from[2 * PATH_MAX], to[2 * PATH_MAX];
	const char **names;
	size_t n = 0;
	int r;

	(void)snprintf(from, sizeof from, "%s/%s", copy->from, folder);
	r = folder_list(from, pattern, &copy->arena, &names, &n, copy->err);
	if (r == -ENOTDIR)
		return 0;
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct stat status;

		(void)snprintf(from, sizeof from, "%s/%s/%s", copy->from, folder, names[i]);
		(void)snprintf(to, sizeof to, "%s/%s/%s", copy->to, folder, names[i]);
		if (stat(from, &status) == 0 && S_ISREG(status.st_mode))
			r = file_update(from, to, &copy->arena, copy->err);
	}
	return r;
}

/* Remove a copy whose original is gone. */
static int on_copied(void *userdata, const char *path, const struct stat *status)
{
	const struct copy *copy = userdata;
	const char *name = path + strlen(copy->to);
	char from[2 * PATH_MAX];

	if (!status || !S_ISREG(status->st_mode) || strcmp(name, "/node.conf") == 0 ||
	    strcmp(name, "/" CONF_COPY_ORIGIN) == 0)
		return 0;
	(void)snprintf(from, sizeof from, "%s%s", copy->from, name);
	return path_exists(from) ? 0 : path_remove(path, copy->err);
}

static int origin_update(struct copy *copy)
{
	char path[2 * PATH_MAX], origin[CONF_COPY_ORIGIN_SIZE], *old;
	size_t len;

	(void)snprintf(path, sizeof path, "%s/" CONF_COPY_ORIGIN, copy->to);
	conf_copy_origin(copy->from, origin);
	if (path_read(path, sizeof origin, &copy->arena, &old, &len, NULL) == 0 &&
	    strcmp(old, origin) == 0)
		return 0;
	return path_write(path, origin, strlen(origin), copy->err);
}

static int copy_update(struct copy *copy, const char *conf)
{
	char to[2 * PATH_MAX];
	const char **names;
	size_t n = 0;
	int r;

	(void)snprintf(copy->from, sizeof copy->from, "%s", conf);
	*strrchr(copy->from, '/') = '\0';
	(void)snprintf(to, sizeof to, "%s/node.conf", copy->to);
	r = file_update(conf, to, &copy->arena, copy->err);
	if (r == 0)
		r = folder_list(copy->from, "*.cell.d", &copy->arena, &names, &n, copy->err);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = files_copy(copy, names[i], "*.conf");
	if (r == 0 && strcmp(copy->from, LAUNCH_SYSTEM_CELLS) == 0)
		r = files_copy(copy, ".", "*.cell");
	if (r == 0)
		r = path_walk(copy->to, on_copied, copy);
	return r < 0 ? r : origin_update(copy);
}

void conf_keep_copy(struct launch *launch)
{
	struct copy copy = { .err = &launch->conf_copy_failure };
	char usual[RUNDIR_PATH_MAX];
	int r;

	conf_keep_link(launch);
	if (launch->conf_path || access(launch_conf_path(launch, usual), F_OK) < 0)
		return;
	(void)state_path(launch, CONF_COPY_FOLDER, copy.to);
	cell_arena_init(&copy.arena, ARENA_BYTES);
	if (*launch->conf_target && !has_link_into_state(launch))
		r = copy_update(&copy, launch->conf_target);
	else
		r = path_remove(copy.to, copy.err);
	cell_arena_deinit(&copy.arena);
	if (r == 0)
		*copy.err = (struct cell_error){ 0 };
}

const char *conf_keep_fault(struct launch *launch)
{
	char usual[RUNDIR_PATH_MAX], own[PATH_SIZE];
	const char *path = launch_conf_path(launch, usual), *target = launch->conf_target;
	struct cell_arena *arena = &launch->daemon.arena;

	if (launch->conf_path)
		return NULL;
	conf_keep_copy(launch);
	if (access(path, F_OK) < 0 && path_exists(state_path(launch, CONF_COPY_FOLDER, own)))
		return cell_arena_printf(
			arena,
			"it is gone, but the state directory has a copy; run: "
			"cell init && kill -HUP %d",
			(int)getpid());
	if (!*target && path_exists(state_path(launch, OWN_CONF, own)))
		target = own;
	if (*target && is_file(path))
		return cell_arena_printf(
			arena,
			"a file has replaced the link, and will not last; run: "
			"cp '%s' '%s' && ln -sf '%s' '%s'",
			path, target, target, path);
	if (launch->conf_copy_failure.code < 0)
		return cell_arena_printf(arena,
					 "the state directory has no current copy of it: %s",
					 launch->conf_copy_failure.text);
	return NULL;
}
