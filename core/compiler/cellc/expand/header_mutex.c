#include "header_mutex.h"

#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

/* Longer than a whole file's expansion may take. */
#define WAIT_MAX_MS 35000
#define POLL_MS     3

/* Poll: flock() has no timeout, and an alarm signal would affect the whole process. */
static void wait_for(int fd, unsigned *left_ms)
{
	const struct timespec look = { .tv_nsec = POLL_MS * 1000000 };

	while (flock(fd, LOCK_EX | LOCK_NB) < 0 && (errno == EWOULDBLOCK || errno == EINTR) &&
	       *left_ms >= POLL_MS) {
		(void)nanosleep(&look, NULL);
		*left_ms -= POLL_MS;
	}
}

void header_mutex_lock(struct header_mutex *ret, const char **paths, size_t n,
		       struct cell_arena *arena)
{
	unsigned left_ms = WAIT_MAX_MS;

	*ret = (struct header_mutex){ .fds = must_new(arena, int, n) };
	/* A fixed order prevents deadlock. */
	strings_sort(paths, n);
	for (size_t i = 0; i < n; i++) {
		int fd;

		if (i && strcmp(paths[i], paths[i - 1]) == 0)
			continue;
		/* Locking the header itself leaves no file behind. */
		fd = open(paths[i], O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		if (fd < 0)
			continue;
		wait_for(fd, &left_ms);
		ret->fds[ret->n++] = fd;
	}
}

void header_mutex_unlock(struct header_mutex *mutex)
{
	while (mutex->n > 0)
		(void)close(mutex->fds[--mutex->n]);
}
