#include "readers.h"

#include "stream.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>

static int reader_resume(struct command *command, const char *cell, const char *topic)
{
	const char *const argv[] = { "cell", cell, "list", "-q", NULL };
	cell_cleanup(fd_close) int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
	struct stream_topic_list list;
	const int r = stream_topics(command_call(command),
				    &(struct stream_name){ .topic = topic }, &list);

	if (r == CELL_NOT_FOUND)
		return 0;
	return r ?: backup_run(command, argv, nowhere);
}

void readers_resume(struct command *command)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		const char *topic = facts_get(it, "backup", "topic");

		if (!topic || reader_resume(command, it->name, topic) == 0)
			continue;
		backup_warn(command, "messages may wait in %s; run: cell %s flush", topic,
			    it->name);
		command->error.code = 0;
		command->exit_on_error = 0;
	}
}
