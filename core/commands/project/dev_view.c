#include "dev_view.h"

#include "../../compiler/cellc/util/writer.h"
#include "steps.h"

#include "core.cell.h"
#include "http.cell.h"
#include "log.cell.h"
#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/crash_line.h>
#include <cell/internal/facts.h>
#include <cell/internal/fd.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/node.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

/* Before we ask a log cell again that has ended. */
#define LOG_PAUSE_MS 200

/* An instance that has been ready, of our cells or of a shipped one. */
struct instance {
	struct list in_view;
	struct view *view;
	uint64_t id;
	const char *cell;
	bool has_ended;
};

struct view {
	struct command *command;
	struct dev_cells *cells;
	pid_t builder;
	const char *log;                 /* the name of the log cell */
	uint64_t shown_ns, shown_number; /* of the last line that was read */
	struct list instances;
	struct cell_arena arena; /* has those */
	bool is_ending;
	bool has_lost_node;
};

static void view_end(struct view *view)
{
	view->is_ending = true;
	(void)kill(view->builder, SIGTERM);
}

static void line_begin(const struct view *view, uint64_t at_ns, const char *cell)
{
	time_t seconds = (time_t)(at_ns / 1000000000);
	char text[16] = "";
	struct tm tm;

	if (localtime_r(&seconds, &tm))
		(void)strftime(text, sizeof text, "%H:%M:%S", &tm);
	out_print(&view->command->out, OUT_DIM, "%s ", text);
	out_print(&view->command->out, OUT_BOLD, "%s ", cell);
}

static void line_flush(struct view *view)
{
	if (fflush(stdout) != 0 || ferror(stdout))
		view_end(view);
}

static void missed_show(struct view *view, const char *cell, uint64_t n, const char *what)
{
	if (!n)
		return;
	line_begin(view, clock_ns(CLOCK_REALTIME), cell);
	out_print(&view->command->out, OUT_WARN, "%" PRIu64 " %s are not shown\n", n, what);
	line_flush(view);
}

/* ---- requests ---- */

static enum out_style status_style(uint32_t status)
{
	if (status >= 500)
		return OUT_BAD;
	return status >= 400 ? OUT_WARN : OUT_GOOD;
}

static void request_show(struct view *view, const struct http_served_request *request)
{
	const struct out *out = &view->command->out;
	const char *cell = request->cell;
	char took[OUT_NUMBER_SIZE];

	missed_show(view, HTTP_CELL, request->missed, "requests");
	/* Logins and paths without a route may be meant for any cell. */
	if (!*cell)
		cell = HTTP_CELL;
	else if (strcmp(cell, AUTH_CELL) != 0 && !dev_cells_have(view->cells, cell))
		return;
	line_begin(view, clock_ns(CLOCK_REALTIME), cell);
	if (*request->method)
		out_print(out, OUT_PLAIN, "%s %s ", request->method, request->path);
	else
		out_print(out, OUT_PLAIN, "(malformed request) ");
	out_print(out, status_style(request->status), "%u", request->status);
	out_print(out, OUT_DIM, " %s\n", out_duration(took, request->took_ns));
	line_flush(view);
}

static void requests_task(struct cell_call *call, void *userdata)
{
	struct instance *http = userdata;
	struct http_follow_cursor requests = http_follow(cell_to(call, HTTP_CELL, http->id));
	const struct http_served_request *request;

	while ((request = http_follow_next(&requests)))
		request_show(http->view, request);
	if (http_follow_end(&requests) == CELL_UNIMPLEMENTED)
		command_note(http->view->command,
			     "warning: the running cell http is too old to show requests; "
			     "run `cell restart http`");
}

/* ---- instances ---- */

static struct instance *instance_find(const struct view *view, uint64_t id)
{
	struct instance *instance;

	list_walk(instance, &view->instances, struct instance, in_view)
		if (instance->id == id)
			return instance;
	return NULL;
}

static struct instance *instance_add(struct view *view, uint64_t id)
{
	struct instance *instance = must(cell_arena_alloc(&view->arena, sizeof *instance));

	*instance = (struct instance){ .view = view, .id = id };
	list_append(&view->instances, &instance->in_view);
	return instance;
}

/* The end of an instance that was never ready is the error of `cell run`. */
static void end_show(struct instance *instance, const struct core_instance_info *info)
{
	struct view *view = instance->view;

	/* A report of leaks makes the end of a retired instance look like a crash. */
	if (info->retired)
		instance->has_ended = true;
	if (instance->has_ended || info->state == CORE_INSTANCE_STATE_READY ||
	    info->state == CORE_INSTANCE_STATE_DRAINING)
		return;
	instance->has_ended = true;
	line_begin(view, clock_ns(CLOCK_REALTIME), info->cell);
	out_print(&view->command->out, OUT_BAD, "ended: %s\n", info->reason);
	line_flush(view);
}

/* Have the instance log each handler that blocks its loop. An old libcell logs none. */
static void blocking_task(struct cell_call *call, void *userdata)
{
	const struct instance *instance = userdata;

	(void)ops_set_log_level(cell_to(call, instance->cell, instance->id),
				&(struct ops_log_level){ .spec = "blocking=debug" });
}

/* Whether NAME is one of our cells, and libcell runs its handlers. */
static bool has_loop(const struct dev_cells *cells, const char *name)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct cell_error err;

	for (size_t i = 0; i < cells->n; i++)
		if (strcmp(cells->list[i].name, name) == 0)
			return cell_manifest_read(&manifest, cells->list[i].manifest, &err) ==
				       0 &&
			       !cell_manifest_is_hosted(manifest);
	return false;
}

static void on_instance(void *userdata, const struct core_instance_info *info, const char *)
{
	struct view *view = userdata;
	struct instance *instance;

	if (!info)
		return;
	instance = instance_find(view, info->instance);
	if (instance) {
		end_show(instance, info);
		return;
	}
	if (info->state != CORE_INSTANCE_STATE_READY)
		return;
	if (!facts_shipped(info->cell) && !dev_cells_have(view->cells, info->cell))
		return;
	instance = instance_add(view, info->instance);
	instance->cell = must_printf(&view->arena, "%s", info->cell);
	if (has_loop(view->cells, info->cell))
		(void)cell_spawn_task(command_call(view->command), blocking_task, instance);
	if (strcmp(info->cell, HTTP_CELL) == 0)
		(void)cell_spawn_task(command_call(view->command), requests_task, instance);
}

/* ---- logs ---- */

static bool is_trouble(const struct log_line *line)
{
	return line->level == LOG_LEVEL_ERR || line->level == LOG_LEVEL_WARN;
}

/* TEXT behind its first word, if that starts with KEY. */
static const char *word_skip(const char *text, const char *key)
{
	const char *blank = strchr(text, ' ');

	return blank && starts_with(text, key) ? blank + 1 : text;
}

/* Lines that each start or end of an instance brings. end_show() reports a crash. */
static bool is_routine(const struct log_line *line)
{
	static const char *const events[] = {
		" sub=server event=ready ",      " sub=server event=drain ",
		" sub=server event=drained",     " sub=sandbox event=no_user ",
		" sub=sandbox event=no_cgroup ", " sub=cellcore event=killed ",
	};

	for (size_t i = 0; i < sizeof events / sizeof *events; i++)
		if (strstr(line->text, events[i]))
			return true;
	return false;
}

static bool line_is_wanted(struct view *view, const struct log_line *line)
{
	if (is_routine(line))
		return false;
	if (dev_cells_have(view->cells, line->cell))
		return true;
	/* The cause of a 500, or of a job's failure, is in the log of a shipped cell. */
	return !view->is_ending && is_trouble(line) && facts_shipped(line->cell);
}

static void line_show(struct view *view, const struct log_line *line)
{
	const struct out *out = &view->command->out;
	const char *text = line->text;

	if (line->at_ns <= view->shown_ns && line->number <= view->shown_number)
		return;
	view->shown_ns = line->at_ns;
	view->shown_number = line->number;
	missed_show(view, view->log, line->missed, "lines");
	if (!line_is_wanted(view, line))
		return;
	line_begin(view, line->at_ns, line->cell);
	if (line->level == LOG_LEVEL_ERR)
		out_print(out, OUT_BAD, "error: ");
	else if (line->level == LOG_LEVEL_WARN)
		out_print(out, OUT_WARN, "warning: ");
	if (line->level != LOG_LEVEL_NONE)
		text = word_skip(word_skip(text, "level="), "cell=");
	crash_line_print(out, text);
	line_flush(view);
}

static struct log_query query_next(const struct view *view)
{
	return (struct log_query){ .cell = "", .since_ns = view->shown_ns, .contains = "" };
}

/* The node restarts its log cell. So if that stays away, the node has stopped. */
static void log_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct view *view = userdata;

	for (;;) {
		const struct log_query query = query_next(view);
		struct log_follow_cursor lines =
			log_follow(cell_to(call, view->log, 0), &query);
		const struct log_line *line;
		int r;

		while ((line = log_follow_next(&lines)))
			line_show(view, line);
		r = log_follow_end(&lines);
		if (r < 0 && r != CELL_UNAVAILABLE && r != CELL_CANCELLED) {
			command_note(view->command, "warning: logs are not shown: %s",
				     cell_error(call)->text);
			return;
		}
		if (cell_sleep_ms(call, LOG_PAUSE_MS) < 0)
			return;
		if (core_status(call, &(struct core_node_status){ 0 }) == CELL_UNAVAILABLE)
			break;
		cell_rewind(call, mark);
	}
	view->has_lost_node = true;
	view_end(view);
}

/* A cell's last lines, such as a report of leaks, may still be on their way. */
static void log_finish(struct view *view, struct cell_call *call)
{
	const struct log_query query = query_next(view);
	struct log_find_cursor lines = log_find(cell_to(call, view->log, 0), &query);
	const struct log_line *line;

	while ((line = log_find_next(&lines)))
		line_show(view, line);
	(void)log_find_end(&lines);
}

/* ---- all of it ---- */

static void signal_task(struct cell_call *call, void *userdata)
{
	if (cell_wait_readable(call, steps_signal_fd()) == 0)
		view_end(userdata);
}

static int view_start(struct view *view, struct cell_call *call)
{
	struct core_node_status status;
	int r = cell_spawn_task(call, signal_task, view);

	if (r < 0)
		return r;
	cell_on_instance(call, on_instance, view);
	r = core_watch(call, &(struct core_watch_request){ .cell = "" });
	if (r < 0)
		return r;
	r = core_status(call, &status);
	if (r < 0)
		return r;
	view->log = status.log;
	if (*view->log)
		return cell_spawn_task(call, log_task, view);
	command_note(view->command, "warning: this node has no log cell; logs are in %s/log",
		     status.rundir);
	return 0;
}

int dev_view(struct command *command, struct dev_cells *cells, uint64_t since_ns,
	     pid_t builder)
{
	cell_cleanup(fd_close) int builder_fd = pidfd_open(builder, 0);
	struct view view = {
		.command = command, .cells = cells, .builder = builder, .shown_ns = since_ns
	};
	struct cell_call *call = command_call(command);
	int r;

	list_init(&view.instances);
	r = view_start(&view, call);
	if (r == 0)
		r = cell_wait_readable(call, builder_fd);
	view_end(&view);
	if (r < 0)
		command->error = *cell_error(call);
	else if (view.has_lost_node)
		r = command_fail(command, CELL_UNAVAILABLE, "the node has stopped");
	else if (*view.log)
		log_finish(&view, call);
	/* This ends the tasks, which use the view. */
	cell_close(cell_steal(&command->call));
	cell_arena_deinit(&view.arena);
	return r;
}
