#include <cell/internal/last_words.h>

#include "../../../runtime/libcell/base/rundir.h"

#include "log.cell.h"

#include <cell/cell.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LOG_TIMEOUT_MS 2000
/* What is looked at of a log file's end. */
#define LAST_BYTES 16384
/* cell-host logs this after the program's last line. cellcore's message says the same. */
#define HOST_EVENT " sub=host event=program_ended "

struct reader {
	struct cell_arena *arena;
	struct last_words words;
	bool is_hosted; /* the last line was cell-host's */
};

/* Whether LINE is a program's own words, or an error that libcell logged for it. */
static bool is_telling(const char *line)
{
	return strncmp(line, "level=", 6) != 0 || strncmp(line, "level=err ", 10) == 0;
}

static void reader_add(struct reader *reader, const char *line)
{
	struct last_words *words = &reader->words;

	if (reader->is_hosted)
		words->n = 0; /* they were an earlier instance's */
	reader->is_hosted = strncmp(line, "level=", 6) == 0 && strstr(line, HOST_EVENT);
	if (reader->is_hosted || !*line)
		return;
	if (words->n > 0 && (*line == ' ' || *line == '\t'))
		return;
	if (words->n == LAST_WORDS_MAX)
		memmove(words->lines, words->lines + 1, --words->n * sizeof *words->lines);
	words->lines[words->n] = cell_arena_strdup(reader->arena, line);
	if (words->lines[words->n])
		words->n++;
}

static struct last_words reader_end(const struct reader *reader)
{
	const struct last_words *words = &reader->words;

	if (reader->is_hosted || words->n == 0)
		return *words;
	return (struct last_words){ .lines = { words->lines[words->n - 1] }, .n = 1 };
}

struct last_words last_words_logged(struct cell_call *call, const char *cell,
				    uint64_t since_ns)
{
	const struct log_query query = { .cell = cell, .since_ns = since_ns, .contains = "" };
	struct log_find_cursor lines =
		log_find(cell_within_ms(cell_to(call, "log", 0), LOG_TIMEOUT_MS), &query);
	struct reader reader = { .arena = cell_arena(call) };
	const struct log_line *line;

	while ((line = log_find_next(&lines)))
		if (is_telling(line->text))
			reader_add(&reader, line->text);
	(void)log_find_end(&lines);
	return reader_end(&reader);
}

/* Fill TEXT with the end of CELL's log file. It is empty after a failure. */
static void read_end(const char *cell, char text[static LAST_BYTES + 1])
{
	char rundir[PATH_MAX], path[PATH_MAX + 300];
	off_t size;
	ssize_t n = 0;
	int fd;

	*text = '\0';
	if (cell_rundir_find(rundir, sizeof rundir) < 0)
		return;
	(void)snprintf(path, sizeof path, "%s/log/%.255s.log", rundir, cell);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (fd < 0)
		return;
	size = lseek(fd, 0, SEEK_END);
	if (size > 0)
		n = pread(fd, text, LAST_BYTES, size > LAST_BYTES ? size - LAST_BYTES : 0);
	(void)close(fd);
	text[n > 0 ? n : 0] = '\0';
}

struct last_words last_words_filed(struct cell_call *call, const char *cell)
{
	struct reader reader = { .arena = cell_arena(call) };
	char text[LAST_BYTES + 1], *rest = text;

	read_end(cell, text);
	for (const char *line; (line = strtok_r(rest, "\n", &rest));) {
		if (is_telling(line))
			reader_add(&reader, line);
		else
			reader.words.n =
				0; /* a file has no times: an instance may have ended */
	}
	return reader_end(&reader);
}

const char *last_words_after_name(const char *words)
{
	const char *colon = strstr(words, ": ");

	return colon ? colon + 2 : words;
}
