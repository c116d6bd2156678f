#include "logpipe.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* What anybody may have, by default; a user has 64 MiB for all pipes. */
#define PIPE_SIZE_MAX (1024 * 1024)
/* A program that ends waits so long to tell what it dropped. */
#define LAST_WORDS_MS 200

static const char *program = "-";
static atomic_bool is_ours; /* cellcore's pipe: writing does not block */
static atomic_bool has_grown;
static atomic_bool is_inside; /* of a line of which something was dropped */
static atomic_bool is_torn;   /* a line that was begun has no end yet, and will get none */
static atomic_bool is_begun;  /* the last that was taken was no newline */
static atomic_ullong dropped, untold;

static bool has_room(int timeout_ms)
{
	struct pollfd ready = { .fd = STDERR_FILENO, .events = POLLOUT };

	return poll(&ready, 1, timeout_ms) == 1 && (ready.revents & POLLOUT);
}

/* True if there is more room than before. */
static bool pipe_grow(void)
{
	int size = fcntl(STDERR_FILENO, F_GETPIPE_SZ);

	if (size <= 0 || atomic_exchange(&has_grown, true))
		return false;
	for (int wanted = PIPE_SIZE_MAX; wanted > size; wanted /= 2)
		if (fcntl(STDERR_FILENO, F_SETPIPE_SZ, wanted) > 0)
			return true;
	return false;
}

/*
 * How much of TEXT was taken. A stderr that is shared with others may block: its O_NONBLOCK
 * is not ours to set, but a pipe that polls writable takes PIPE_BUF bytes.
 */
static size_t put(const char *text, size_t len)
{
	size_t done = 0;

	while (done < len) {
		size_t most = atomic_load(&is_ours) ? len - done : PIPE_BUF;
		ssize_t n;

		if (!atomic_load(&is_ours) && !has_room(0))
			break;
		n = write(STDERR_FILENO, text + done, len - done < most ? len - done : most);
		if (n > 0)
			done += (size_t)n;
		else if (errno != EINTR &&
			 !(errno == EAGAIN && atomic_load(&is_ours) && pipe_grow()))
			break;
	}
	if (done > 0)
		atomic_store(&is_begun, text[done - 1] != '\n');
	return done;
}

/* A line is dropped if nothing of it was taken; else it is cut, as everybody can see. */
static void drop(const char *text, size_t len)
{
	unsigned lines = 0;

	if (atomic_exchange(&is_begun, false))
		atomic_store(&is_torn, true);
	else if (!atomic_load(&is_inside))
		lines++;
	for (size_t i = 0; i + 1 < len; i++)
		lines += text[i] == '\n';
	atomic_store(&is_inside, text[len - 1] != '\n');
	atomic_fetch_add(&dropped, lines);
	atomic_fetch_add(&untold, lines);
}

bool logpipe_tell(void)
{
	unsigned long long lines;
	char text[256];
	int len;

	/* Nearly always; the loop asks before it sleeps. */
	if (atomic_load_explicit(&untold, memory_order_relaxed) == 0 &&
	    !atomic_load_explicit(&is_torn, memory_order_relaxed))
		return true;
	/* For another line as well: or it would be dropped, and told of, by itself. */
	if (!has_room(0))
		return false;
	lines = atomic_exchange(&untold, 0);
	len = snprintf(text, sizeof text, "%s", atomic_exchange(&is_torn, false) ? "\n" : "");
	if (lines > 0)
		len += snprintf(
			text + len, sizeof text - (size_t)len,
			"level=warn cell=%.64s sub=log event=lines_dropped lines=%llu\n",
			program, lines);
	if (put(text, (size_t)len) == (size_t)len)
		return true;
	atomic_fetch_add(&untold, lines);
	atomic_store(&is_torn, true);
	return false;
}

void logpipe_write(const char *text, size_t len)
{
	int saved_errno = errno;
	size_t done = 0;

	if (len > 0 && atomic_load(&is_inside)) {
		const char *newline = memchr(text, '\n', len);

		done = newline ? (size_t)(newline - text) + 1 : len;
		drop(text, done);
	}
	if (done < len && logpipe_tell())
		done += put(text + done, len - done);
	if (done < len)
		drop(text + done, len - done);
	errno = saved_errno;
}

uint64_t logpipe_dropped(void)
{
	return atomic_load(&dropped);
}

/* ---- stdio --------------------------------------------------------------------------------
 */

#ifdef __GLIBC__
/* What could not be written is no failure of the program's. */
static ssize_t on_write(void *, const char *text, size_t len)
{
	logpipe_write(text, len);
	return (ssize_t)len;
}

static void stream_take(void)
{
	FILE *stream = fopencookie(NULL, "w", (cookie_io_functions_t){ .write = on_write });

	if (!stream)
		return;
	(void)setvbuf(stream, NULL, _IONBF, 0);
	stderr = stream;
}
#else
static void stream_take(void)
{
}
#endif

static void on_end(void)
{
	if (!logpipe_tell() && has_room(LAST_WORDS_MS))
		(void)logpipe_tell();
}

void logpipe_init(const char *name)
{
	int flags = fcntl(STDERR_FILENO, F_GETFL);
	struct stat st;

	program = name;
	if (atomic_load(&is_ours) || !getenv("CELL_CONTROL_FD") || flags < 0 ||
	    !(flags & O_NONBLOCK) || fstat(STDERR_FILENO, &st) < 0 || !S_ISFIFO(st.st_mode))
		return;
	atomic_store(&is_ours, true);
	stream_take();
	(void)atexit(on_end);
}
