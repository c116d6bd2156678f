#include "tools.h"

#include "../report.h"

#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#define WORK_FOLDER   ".cell/state/ai"
#define ANALYZED_FILE "analyzed.i"
#define OUTPUT_SIZE   (4 << 20)

const char *tools_path(const struct tools *tools, const char *name)
{
	return command_text(tools->project->command, "%s/%s", tools->folder, name);
}

const char *tools_shipped(const struct tools *tools, const char *place)
{
	return command_text(tools->project->command, "%s/%s", program_folder(), place);
}

int tools_write(struct tools *tools, const char *path, const struct strbuf *text)
{
	int r = text->failed ? -ENOMEM
			     : path_put(path, text->text, text->len, 0644, PUT_EXACT_MODE);

	return r < 0 ? path_fail(&tools->project->command->error, r, "write", path) : 0;
}

const char **tools_join(const struct tools *tools, const char *const *first,
			const char *const *second)
{
	size_t n = strings_count(first), m = strings_count(second);
	const char **words = (const char **)command_alloc(tools->project->command,
							  (n + m + 1) * sizeof *words);

	for (size_t i = 0; i < n; i++)
		words[i] = first[i];
	for (size_t i = 0; i < m; i++)
		words[n + i] = second[i];
	return words;
}

int tools_try(struct tools *tools, const char *const *words)
{
	const struct subprocess program = SUBPROCESS(NULL, words);
	int status, r = subprocess_output(&program, tools->output, OUTPUT_SIZE, &status);

	if (r == 0)
		return subprocess_code(status);
	(void)snprintf(tools->output, OUTPUT_SIZE, "%s: %s\n", words[0], strerror(-r));
	return 127;
}

int tools_run(struct tools *tools, const char *verb, const char *const *words)
{
	struct command *command = tools->project->command;

	if (tools_try(tools, words) == 0)
		return 0;
	out_print(&command->err, OUT_PLAIN, "%s", tools->output);
	return command_fail(command, CELL_UNKNOWN, "cannot %s", verb);
}

int tools_compile(struct tools *tools, const char *compiler, const char *const *more)
{
	/* Fortified functions would hide from the analyzer and the sanitizer. */
	const char **words =
		tools_join(tools, tools->compile,
			   WORDS("--frozen", "-w", "-O0", "-UNDEBUG", "-U_FORTIFY_SOURCE"));

	(void)setenv("CELLC_CC", compiler, 1);
	return tools_run(tools,
			 command_text(tools->project->command, "build the program with %s",
				      compiler),
			 tools_join(tools, words, more));
}

int tools_preprocess(struct tools *tools, const char *compiler, size_t unit,
		     const char *const *more, struct strbuf *text)
{
	const char *source = tools->project->units[unit].files[0],
		   *path = tools_path(tools, "out.i");
	size_t len;
	char *bytes;
	int r = tools_compile(tools, compiler,
			      tools_join(tools, more, WORDS("-E", source, "-o", path)));

	if (r == 0)
		r = path_read(path, FILE_MAX_BYTES, text->arena, &bytes, &len,
			      &tools->project->command->error);
	if (r == 0)
		strbuf_add(text, bytes, len);
	return r;
}

/* ---- the analyzer ---- */

static int analyzer_prepare(struct tools *tools, size_t unit, struct strbuf *text)
{
	int r = tools_run(tools, "run the analyzer; install the package clang",
			  WORDS("clang", "--version"));

	if (r == 0)
		r = tools_preprocess(tools, "clang", unit, WORDS("-D__clang_analyzer__"),
				     text);
	return r ?: tools_write(tools, tools_path(tools, ANALYZED_FILE), text);
}

/* One function at a time: all of TEXT, with its generated code, may take minutes. */
static int analyzer_run(struct tools *tools, struct function *function, const char *text)
{
	struct command *command = tools->project->command;
	/* A wrapper takes the function's name, and calls it by a new one. */
	bool is_wrapped =
		strstr(text, command_text(command, "cell_body_%s(", function->name));
	const char *only = command_text(command, "-analyze-function=%s%s",
					is_wrapped ? "cell_body_" : "", function->name);
	json_auto_t *list = json_array();
	int r = tools_run(tools, command_text(command, "analyze %s", function->name),
			  WORDS("clang", "--analyze", "-std=gnu2x", "-fno-caret-diagnostics",
				"--analyzer-output", "text", "-Xclang",
				"-analyzer-opt-analyze-headers", "-Xclang", only,
				tools_path(tools, ANALYZED_FILE)));

	if (r < 0)
		return r;
	report_read_analyzer(tools->output, function->file, &function->span, list);
	(void)json_object_set(function->record, BY_ANALYZER, list);
	return 0;
}

int tools_analyze(struct tools *tools, size_t unit)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct strbuf text = strbuf_new(&scratch);
	int r = 0;

	for (size_t i = 0; r == 0 && i < tools->project->n_functions; i++) {
		struct function *function = &tools->project->functions[i];

		if (!function->is_chosen || !function->wants_review || function->unit != unit)
			continue;
		if (text.len == 0)
			r = analyzer_prepare(tools, unit, &text);
		if (r == 0)
			r = analyzer_run(tools, function, text.text);
	}
	return r;
}

/* ---- the build ---- */

/* Read a list that share/review.mk wrote. Leave out warnings, which differ among compilers.
 */
static int words_read(struct tools *tools, const char *name, const char ***ret_words)
{
	struct project *project = tools->project;
	size_t len, n = 0;
	char *rest;
	int r = path_read(tools_path(tools, name), FILE_MAX_BYTES, project->arena, &rest,
			  &len, &project->command->error);

	if (r < 0)
		return r;
	*ret_words = (const char **)command_alloc(project->command,
						  (len + 1) * sizeof **ret_words);
	while (rest) {
		const char *word = strsep(&rest, "\n");

		if (strcmp(word, "cellc") == 0)
			word = tools_shipped(tools, word);
		if (*word && (!starts_with(word, "-W") || strchr(word, ',')))
			(*ret_words)[n++] = word;
	}
	return 0;
}

static int project_build(struct tools *tools)
{
	struct command *command = tools->project->command;
	const char *rules = command_text(command, "--eval=include %s",
					 tools_shipped(tools, "../share/cell/ai/review.mk"));
	struct subprocess build =
		SUBPROCESS(NULL, WORDS(tools_shipped(tools, "cell-build"), "-q", "--", "-s",
				       rules, "cell-ai-words"));
	int status;

	build.out = STDERR_FILENO;
	(void)setenv("CELL_AI_WORK", tools->folder, 1);
	if (subprocess_run(&build, &status) < 0 || status != 0)
		return command_fail(command, CELL_UNKNOWN,
				    "the build has failed, so nothing is reviewed");
	return 0;
}

int tools_open(struct tools *tools, struct project *project)
{
	struct command *command = project->command;
	const char **objects;
	int r = path_remove(WORK_FOLDER, &command->error)
			?: folder_create(WORK_FOLDER, &command->error);

	if (r < 0)
		return r;
	*tools = (struct tools){ .project = project,
				 .output = command_alloc(command, OUTPUT_SIZE),
				 .folder = realpath(WORK_FOLDER,
						    command_alloc(command, PATH_MAX)) };
	if (!tools->folder)
		return path_fail(&command->error, -errno, "find", WORK_FOLDER);
	r = project_build(tools) ?: words_read(tools, "objects", &objects);
	if (r == 0)
		r = words_read(tools, "compile", &tools->compile)
			    ?: words_read(tools, "libraries", &tools->libraries);
	for (size_t i = 0; r == 0 && objects[i]; i++)
		r = project_add_object(project, objects[i], false);
	(void)unsetenv("CELLC_FLAGS");
	(void)unsetenv("CELLC_COMPDB");
	return r;
}

void tools_close(struct tools *tools)
{
	path_removep(&tools->folder);
}
