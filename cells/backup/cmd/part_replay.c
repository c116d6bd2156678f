/* The main part of a restore adds the rounds of a continuous backup to its stage. */
#include "replay.h"
#include "signers.h"
#include "schedules.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <fcntl.h>

/* After the member of a cell with `restore_verb`: the file that collects its rounds. */
#define COLLECTED_END ".rounds"

static bool is_any(void *, const char *)
{
	return true;
}

/* Returns 0 or -errno. */
static int bytes_copy(int from, int to)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	ssize_t n = 0;
	int r = 0;

	while (r == 0 && (n = fd_read_all(from, chunk, sizeof chunk)) > 0)
		r = fd_write_all(to, chunk, (size_t)n);
	return r < 0 ? r : (int)n;
}

static int head_write(int fd, size_t round_bytes)
{
	uint8_t head[8];
	int r = 0;

	if (lseek(fd, 0, SEEK_END) == 0)
		r = fd_write_all(fd, BACKUP_CHANGES_MAGIC, strlen(BACKUP_CHANGES_MAGIC));
	cell_store_u64(head, round_bytes);
	return r ?: fd_write_all(fd, head, sizeof head);
}

static int changes_collect(struct command *command, const struct backup_hooks *hooks,
			   const char *path, bool is_anew)
{
	const char *to = hooks->load
				 ? hooks->member
				 : command_text(command, "%s" COLLECTED_END, hooks->member);
	const int flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (is_anew ? O_TRUNC : 0);
	size_t bytes;
	cell_cleanup(fd_close) int from = path_open(path, SIZE_MAX, &bytes, &command->error);
	cell_cleanup(fd_close) int fd = open(to, flags, 0600);
	int r = fd < 0 ? -errno : 0;

	if (from < 0)
		return from;
	if (r == 0 && !hooks->load)
		r = head_write(fd, bytes);
	if (r == 0)
		r = bytes_copy(from, fd);
	if (r < 0)
		return path_fail(&command->error, r, "write", to);
	return path_remove(path, &command->error);
}

int part_replay_take(struct part *part)
{
	struct command *command = part->command;
	json_auto_t *contents = NULL;
	int r = tar_read(part->file, is_any, NULL, NULL, &contents, &command->error);
	const json_t *anew = json_object_get(json_object_get(contents, "cursor"), "anew");

	hooks_each(hooks) {
		const char *path =
			command_text(command, "%s" CHANGES_MEMBER_END, hooks->member);

		if (r == 0 && path_exists(path))
			r = changes_collect(command, hooks, path,
					    json_flag(anew, hooks->cell));
	}
	if (r == 0 && path_exists(SCHEDULES_MEMBER))
		r = path_rename(SCHEDULES_MEMBER, SCHEDULES_NEWEST, &command->error);
	if (r < 0)
		return r;
	return signers_restore(command, json_object_get(contents, "cursor"));
}

static int collected_apply(struct command *command, const struct backup_hooks *hooks,
			   const char *path)
{
	const char *keys = hooks->keys_member;
	const char *const argv[] = { "cell",    hooks->restore_verb,
				     "restore", "-q",
				     "--into",  hooks_folder(hooks, command, "state"),
				     path,      keys ? "--keys" : NULL,
				     keys,      NULL };

	return backup_run(command, argv, -1);
}

int part_replay_apply(struct part *part)
{
	hooks_each(hooks) {
		const char *path =
			command_text(part->command, "%s" COLLECTED_END, hooks->member);
		const int r =
			path_exists(path) ? collected_apply(part->command, hooks, path) : 0;

		if (r < 0)
			return r;
	}
	return 0;
}
