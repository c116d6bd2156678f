/* cell db rewind: see db-rewind(7), and rewind.h for how it works. */
#include "rewind.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/facts.h>
#include <cell/internal/remote.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/buckets.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

void *rewind_must(void *memory)
{
	if (!memory)
		abort();
	return memory;
}

void *rewind_take(struct rewind *rewind, size_t size)
{
	return rewind_must(cell_arena_calloc(&rewind->arena, size + 1, 1));
}

/* ---- what is asked ---- */

/* Read a number from 1 on at *TEXT, and go behind it. */
static bool number_read(const char **text, uint64_t *ret)
{
	char *end;

	if (!isdigit((unsigned char)**text))
		return false;
	errno = 0;
	*ret = strtoull(*text, &end, 10);
	*text = end;
	return errno == 0 && *ret > 0;
}

static bool ranges_parse(struct rewind *rewind, const char *text)
{
	for (;; text++) {
		struct rewind_range *range =
			rewind_push(rewind, rewind->ranges, rewind->n_ranges);

		if (!number_read(&text, &range->first))
			return false;
		range->last = range->first;
		if (*text == '-') {
			text++;
			if (!number_read(&text, &range->last) || range->last < range->first)
				return false;
		}
		if (*text != ',')
			return *text == '\0';
	}
}

static int choice_read(struct rewind *rewind, struct celldb_history_request *request)
{
	const struct options *options = rewind->options;
	struct command *command = rewind->command;
	int r;

	if (!options->to == !options->commits)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"give either --to TIME or --commit N (see: cell db commits %s)",
			command_arg(command, 0));
	if (options->to) {
		r = db_moment_parse(command, "--to", options->to, &rewind->to);
		request->after_us = rewind->to;
		return r;
	}
	if (!ranges_parse(rewind, options->commits))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"--commit takes numbers, as in 17 or 17,20-23, not '%.60s'",
			options->commits);
	request->after_commit = UINT64_MAX;
	for (size_t i = 0; i < rewind->n_ranges; i++)
		if (rewind->ranges[i].first <= request->after_commit)
			request->after_commit = rewind->ranges[i].first - 1;
	return 0;
}

/* Such rows stand for what has happened elsewhere: a mail, a payment, a deleted file. */
static int table_check(struct command *command, const struct table_table_ref *ref)
{
	struct core_cell_page page = { 0 };
	int r = 0;

	if (facts_shipped(ref->store))
		r = core_list_cells(command_call(command),
				    &(struct core_list_request){ .cell = ref->store }, &page);
	if (r < 0)
		return r;
	if (starts_with(ref->name, "cell_") || (page.n_cells && !page.cells->of_user))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s/%s is one of Cell's own tables, which cannot be rewound",
			ref->store, ref->name);
	return 0;
}

/* ---- commands to type ---- */

static bool has_written(const struct rewind *rewind, size_t table)
{
	for (size_t i = 0; i < rewind->n_rows; i++)
		if (rewind->rows[i]->table == table && rewind->rows[i]->state == REWIND_DONE)
			return true;
	return false;
}

static const char *line_end(struct strbuf *line)
{
	const char *env = getenv(REMOTE_VARIABLE);

	if (env)
		strbuf_put(line, " --env %s", env);
	return strbuf_text(line) ?: "";
}

/* It has a fixed time: an age would mean another one later. */
static const char *again_print(const struct rewind *rewind)
{
	struct strbuf line = strbuf_new(cell_arena(command_call(rewind->command)));
	char to[TEXT_TIME_SIZE];

	strbuf_put(&line, "cell db rewind");
	for (size_t i = 0; i < rewind->n_named; i++)
		strbuf_put(&line, " %s/%s", rewind->tables[i].ref.store,
			   rewind->tables[i].ref.name);
	if (rewind->n_ranges)
		strbuf_put(&line, " --commit %s", rewind->options->commits);
	else
		strbuf_put(&line, " --to %s", time_print(to, rewind->to));
	if (rewind->options->force)
		strbuf_put(&line, " --force");
	return line_end(&line);
}

static const char *undo_print(const struct rewind *rewind)
{
	const char *commits = rewind_print_made(rewind);
	struct strbuf line = strbuf_new(cell_arena(command_call(rewind->command)));

	strbuf_put(&line, "cell db rewind");
	for (size_t i = 0; i < rewind->n_tables; i++)
		if (has_written(rewind, i))
			strbuf_put(&line, " %s/%s", rewind->tables[i].ref.store,
				   rewind->tables[i].ref.name);
	strbuf_put(&line, " --commit %s", commits);
	return line_end(&line);
}

/* ---- the steps ---- */

static bool brings_back(const struct rewind *rewind, size_t table)
{
	for (size_t i = 0; i < rewind->n_rows; i++) {
		const struct rewind_row *row = rewind->rows[i];

		if (row->table == table && row->state == REWIND_DUE && row->target.at)
			return true;
	}
	return false;
}

static bool has_files(struct command *command, const char *store)
{
	struct db_table names;

	if (db_table_open(&names, command, store, BUCKETS_TABLE) < 0)
		return cell_error(command_call(command))->code != CELL_NOT_FOUND;
	db_table_done(&names);
	return true;
}

/* Nothing ties a file to its row, and any later commit may have deleted it. */
static void files_warn(const struct rewind *rewind)
{
	struct command *command = rewind->command;
	const char *last = "";

	for (size_t i = 0; i < rewind->n_tables; i++) {
		const char *store = rewind->tables[i].ref.store;

		if (strcmp(store, last) == 0 || !brings_back(rewind, i))
			continue;
		last = store;
		if (has_files(command, store))
			out_print(
				&command->err, OUT_PLAIN,
				"%s: %s has files; those that were deleted or replaced do not "
				"come back with their rows, but only from a backup\n",
				command->name, store);
	}
}

static int consent_ask(const struct rewind *rewind, size_t n)
{
	struct command *command = rewind->command;
	char answer[16];

	rewind_note_left(rewind);
	if (!isatty(STDIN_FILENO))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"there is no terminal to ask, so nothing has changed; add --yes");
	/* Text typed before the question is no answer to it. */
	(void)tcflush(STDIN_FILENO, TCIFLUSH);
	out_print(&command->err, OUT_PLAIN,
		  "This changes %zu row%s, and takes back %" PRIu64
		  " commit%s. Go on (yes/no)? ",
		  n, n == 1 ? "" : "s", rewind->n_commits, rewind->n_commits == 1 ? "" : "s");
	if (fgets(answer, sizeof answer, stdin) && strcasecmp(answer, "yes\n") == 0)
		return 0;
	command->exit_on_error = 1;
	return command_fail(command, CELL_ABORTED,
			    "the answer was not 'yes', so nothing has changed");
}

static int refusals_report(const struct rewind *rewind)
{
	const size_t n = rewind_count(rewind, REWIND_DUE);

	for (size_t i = 0; i < rewind->n_rows; i++) {
		const struct rewind_row *row = rewind->rows[i];

		if (row->state == REWIND_DUE && row->refusal)
			return command_fail(rewind->command, CELL_FAILED_PRECONDITION,
					    "%zu row%s not taken back; the first reason: %s",
					    n, n == 1 ? " is" : "s are", row->refusal);
	}
	return 0;
}

/* A rewind keeps no state, so it cannot tell the commits of an earlier run from others. */
static void undo_warn(const struct rewind *rewind)
{
	const struct table_table_ref *ref = &rewind->tables->ref;
	struct strbuf line = strbuf_new(cell_arena(command_call(rewind->command)));

	if (!rewind_count(rewind, REWIND_SAME))
		return;
	strbuf_put(&line, "cell db commits %s/%s", ref->store, ref->name);
	command_note(
		rewind->command,
		"that command undoes only this run; if an earlier run took back other rows, "
		"add its commits (see: %s)",
		line_end(&line));
}

static int carry_out(struct rewind *rewind)
{
	struct command *command = rewind->command;
	size_t n;
	int r;

	command_note(command, "if this is interrupted, finish it with: %s",
		     again_print(rewind));
	r = rewind_write(rewind);
	n = rewind_count(rewind, REWIND_DONE);
	db_audit_count("rows", n);
	command_audit_add("commits", rewind_print_made(rewind));
	if (n == 0)
		return r;
	command_note(command, "%zu row%s taken back; to undo that: %s", n, n == 1 ? "" : "s",
		     undo_print(rewind));
	undo_warn(rewind);
	return r;
}

static int run(struct rewind *rewind)
{
	const struct options *options = rewind->options;
	struct command *command = rewind->command;
	struct celldb_history_request request = { 0 };
	int r = choice_read(rewind, &request) ?: db_history_name_tables(command, &request);
	size_t n;

	for (size_t i = 0; r == 0 && i < request.n_tables; i++)
		r = table_check(command, &request.tables[i]);
	rewind->n_named = request.n_tables;
	if (r == 0)
		r = rewind_plan(rewind, &request);
	if (r < 0)
		return r;
	if (rewind->n_ranges && !rewind->n_commits)
		return command_fail(
			command, CELL_NOT_FOUND,
			"no commit %.60s has changed %s (see: cell db commits %s)",
			options->commits, request.tables->name, command_arg(command, 0));
	n = rewind_count(rewind, REWIND_DUE);
	if (!command->is_json)
		rewind_show(rewind, &command->out);
	else if (!options->is_sure && !options->is_dry)
		rewind_show(rewind, &command->err);
	files_warn(rewind);
	if (n == 0)
		command_note(command, "there is nothing to take back");
	if (n && !options->is_dry && !options->is_sure)
		r = consent_ask(rewind, n);
	if (n && !options->is_dry && r == 0)
		r = carry_out(rewind);
	if (r < 0)
		return r;
	rewind_note_left(rewind);
	if (command->is_json)
		r = rewind_print_json(rewind);
	return r ?: refusals_report(rewind);
}

int db_rewind(struct command *command, const struct options *options)
{
	struct rewind rewind = { .command = command, .options = options };
	int r;

	cell_arena_init(&rewind.arena, 0);
	r = run(&rewind);
	for (size_t i = 0; i < rewind.n_tables; i++)
		schema_free(rewind.tables[i].schema);
	cell_arena_deinit(&rewind.arena);
	return r;
}
