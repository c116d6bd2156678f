/* cell backup --part. Stdin carries steps and answers. Stdout is the session's file. */
#include "mesh.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/socket.h>

/* The part of a leader that was killed has ended by then. */
#define LOCK_MS 30000
#define LOOK_MS 50

const char *part_path(const struct part *part, const char *name)
{
	return command_text(part->command, "%s/%s", part->node.statedir, name);
}

static int step_read(struct part *part)
{
	char *line = NULL;
	size_t room = 0;
	const bool has_line = getline(&line, &room, part->steps) > 0;

	json_decref(part->step);
	part->step = has_line ? json_loads(line, 0, NULL) : NULL;
	free(line);
	if (!has_line)
		return command_fail(part->command, CELL_CANCELLED, "the leader has gone");
	if (!json_is_object(part->step))
		return command_fail(part->command, CELL_INVALID_ARGUMENT,
				    "a step is not an object of JSON");
	return 0;
}

int part_answer(struct part *part, json_t *answer)
{
	const int fd = fileno(part->steps);
	int r = answer ? json_dumpfd(answer, fd, JSON_COMPACT) : -1;

	json_decref(answer);
	if (r < 0 || fd_write_all(fd, "\n", 1) < 0)
		return command_fail(part->command, CELL_CANCELLED, "the leader has gone");
	return step_read(part);
}

/* The programs that we run must not get these two. */
static int files_take(struct part *part)
{
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	struct stat status;

	if (fstat(STDIN_FILENO, &status) < 0 || !S_ISSOCK(status.st_mode))
		return command_fail(
			part->command, CELL_INVALID_ARGUMENT,
			"--part is for the cell backup; to save a mesh, give --mesh");
	part->steps = fdopen(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3), "r");
	part->file = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	if (!part->steps || part->file < 0 || dup2(null, STDIN_FILENO) < 0 ||
	    dup2(null, STDOUT_FILENO) < 0)
		return command_fail(part->command, -errno, "taking stdin and stdout: %s",
				    strerror(errno));
	return 0;
}

/* Returns a locked file. Rounds of changes have their own: they go on during a backup. */
static int node_lock(struct part *part, bool is_round)
{
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + LOCK_MS;
	const char *own = command_text(part->command, "%s/changes.lock", part->folder);
	int fd = is_round ? open(own, O_RDONLY | O_CREAT | O_CLOEXEC, 0600)
			  : open(part->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return path_fail(&part->command->error, -errno, "lock", part->folder);
	while (flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
		if (clock_ms(CLOCK_MONOTONIC) >= end_ms) {
			(void)close(fd);
			return command_fail(part->command, CELL_RESOURCE_EXHAUSTED,
					    "another backup or restore of the mesh runs");
		}
		(void)poll(NULL, 0, LOOK_MS);
	}
	return fd;
}

static int part_run(struct part *part)
{
	cell_cleanup(fd_close) int lock = -1;
	int r = step_read(part) ?: core_status(command_call(part->command), &part->node);

	if (r < 0)
		return r;
	part->folder = part_path(part, "backup" SHIPPED_STATE_SUFFIX);
	part->is_round = strcmp(show_text(part->step, "step"), STEP_CHANGES) == 0;
	lock = node_lock(part, part->is_round);
	if (lock < 0)
		return lock;
	if (part->is_round || strcmp(show_text(part->step, "step"), "save") == 0)
		return part_save(part);
	return part_restore(part);
}

int backup_part(struct command *command)
{
	struct part part = { .command = command, .file = -1 };
	char text[CELL_ERROR_TEXT_MAX];
	int r = files_take(&part);

	if (r < 0)
		return r;
	r = part_run(&part);
	if (r < 0) {
		const char *why = out_plain(text, sizeof text, backup_error(command)->text);

		(void)part_answer(&part, json_pack("{s:i, s:s}", "code", r, "error", why));
	}
	json_decref(part.step);
	(void)fclose(part.steps);
	fd_close(&part.file);
	return 0;
}
