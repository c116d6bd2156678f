#include "findings.h"

#include "../../compiler/cellc/util/writer.h"
#include "sanitize.h"
#include "steps.h"

#include "core.cell.h"
#include "log.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/crash_line.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <string.h>

/* The sanitizer adds a dot and the pid. */
#define REPORT_NAME      "sanitizer"
#define REPORT_MAX_BYTES ((size_t)16 << 20)
/* A cell drains, and then its sanitizer reads debug data. */
#define RETIRE_TIMEOUT_MS 120000

int findings_begin(struct command *command, const char *rundir)
{
	const char *path = command_text(command, "log_path=\"%s/" REPORT_NAME "\"", rundir);
	int r = sanitize_begin(command->opts.args, command->opts.n_args, &command->error);

	if (r < 0)
		return r;
	return sanitize_options_add(path, &command->error);
}

static int cell_retire(struct cell_call *call, const char *cell)
{
	const struct core_retire_request request = { .cell = cell };
	struct core_instance_info gone;
	int r = core_retire(cell_within_ms(call, RETIRE_TIMEOUT_MS), &request, &gone);

	return r == CELL_NOT_FOUND ? 0 : r;
}

/* A leak is reported at the exit. */
static int cells_retire(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct core_list_request request = { .cell = "", .after_name = "" };
	struct core_cell_page page = { .more = true };

	while (page.more) {
		int r = core_list_cells(call, &request, &page);

		if (r < 0)
			return r;
		for (size_t i = 0; i < page.n_cells; i++) {
			const struct core_cell_info *cell = &page.cells[i];

			if (cell->of_user && cell->instances > 0)
				r = cell_retire(call, cell->name);
			if (r < 0)
				return r;
			request.after_name = cell->name;
		}
	}
	return 0;
}

static int files_show(struct command *command, const char *rundir, unsigned *n_shown)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char **names;
	size_t n;
	int r = folder_list(rundir, REPORT_NAME ".*", &arena, &names, &n, &command->error);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		char *text;
		size_t len;

		r = path_read(command_text(command, "%s/%s", rundir, names[i]),
			      REPORT_MAX_BYTES, &arena, &text, &len, &command->error);
		if (r < 0)
			return r;
		/* The other files only have warnings. */
		if (!strstr(text, "Sanitizer"))
			continue;
		fputs(text, stderr);
		++*n_shown;
	}
	return 0;
}

static bool begins_report(const char *text)
{
	return crash_line_is(text) || strstr(text, "ERROR: AddressSanitizer") ||
	       (strncmp(text, "==", 2) == 0 && strstr(text, "LeakSanitizer"));
}

/* A report ends its instance, so all that the instance logs after its start belongs to it. */
static int log_show(struct command *command, unsigned *n_shown)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct log_query query = { .cell = "", .contains = "" };
	struct log_find_cursor lines =
		log_find(cell_to(command_call(command), "log", 0), &query);
	const struct log_line *line;
	uint64_t *instances = NULL;
	size_t n = 0;

	while ((line = log_find_next(&lines))) {
		size_t i = 0;

		while (i < n && instances[i] != line->instance)
			i++;
		if (i == n && !begins_report(line->text))
			continue;
		if (i == n)
			*must_add(&arena, instances, n) = line->instance;
		fprintf(stderr, "%s/%" PRIu64 ": ", line->cell, line->instance);
		crash_line_print(&command->err, line->text);
	}
	*n_shown += (unsigned)n;
	return log_find_end(&lines);
}

int findings_end(struct command *command, const char *rundir, bool is_sanitized, int *status)
{
	unsigned n = 0;
	int r;

	if (steps_signal())
		return 0;
	/* They may explain a failure. A test that passes may have crashed a cell on purpose.
	 */
	if (!is_sanitized) {
		if (*status)
			(void)log_show(command, &n);
		return 0;
	}
	command_note(command, "the programs have the sanitizer until the next `cell build`");
	r = cells_retire(command);
	if (r == 0)
		r = files_show(command, rundir, &n);
	if (r == 0)
		r = log_show(command, &n);
	if (r < 0 || n == 0)
		return r;
	command_note(command, "%u process%s crashed or leaked; see cell-debugging(7)", n,
		     n == 1 ? " has" : "es have");
	if (*status == 0)
		*status = 1;
	return 0;
}
