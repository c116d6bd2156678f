/* Each database pauses its outboxes while we lock a file in its folder. */
#include "backup.h"

#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/table/outbox.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>

#define ROUND_TRIES 100
#define LOOK_MS     5

/* A backup and a round of changes may each have paused some nodes. The round gives way. */
static int lock_take(const struct saving *saving, int fd)
{
	if (!saving->after)
		return TEMP_FAILURE_RETRY(flock(fd, LOCK_EX));
	for (int i = 1; i < ROUND_TRIES; i++) {
		if (flock(fd, LOCK_EX | LOCK_NB) == 0)
			return 0;
		(void)poll(NULL, 0, LOOK_MS);
	}
	return flock(fd, LOCK_EX | LOCK_NB);
}

static int database_pause(struct saving *saving, const struct facts *facts)
{
	struct command *command = saving->command;
	const char *statedir = saving->node.statedir;
	const char *folder = command_text(command, "%s/%s%s", statedir, facts->name,
					  facts_state_suffix(facts, statedir));
	const char *path = command_text(command, "%s/" OUTBOX_PAUSE_FILE, folder);
	int fd;

	if (!path_exists(folder))
		return 0;
	fd = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
	saving->pauses[saving->n_pauses++] = fd;
	if (fd < 0 || lock_take(saving, fd) < 0)
		return path_fail(&command->error, -errno, "lock", path);
	/* Root may back up a user's node, whose database must open the file. */
	(void)fchmod(fd, 0644);
	return 0;
}

int outboxes_pause(struct saving *saving)
{
	size_t n = 0;
	int r = 0;

	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		n++;
	saving->pauses = command_alloc(saving->command, n * sizeof *saving->pauses);
	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it))
		if (facts_have_role(it, ROLE_TABLE_KEEPER))
			r = database_pause(saving, it);
	return r;
}

void outboxes_resume(struct saving *saving)
{
	while (saving->n_pauses)
		fd_close(&saving->pauses[--saving->n_pauses]);
}
