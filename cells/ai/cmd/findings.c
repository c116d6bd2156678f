#include "findings.h"

#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/subprocess.h>
#include <string.h>
#include <sys/mman.h>

static const struct source {
	const char *key, *title;
	bool is_test;
	enum errors error_from; /* of a test */
} sources[] = {
	{ .key = BY_ANALYZER, .title = "clang's analyzer" },
	{ .key = BY_INPUTS,
	  .title = "generated inputs",
	  .is_test = true,
	  .error_from = ERRORS_INPUTS },
	{ .key = BY_MODEL, .title = "model" },
	{ .key = BY_TEST,
	  .title = "model's test",
	  .is_test = true,
	  .error_from = ERRORS_ALL },
	{ 0 },
};

static const struct show listing = {
	.rows = "findings",
	.columns = { { .key = "file" },
		     { .key = "line" },
		     { .key = "function" },
		     { .key = "severity" },
		     { .key = "source" },
		     { .key = "text", .may_shrink = true } },
	.none = "there is no finding; `cell ai review` looks for some",
};

/* A record may come from a clone, so its findings are checked as a model's are. */
static json_t *findings_of(const struct function *function, const char *key)
{
	json_t *list = json_array();
	const json_t *it;
	size_t i;

	json_array_foreach(json_object_get(function->record, key), i, it) {
		if (!finding_is_in(json_object_get(function->record, "dismissed"), it))
			finding_add(list, &function->span,
				    (json_int_t)show_number(it, "line"),
				    show_text(it, "text"), show_text(it, "fix"));
	}
	return list;
}

static const char *title_of(const struct project *project, const struct function *function,
			    const struct source *source)
{
	if (strcmp(source->key, BY_MODEL) == 0)
		return command_text(project->command, "%s %s", source->title,
				    show_text(function->record, "reviewed_by"));
	if (strcmp(source->key, BY_TEST) == 0)
		return command_text(project->command, "%s %s", source->title,
				    function_test_path(project, function));
	return source->title;
}

static void rows_add(const struct project *project, const struct function *function,
		     json_t *rows)
{
	for (const struct source *source = sources; function->is_chosen && source->key;
	     source++) {
		json_auto_t *list = findings_of(function, source->key);
		bool is_error = source->is_test && project->conf.errors >= source->error_from;
		const json_t *it;
		size_t i;

		json_array_foreach(list, i, it) {
			int line = (int)(function->span.first + show_number(it, "line") - 1);
			json_t *row =
				json_pack("{ss si ss ss ss ss ss ss}", "file", function->file,
					  "line", line, "function", function->name,
					  "severity", is_error ? "error" : "warning",
					  "source", source->key, "by",
					  title_of(project, function, source), "text",
					  show_text(it, "text"), "fix", show_text(it, "fix"));

			(void)json_array_append_new(rows, row);
		}
	}
}

static json_t *rows_new(const struct project *project)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < project->n_functions; i++)
		rows_add(project, &project->functions[i], rows);
	return rows;
}

static bool needs_review(const struct function *function)
{
	return !function->is_reviewed || !function->is_current;
}

static void unreviewed_note(const struct project *project)
{
	const struct function *first = NULL;
	const char *others = "";
	size_t n = 0;

	for (size_t i = 0; i < project->n_functions; i++) {
		const struct function *function = &project->functions[i];

		if (function->is_chosen && needs_review(function) && n++ == 0)
			first = function;
	}
	if (n > 1)
		others = command_text(project->command, ", like %zu more", n - 1);
	if (first)
		function_say(
			project, first, first->span.name, "note",
			command_text(
				project->command,
				"it has no review of the present sources%s; run `cell ai review`",
				others));
}

int findings_list(struct project *project)
{
	unreviewed_note(project);
	return show_json(project->command, json_pack("{so}", "findings", rows_new(project)),
			 &listing);
}

static void row_say(const struct project *project, const json_t *row)
{
	const struct function function = { .file = show_text(row, "file"),
					   .name = show_text(row, "function") };
	const unsigned line = (unsigned)show_number(row, "line");

	function_say(project, &function, line, show_text(row, "severity"),
		     command_text(project->command, "%s [ai: %s]", show_text(row, "text"),
				  show_text(row, "by")));
	if (*show_text(row, "fix"))
		function_say(project, &function, line, "note",
			     command_text(project->command,
					  "`cell ai diff %s` shows a proposed fix",
					  function.name));
}

int findings_warn(struct project *project)
{
	json_auto_t *rows = rows_new(project);
	bool has_error = false;
	const json_t *row;
	size_t i;
	int r = 0;

	json_array_foreach(rows, i, row) {
		has_error |= strcmp(show_text(row, "severity"), "error") == 0;
		if (!project->command->is_json)
			row_say(project, row);
	}
	if (project->command->is_json)
		r = findings_list(project);
	else
		unreviewed_note(project);
	if (r == 0 && has_error)
		return command_fail(project->command, CELL_UNKNOWN,
				    "a test has failed, and .cell/" CONF_NAME
				    " makes that an error; "
				    "fix the code, and run `cell ai review`");
	return r;
}

int findings_dismiss(struct project *project)
{
	int r = 0;

	unreviewed_note(project);
	for (size_t i = 0; r == 0 && i < project->n_functions; i++) {
		struct function *function = &project->functions[i];
		json_t *all;

		if (!function->is_chosen || !function->is_reviewed)
			continue;
		all = json_array();
		for (const struct source *source = sources; source->key; source++)
			(void)json_array_extend(all, json_object_get(function->record,
								     source->key));
		(void)json_object_set_new(function->record, "dismissed", all);
		r = record_save(project, function);
	}
	return r;
}

/* ---- diffs ---- */

/* The first row with a fix for LINE of FILE, or NULL. Line 0 stands for any. */
static const json_t *fix_find(const json_t *rows, const char *file, uint64_t line)
{
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		if ((!line || show_number(row, "line") == line) && *show_text(row, "fix") &&
		    strcmp(show_text(row, "file"), file) == 0)
			return row;
	}
	return NULL;
}

/* FIX gets the line end of OLD, and its indentation unless it has some. */
static void fix_put(struct strbuf *out, const char *old, const char *fix)
{
	const char *end = old[strcspn(old, "\r\n")] == '\r' ? "\r\n" : "\n";
	const size_t indent = strspn(fix, " \t") ? 0 : strspn(old, " \t");

	while (*fix) {
		size_t len = strcspn(fix, "\n");

		strbuf_put(out, "%.*s%.*s%s", (int)indent, old, (int)len, fix, end);
		fix += len + (fix[len] == '\n');
	}
}

static int diff_run(struct command *command, const char *file, const struct strbuf *fixed)
{
	const char *const words[] = { "diff",
				      "-u",
				      command_text(command, "--label=a/%s", file),
				      command_text(command, "--label=b/%s", file),
				      "--",
				      file,
				      "-",
				      NULL };
	cell_cleanup(fd_close) int fd = memfd_create("fixed", MFD_CLOEXEC);
	struct subprocess diff = SUBPROCESS(NULL, words);
	int status;

	diff.in = fd;
	if (fixed->failed || fd_write_all_at(fd, fixed->text, fixed->len, 0) < 0 ||
	    subprocess_run(&diff, &status) < 0 || subprocess_code(status) > 1)
		return command_fail(command, CELL_UNKNOWN, "cannot run diff(1) on %s", file);
	return 0;
}

static int file_diff(struct project *project, const char *file, const json_t *rows)
{
	struct strbuf fixed = strbuf_new(project->arena);
	size_t len;
	char *text;
	int r = path_read(file, FILE_MAX_BYTES, project->arena, &text, &len,
			  &project->command->error);

	if (r < 0)
		return r;
	for (uint64_t line = 1; *text; line++, text += len) {
		const json_t *row = fix_find(rows, file, line);

		len = strcspn(text, "\n");
		len += text[len] == '\n';
		if (row)
			fix_put(&fixed, text, show_text(row, "fix"));
		else
			strbuf_add(&fixed, text, len);
	}
	return diff_run(project->command, file, &fixed);
}

int findings_diff(struct project *project)
{
	json_auto_t *rows = rows_new(project);
	bool has_fix = false;
	int r = 0;

	unreviewed_note(project);
	for (size_t i = 0; r == 0 && i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (fix_find(rows, show_text(row, "file"), 0) != row)
			continue;
		has_fix = true;
		r = file_diff(project, show_text(row, "file"), rows);
	}
	if (!has_fix)
		command_note(project->command, "no model has proposed a fix");
	return r;
}
