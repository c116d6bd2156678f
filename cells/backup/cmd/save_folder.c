/*
 * A state folder is walked three times: to measure it, to copy it, and to see that nothing
 * changed during the copy. The cell may have made any link in it, so none is followed.
 */
#include "backup.h"
#include "../treatment.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>

#define PREFIX "state/"
/* It is there while the master key is replaced. */
#define NEXT_MASTER_KEY PREFIX "secret/master.key.next"
/* Copies of a folder that keeps changing. */
#define TRIES 10

struct walk {
	crypto_generichash_state stamp; /* of all that would show a change */
	struct saving *saving;
	const struct state_folder *folder;
	bool copies;
	uint64_t n_files, bytes;
	char name[PATH_MAX]; /* of the member */
};

static int walk_fail(struct walk *walk)
{
	int code = -errno;

	/* It was removed or replaced just now. */
	if (code == -ENOENT || code == -ELOOP || code == -ENOTDIR)
		return command_fail(walk->saving->command, -EAGAIN,
				    "'%s' changed while it was copied", walk->name);
	return command_fail(walk->saving->command, code, "cannot read '%s/%s': %s",
			    walk->saving->node.statedir, walk->name + strlen(PREFIX),
			    strerror(-code));
}

/* Only the rules for keys count where the folder may also be a user's. */
static struct treatment treatment_of(const struct walk *walk)
{
	const char *path = walk->name + strlen(PREFIX);
	const struct treatment former = treatment_of_file(walk->folder->former_facts, path);

	if (former.flags & TREAT_KEY)
		return former;
	return treatment_of_file(walk->folder->facts, path);
}

static bool is_left_out(struct walk *walk, const struct stat *status)
{
	const struct treatment file = treatment_of(walk);
	bool is_special = !S_ISREG(status->st_mode) && !S_ISDIR(status->st_mode) &&
			  !S_ISLNK(status->st_mode);

	if (file.flags & TREAT_REPLICATED && walk->saving->part)
		return true;
	if (file.flags & TREAT_IMMUTABLE || stores_have(walk->folder->online, walk->name))
		return true;
	if (file.flags & TREAT_OUTSIDE && file.what && walk->copies)
		save_leave_out(walk->saving, walk->name, file.what);
	if (!is_special && !(file.flags & TREAT_NEVER) &&
	    !(file.flags & TREAT_KEY && walk->saving->options->no_keys))
		return false;
	if (walk->copies && (is_special || file.what))
		save_leave_out(walk->saving, walk->name,
			       is_special ? "a socket, pipe or device" : file.what);
	return true;
}

/* A folder's own times also change with files that are left out. */
static void stamp_add(struct walk *walk, const struct stat *status)
{
	const int64_t numbers[] = { (int64_t)status->st_ino, status->st_size,
				    status->st_ctim.tv_sec, status->st_ctim.tv_nsec };

	(void)crypto_generichash_update(&walk->stamp, (const uint8_t *)walk->name,
					strlen(walk->name) + 1);
	if (S_ISDIR(status->st_mode))
		return;
	(void)crypto_generichash_update(&walk->stamp, (const uint8_t *)numbers,
					sizeof numbers);
	walk->n_files++;
	walk->bytes += (uint64_t)status->st_size;
}

/* The saved files must fit one key, also if the backup leaves that out. */
static int key_note(struct walk *walk, const struct stat *status)
{
	if (!(treatment_of(walk).flags & TREAT_KEY))
		return 0;
	if (walk->copies && strcmp(walk->name, NEXT_MASTER_KEY) == 0)
		return command_fail(
			walk->saving->command, CELL_ABORTED,
			"its files have two master keys; run `cell secret rotate-key`, and back up again");
	(void)crypto_generichash_update(&walk->stamp, (const uint8_t *)&status->st_ino,
					sizeof status->st_ino);
	return 0;
}

static int entry_walk(struct walk *walk, int parent, const char *name, bool follows);

static int names_compare(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int folder_walk(struct walk *walk, int fd)
{
	size_t len = strlen(walk->name), room = sizeof walk->name - len;
	struct dirent **entries = NULL;
	int n = scandirat(fd, ".", &entries, NULL, names_compare),
	    r = n < 0 ? walk_fail(walk) : 0;

	for (int i = 0; i < n; i++) {
		const char *name = entries[i]->d_name;

		if (r == 0 && (size_t)snprintf(walk->name + len, room, "/%s", name) >= room)
			r = command_fail(walk->saving->command, -ENAMETOOLONG,
					 "a path in '%.80s' is too long", walk->name);
		if (r == 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
			r = entry_walk(walk, fd, name, false);
		free(entries[i]);
	}
	free(entries);
	return r;
}

/* Whether the absolute TARGET is outside the state. A sandbox has its folder at /state. */
static bool target_is_outside(const struct walk *walk, const char *target)
{
	return strstr(target, "/..") ||
	       (!cell_path_is_below(target, "/state") &&
		!cell_path_is_below(target, walk->saving->node.statedir));
}

static int link_copy(struct walk *walk, int parent, const char *name,
		     const struct stat *status)
{
	char target[PATH_MAX] = "";

	if (readlinkat(parent, name, target, sizeof target - 1) < 0)
		return walk_fail(walk);
	if (target[0] == '/' && target_is_outside(walk, target))
		save_leave_out(walk->saving, target,
			       command_text(walk->saving->command,
					    "the target of the link %s", walk->name));
	return tar_add(&walk->saving->tar, walk->name, status, -1, target,
		       &walk->saving->command->error);
}

static int entry_walk(struct walk *walk, int parent, const char *name, bool follows)
{
	cell_cleanup(fd_close) int fd = -1;
	struct stat status;
	int r = 0;

	if (fstatat(parent, name, &status, follows ? 0 : AT_SYMLINK_NOFOLLOW) < 0)
		return walk_fail(walk);
	if (is_left_out(walk, &status))
		return key_note(walk, &status);
	stamp_add(walk, &status);
	if (!walk->copies && !S_ISDIR(status.st_mode))
		return 0;
	if (S_ISLNK(status.st_mode))
		return link_copy(walk, parent, name, &status);
	fd = openat(parent, name,
		    O_RDONLY | O_NONBLOCK | O_CLOEXEC | (follows ? 0 : O_NOFOLLOW));
	if (fd < 0)
		return walk_fail(walk);
	if (walk->copies)
		r = tar_add(&walk->saving->tar, walk->name, &status, fd, NULL,
			    &walk->saving->command->error);
	return r == 0 && S_ISDIR(status.st_mode) ? folder_walk(walk, fd) : r;
}

struct survey {
	uint8_t stamp[TAR_SUM_BYTES];
	uint64_t n_files, bytes;
};

static const char *path_of(struct saving *saving, const struct state_folder *folder)
{
	return command_text(saving->command, "%s/%s", saving->node.statedir, folder->name);
}

/* FOLDER itself may be a link: only the node's owner can make that one. */
static int walk_run(struct saving *saving, const struct state_folder *folder, bool copies,
		    struct survey *ret)
{
	struct walk walk = { .saving = saving, .folder = folder, .copies = copies };
	int r;

	(void)snprintf(walk.name, sizeof walk.name, PREFIX "%s", folder->name);
	(void)crypto_generichash_init(&walk.stamp, NULL, 0, sizeof ret->stamp);
	r = entry_walk(&walk, AT_FDCWD, path_of(saving, folder), true);
	*ret = (struct survey){ .n_files = walk.n_files, .bytes = walk.bytes };
	(void)crypto_generichash_final(&walk.stamp, ret->stamp, sizeof ret->stamp);
	return r;
}

static int folder_copy(struct saving *saving, const struct state_folder *folder,
		       struct survey *survey)
{
	const size_t n_left_out = json_array_size(saving->left_out);
	const struct tar_writer mark = saving->tar;
	struct survey after;

	for (int i = 0; i < TRIES; i++) {
		int r;

		bar_step(&saving->bar, "saving", folder->name, survey->bytes);
		r = walk_run(saving, folder, true, survey)
			    ?: walk_run(saving, folder, false, &after);
		if (r != -EAGAIN &&
		    (r < 0 || memcmp(survey->stamp, after.stamp, sizeof after.stamp) == 0))
			return r;
		saving->command->error.code = 0;
		while (json_array_remove(saving->left_out, n_left_out) == 0)
			continue;
		r = tar_rewind(&saving->tar, &mark, &saving->command->error);
		if (r < 0)
			return r;
	}
	return command_fail(saving->command, CELL_ABORTED,
			    "'%s' keeps changing while it is copied",
			    path_of(saving, folder));
}

int save_folder(struct saving *saving, const struct state_folder *folder, const char **how,
		uint64_t *bytes)
{
	const char *name = folder->owner.cell;
	const bool must_rest = treatment_drains(folder->facts) && !folder->online;
	struct survey survey;
	struct pause pause;
	int r = walk_run(saving, folder, false, &survey);
	/* Most programs have a folder, and never use it. */
	bool drains = (survey.n_files || r == -EAGAIN) && must_rest && !folder->is_unused;

	if (r < 0 && r != -EAGAIN)
		return r;
	saving->command->error = (struct cell_error){ 0 };
	if (drains)
		bar_step(&saving->bar, "draining", name, 0);
	r = drains ? pause_begin(&pause, saving->command, name, path_of(saving, folder)) : 0;
	r = r ?: folder_copy(saving, folder, &survey);
	out_progress_end(&saving->bar.line);
	if (drains)
		pause_end(&pause, saving->command);
	if (drains && pause.is_awaited)
		(void)json_array_append_new(saving->awaited, json_string(name));
	if (r < 0)
		return r;
	saving->command->error = (struct cell_error){ 0 };
	*bytes += survey.bytes;
	if (survey.n_files && !*how)
		*how = must_rest ? "drained" : "running";
	return 0;
}
