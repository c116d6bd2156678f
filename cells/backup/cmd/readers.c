#include "readers.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>

static int topic_find(struct command *command, const char *statedir, const char *topic)
{
	hooks_each(hooks)
		if (hooks->topic_find)
			return hooks->topic_find(command,
						 hooks_folder(hooks, command, statedir),
						 topic);
	return CELL_NOT_FOUND;
}

static int reader_resume(struct command *command, const char *cell)
{
	const char *const argv[] = { "cell", cell, "list", "-q", NULL };
	cell_cleanup(fd_close) int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);

	return backup_run(command, argv, nowhere);
}

void readers_resume(struct command *command, const char *statedir)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		const char *topic = facts_get(it, "backup", "topic");
		const int r = topic ? topic_find(command, statedir, topic) : CELL_NOT_FOUND;

		if (r == CELL_NOT_FOUND || (r == 0 && reader_resume(command, it->name) == 0))
			continue;
		backup_warn(command, "messages may wait in %s; run: cell %s flush", topic,
			    it->name);
		command->error.code = 0;
		command->exit_on_error = 0;
	}
}
