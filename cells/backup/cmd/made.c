#include "made.h"

#include "maker.h"
#include "record.h"

#include "../last.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <sys/file.h>
#include <time.h>

#define LINE_BYTES (sizeof "20261230-223500.123")
#define MAX_BYTES  (10000 * LINE_BYTES)

const char *made_read(const struct target *target)
{
	struct command *command = target->command;
	char *text;
	size_t len;

	if (path_read(command_text(command, "%s/" MADE_FILE, target->statedir), 2 * MAX_BYTES,
		      cell_arena(command_call(command)), &text, &len, NULL) < 0 ||
	    strlen(text) < LINE_BYTES)
		return NULL;
	return text;
}

const char *made_time(const struct target *target, const char *name)
{
	return command_text(target->command, "%.*s\n", (int)LINE_BYTES - 1,
			    name + strlen(target->stem) + 1);
}

bool made_has(const char *list, const char *time)
{
	return strncmp(time, list, LINE_BYTES) <= 0 || strstr(list, time);
}

/* Earlier releases have no list, but the records of their last backups. */
static const char *list_begin(const struct target *target)
{
	static const char *const names[] = { LAST_OF_NODE, LAST_OF_MESH, LAST_PARTIAL };
	struct command *command = target->command;
	char *line = command_alloc(command, LINE_BYTES + 1);
	struct last_backup last;
	time_t known = 0;
	struct tm utc;

	for (size_t i = 0; i < 3; i++)
		if (last_read(&last, record_folder(command, target->statedir), names[i],
			      NULL) == 0 &&
		    (time_t)last.made_s > known)
			known = (time_t)last.made_s;
	/* A restore brings no records. */
	if (!known && path_exists(command_text(command, "%s/" MAKER_FILE, target->statedir)))
		known = time(NULL);
	(void)strftime(line, LINE_BYTES + 1, "%Y%m%d-%H%M%S.999\n", gmtime_r(&known, &utc));
	return line;
}

/* A full disk must not fail the backup. The file's last block may still have room. */
void made_add(struct target *target)
{
	struct command *command = target->command;
	cell_cleanup(fd_close) int folder = record_folder_open(command, target->statedir);
	cell_cleanup(fd_close) int fd = -1;
	const char *line = made_time(target, target->remote ? target->remote->name
							    : base_name(target->path));
	const char *path = command_text(command, "/proc/self/fd/%d/made", folder), *list;

	command->error.code = 0;
	(void)flock(folder, LOCK_EX);
	list = made_read(target) ?: list_begin(target);
	target->made_before = list + strlen(list) - LINE_BYTES;
	if (strlen(list) > MAX_BYTES)
		list += LINE_BYTES;
	list = command_text(command, "%s%s", list, line);
	if (path_put(path, list, strlen(list), 0644,
		     PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE) == 0)
		return;
	fd = open(path, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	(void)fd_write_all(fd, line, LINE_BYTES);
}
