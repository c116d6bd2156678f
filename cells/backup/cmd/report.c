#include "backup.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <string.h>

#define BAR_WIDTH 24
#define DRAW_MS   100

static void bar_draw(struct bar *bar)
{
	static const char full[BAR_WIDTH + 1] = "########################";
	uint64_t bytes =
		bar->done_bytes < bar->total_bytes ? bar->done_bytes : bar->total_bytes;
	char done[OUT_NUMBER_SIZE], total[OUT_NUMBER_SIZE];

	bar->drawn_ms = clock_ms(CLOCK_MONOTONIC);
	if (bar->is_shown && bar->total_bytes)
		out_progress(&bar->line, "[%-*.*s] %s of %s, %s %s", BAR_WIDTH,
			     (int)(bytes * BAR_WIDTH / bar->total_bytes), full,
			     out_bytes(done, bytes), out_bytes(total, bar->total_bytes),
			     bar->verb, bar->what);
	else if (bar->is_shown)
		out_progress(&bar->line, "%s %s %s", bar->verb, bar->what,
			     bar->done_bytes ? out_bytes(done, bar->done_bytes) : "");
}

static int on_bytes(struct tar_watcher *watcher, size_t n_bytes, struct cell_error *err)
{
	struct bar *bar = cell_container_of(watcher, struct bar, watcher);
	sigset_t pending;

	bar->done_bytes += n_bytes;
	if (clock_ms(CLOCK_MONOTONIC) < bar->drawn_ms + DRAW_MS)
		return 0;
	bar_draw(bar);
	if (sigpending(&pending) == 0 &&
	    (sigismember(&pending, SIGINT) || sigismember(&pending, SIGTERM)))
		return cell_fail(err, CELL_CANCELLED, "interrupted");
	return 0;
}

void bar_init(struct bar *bar, struct command *command)
{
	*bar = (struct bar){ .watcher = { on_bytes },
			     .line = { .out = &command->err },
			     .verb = "starting",
			     .what = "",
			     .is_shown = !command->opts.common.quiet };
}

void bar_step(struct bar *bar, const char *verb, const char *what, uint64_t total_bytes)
{
	bar->verb = verb;
	bar->what = what;
	bar->done_bytes = 0;
	bar->total_bytes = total_bytes;
	bar_draw(bar);
}

int contents_print(struct command *command, json_t *contents)
{
	static const struct out_column saved[] = { { .title = "CELL" },
						   { .title = "SIZE", .is_right = true },
						   { .title = "SAVED" },
						   { 0 } };
	static const struct out_column missing[] = { { .title = "LEFT OUT" },
						     { .title = "WHAT IT IS" },
						     { 0 } };
	char size[OUT_NUMBER_SIZE];
	struct out_table *table;
	json_t *row;
	size_t i;

	if (command->is_json)
		return command_json(command, json_incref(contents));
	if (command->opts.common.quiet)
		return 0;
	table = out_table_new(saved);
	json_array_foreach(json_object_get(contents, "cells"), i, row) {
		out_cell(table, OUT_BOLD, "%s", show_text(row, "cell"));
		out_cell(table, OUT_PLAIN, "%s",
			 out_bytes(size, (uint64_t)json_integer_value(
						 json_object_get(row, "bytes"))));
		out_cell(table, OUT_PLAIN, "%s", show_text(row, "how"));
	}
	out_table_print(table, &command->out);
	out_table_free(table);
	table = out_table_new(missing);
	json_array_foreach(json_object_get(contents, "left_out"), i, row) {
		out_cell(table, OUT_WARN, "%s", show_text(row, "name"));
		out_cell(table, OUT_PLAIN, "%s", show_text(row, "what"));
	}
	if (out_table_rows(table))
		out_print(&command->out, OUT_PLAIN, "\n");
	out_table_print(table, &command->out);
	out_table_free(table);
	(void)fflush(command->out.file);
	return 0;
}

int contents_check(struct command *command, const json_t *contents, const char *advice)
{
	if (!plan_gap(contents))
		return 0;
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(command, CELL_DATA_LOSS,
			    "the backup is incomplete: it lacks %s; %s", plan_gap(contents),
			    advice);
}

const char *lacks_add(struct command *command, const char *lacks, const char *left_out)
{
	const char *what = "the keys";
	char plain[NAME_MAX];

	if (strcmp(left_out, NO_KEYS) != 0)
		what = command_text(command, "the data of %s",
				    out_plain(plain, sizeof plain, left_out));
	return lacks ? command_text(command, "%s, %s", lacks, what) : what;
}

const char *contents_lacks(struct command *command, const json_t *contents)
{
	const char *lacks = NULL;
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(contents, "left_out"), i, row)
		if (len_before(show_text(row, "what"), WITHOUT_SAID) ||
		    len_before(show_text(row, "what"), WAS_DOWN))
			lacks = lacks_add(command, lacks, base_name(show_text(row, "name")));
	if (json_is_false(json_object_get(contents, "keys")))
		lacks = lacks_add(command, lacks, NO_KEYS);
	return lacks;
}

void backup_warn(struct command *command, const char *format, ...)
{
	va_list args;

	out_print(&command->err, OUT_WARN, "%s: warning: ", command->name);
	va_start(args, format);
	out_printv(&command->err, OUT_WARN, format, args);
	va_end(args);
	fputc('\n', command->err.file);
}

const struct cell_error *backup_error(struct command *command)
{
	return command->error.code ? &command->error : cell_error(command_call(command));
}

int backup_list(struct command *command, const char *folder, const char *pattern,
		const char ***ret_names, size_t *ret_n)
{
	return folder_list(folder, pattern, cell_arena(command_call(command)), ret_names,
			   ret_n, &command->error);
}

int backup_filter(struct command *command, const char *const *argv, int in, int out)
{
	char *path = program_path("cell");
	struct subprocess program = SUBPROCESS(path, argv);
	int status = 0, r;

	program.in = in;
	program.out = out;
	r = path ? subprocess_run(&program, &status) : -ENOENT;
	free(path);
	if (r < 0)
		return command_fail(command, r, "cannot run `cell %s`: %s", argv[1],
				    strerror(-r));
	if (status == 0)
		return 0;
	command->exit_on_error = subprocess_code(status);
	return command_fail(command, CELL_FAILED_PRECONDITION, "`cell %s %s` failed", argv[1],
			    argv[2]);
}

int backup_run(struct command *command, const char *const *argv, int out)
{
	return backup_filter(command, argv, -1, out);
}

int backup_feed(struct command *command, const char *const *argv, int in)
{
	return backup_filter(command, argv, in, -1);
}
