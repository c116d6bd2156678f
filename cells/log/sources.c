#include "sources.h"

#include "rotate.h"

#include <cell/cell.h>
#include <cell/internal/health.h>
#include <cell/internal/log_output.h>
#include <cell/internal/timer.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Bytes read from one source before the others get their turn. */
#define READ_SIZE 65536

struct source {
	struct log *log;
	struct source *next;
	struct source **link; /* the pointer to this source */
	ev_io readable;
	char cell[64];
	uint64_t instance;
	uint32_t pid;
	uint64_t file_bytes;
	struct intake intake;
};

/* ---- lines ---- */

/* A full disk makes the cell unhealthy. Lines still go to memory and to followers. */
static void write_result(struct log *log, int err, const struct cell_error *error)
{
	if (err < 0)
		log->write_errors++;
	if (err == log->fault)
		return;
	log->fault = err;
	cell_set_health(log->call, err < 0 ? error->text : NULL);
}

/* The next line may be hours away, so it cannot be the only proof of room. */
static void on_health(struct cell_call *, void *userdata)
{
	struct log *log = userdata;

	if (log->fault == -ENOSPC && files_have_room(log->files))
		write_result(log, 0, NULL);
}

/* A pipe takes up to PIPE_BUF bytes whole or not at all, so lines never mix. */
static void output_write(struct log *log, const struct recent_line *line)
{
	char bytes[PIPE_BUF];
	size_t len = rotate_head_write(bytes, line), text_len = line->text_len;

	if (log->output_dropped &&
	    dprintf(STDERR_FILENO, "level=warn cell=log event=lines_dropped lines=%" PRIu64 "\n",
		    log->output_dropped) > 0)
		log->output_dropped = 0;
	if (text_len >= sizeof bytes - len)
		text_len = sizeof bytes - len - 1;
	memcpy(bytes + len, line->text, text_len);
	len += text_len;
	bytes[len++] = '\n';
	if (write(STDERR_FILENO, bytes, len) < 0)
		log->output_dropped++;
}

static void on_line(void *userdata, const char *text, size_t len)
{
	struct source *source = userdata;
	struct log *log = source->log;
	struct cell_error err = { 0 };
	struct recent_line line = {
		.at_ns = clock_ns(CLOCK_REALTIME),
		.instance = source->instance,
		.pid = source->pid,
		.level = recent_level_of(text, len),
		.cell = source->cell,
		.text = text,
		.text_len = len,
	};
	int r;

	(void)recent_add(log->recent, &line);
	if (log->has_output)
		output_write(log, &line);
	r = files_append(log->files, &line, source->file_bytes, &err);
	if (r < 0)
		write_result(log, r, &err);
}

/* After each batch of lines: flush the files, and wake the followers. */
static void lines_done(struct log *log)
{
	struct cell_error err = { 0 };

	write_result(log, files_flush(log->files, &err), &err);
	for (int i = 0; i < LOG_FOLLOWERS_MAX; i++)
		if (log->followers[i] >= 0)
			(void)eventfd_write(log->followers[i], 1);
}

static void on_old_line(void *userdata, const struct recent_line *line)
{
	(void)recent_add(((struct log *)userdata)->recent, line);
}

/* ---- sources ---- */

static void tick_arm(struct log *log)
{
	uint64_t due = UINT64_MAX;

	for (const struct source *source = log->sources; source; source = source->next)
		if (intake_due_ns(&source->intake) < due)
			due = intake_due_ns(&source->intake);
	timer_start_at(log->loop, &log->tick, due);
}

static void on_tick(struct ev_loop *, ev_timer *timer, int)
{
	struct log *log = cell_container_of(timer, struct log, tick);
	uint64_t now = clock_ns(CLOCK_MONOTONIC);

	for (struct source *source = log->sources; source; source = source->next)
		intake_tick(&source->intake, now);
	lines_done(log);
	tick_arm(log);
}

static void source_drop(struct source *source)
{
	struct log *log = source->log;

	ev_io_stop(log->loop, &source->readable);
	(void)close(source->readable.fd);
	*source->link = source->next;
	if (source->next)
		source->next->link = source->link;
	log->n_sources--;
	free(source);
}

static void on_readable(struct ev_loop *, ev_io *readable, int)
{
	struct source *source = cell_container_of(readable, struct source, readable);
	struct log *log = source->log;
	uint64_t now = clock_ns(CLOCK_MONOTONIC);
	static char bytes[READ_SIZE];
	ssize_t n = read(readable->fd, bytes, sizeof bytes);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n > 0) {
		intake_feed(&source->intake, bytes, (size_t)n, now);
	} else {
		intake_end(&source->intake, now);
		source_drop(source);
	}
	lines_done(log);
	tick_arm(log);
}

static void on_source(void *userdata, const char *cell, uint64_t instance, uint32_t pid,
		      uint64_t rate_lines, uint64_t file_bytes, int fd)
{
	struct log *log = userdata;
	struct source *source = calloc(1, sizeof *source);

	if (!source || fcntl(fd, F_SETFL, O_NONBLOCK) < 0) {
		cell_log(CELL_LOG_ERR, "source", "source_refused", "instance=%s/%" PRIu64,
			 cell, instance);
		(void)close(fd);
		free(source);
		return;
	}
	source->log = log;
	(void)snprintf(source->cell, sizeof source->cell, "%s", cell);
	source->instance = instance;
	source->pid = pid;
	source->file_bytes = file_bytes;
	intake_init(&source->intake, rate_lines, clock_ns(CLOCK_MONOTONIC), &log->counts,
		    on_line, source);
	source->next = log->sources;
	source->link = &log->sources;
	if (source->next)
		source->next->link = &source->next;
	log->sources = source;
	log->n_sources++;
	ev_io_init(&source->readable, on_readable, fd, EV_READ);
	ev_io_start(log->loop, &source->readable);
}

void sources_start(struct log *log)
{
	health_on_ask(log->call, on_health, log);
	log->has_output = getenv(LOG_OUTPUT_VARIABLE) != NULL;
	log->loop = cell_loop_ev(log->call);
	ev_timer_init(&log->tick, on_tick, 0, 0);
	files_reload(log->files, on_old_line, log);
	cell_on_log_source(log->call, on_source, log);
}

void sources_catch_up(struct log *log)
{
	for (struct source *source = log->sources, *next; source; source = next) {
		next = source->next;
		on_readable(log->loop, &source->readable, 0);
	}
}

void sources_stop(struct log *log)
{
	sources_catch_up(log);
	while (log->sources) {
		intake_end(&log->sources->intake, clock_ns(CLOCK_MONOTONIC));
		source_drop(log->sources);
	}
	lines_done(log);
}
