/*
 * A written test may come from a model or from a clone. Its compiler could read any file, so
 * that runs in the sandbox, too. Only their messages leave it.
 */
#include "tests.h"

#include "../client/runner.h"
#include "../report.h"

#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define CALL_SYMBOL "cell_ai_call_%td"

#define LITERALS_MAX 100

#define TIME_LIMIT   "60s"
#define MEMORY_LIMIT "1G"
/* Without a cgroup the sandbox limits addresses, and the sanitizer reserves terabytes. */
#define ADDRESS_LIMIT "65536G"

/* Exit statuses of cell-sandbox(1). */
enum { SANDBOX_DENIED = 5, SANDBOX_TIMEOUT = 6 };

/* The sandbox forbids the search for leaks. A written test has a second copy of its unit. */
static const char sanitizer_options[] =
	"ASAN_OPTIONS=detect_leaks=0:detect_odr_violation=0:detect_stack_use_after_return=1:"
	"allocator_may_return_null=1:max_allocation_size_mb=256:quarantine_size_mb=16:print_legend=0";

/* ---- the sandbox ---- */

static int sandbox_clear(struct tests *tests)
{
	struct cell_error *err = &tests->tools->project->command->error;
	const char *folder = tools_path(tests->tools, "sandbox");

	return path_remove(folder, err) ?: folder_create(folder, err);
}

/* Run WORDS there, with the temporary file SHOWN in /test. Returns the exit status. */
static int sandbox_run(struct tests *tests, const char *memory, const char *shown,
		       const char *const *words)
{
	struct tools *tools = tests->tools;
	const char *mount = command_text(tools->project->command, "/test/%s=%s", shown,
					 tools_path(tools, shown));
	const char *const *sandbox = WORDS(tools_shipped(tools, "cell-sandbox"), "--build",
					   tools_path(tools, "sandbox"), "--show", mount,
					   "--memory", memory, "--timeout", TIME_LIMIT, "--");

	return tools_try(tools, tools_join(tools, sandbox, words));
}

/* Run the test program. A failure is added to LIST, unless FUNCTION is NULL. */
static enum runner_outcome program_run(struct tests *tests, const char *const *arguments,
				       const struct function *function, json_t *list)
{
	const char *const *program = WORDS("env", sanitizer_options, "/test/program");
	int status = sandbox_run(tests, tests->memory, "program",
				 tools_join(tests->tools, program, arguments));
	const char *text = strstr(tests->tools->output, RUNNER_PREFIX);
	const char *cause = "it was killed, perhaps at the sandbox's memory limit";
	json_auto_t *result = NULL;

	if (status == 0 && text)
		result = json_loads(text + strlen(RUNNER_PREFIX), JSON_DISABLE_EOF_CHECK,
				    NULL);
	tests->n_unavailable = (unsigned)show_number(result, "unavailable");
	if (result && show_number(result, "outcome") < RUNNER_FAILED)
		return (enum runner_outcome)show_number(result, "outcome");
	if (status == SANDBOX_DENIED)
		cause = "it uses the network, or writes outside the sandbox";
	if (status == SANDBOX_TIMEOUT)
		cause = "it does not end within " TIME_LIMIT;
	if (function && result)
		report_read_failure(result, function->file, &function->span, list);
	else if (function)
		finding_add(list, &function->span, 0, cause, NULL);
	return RUNNER_FAILED;
}

/* ---- the test program ---- */

/* The call stands in the function's own unit, so the function may be static. */
static void call_put(struct strbuf *text, const struct project *project,
		     const struct function *function)
{
	const json_t *parameter;
	size_t i;

	strbuf_put(text,
		   "__attribute__((visibility(\"default\"))) void " CALL_SYMBOL
		   "(void *cell_in)\n"
		   "{\n\t(void)%s(",
		   function - project->functions, function->name);
	json_array_foreach(json_object_get(function->inputs, "members"), i, parameter) {
		strbuf_put(text, "%s*(%s *)((char *)cell_in + %zu)", i ? ", " : "",
			   show_text(parameter, "type"),
			   (size_t)show_number(parameter, "offset"));
	}
	strbuf_put(text, ");\n}\n");
}

static int unit_compile(struct tools *tools, size_t unit, const char *object)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct project *project = tools->project;
	const char *path = tools_path(tools, "unit.i");
	struct strbuf text = strbuf_new(&scratch);
	int r = tools_preprocess(tools, "gcc", unit, NULL, &text);

	if (r < 0)
		return r;
	strbuf_put(&text, "\n# 1 \"<generated inputs>\"\n");
	for (size_t i = 0; i < project->n_functions; i++) {
		const struct function *function = &project->functions[i];

		if (function->unit == unit && json_object_get(function->inputs, "members"))
			call_put(&text, project, function);
	}
	return tools_write(tools, path, &text)
		       ?: tools_compile(tools, "gcc",
					WORDS(SANITIZE_FLAGS, "-c", path, "-o", object));
}

static int program_build(struct tools *tools)
{
	struct command *command = tools->project->command;
	const char *program = tools_path(tools, "program");
	const char *const *words =
		WORDS(SANITIZE_FLAGS, "-rdynamic", "-Wl,--wrap=main", "-o", program);
	int r;

	for (size_t i = 0; i < tools->project->n_units; i++) {
		const char *object = tools_path(tools, command_text(command, "%zu.o", i));

		r = unit_compile(tools, i, object);
		if (r < 0)
			return r;
		words = tools_join(tools, words, WORDS(object));
	}
	r = tools_compile(tools, "gcc", tools_join(tools, words, tools->libraries));
	/* Root's sandbox has another user. */
	if (r == 0 && chmod(program, 0755) < 0)
		return path_fail(&command->error, -errno, "change", program);
	return r;
}

int tests_open(struct tests *tests, struct tools *tools)
{
	struct command *command = tools->project->command;
	int r;

	*tests = (struct tests){ .tools = tools, .memory = MEMORY_LIMIT };
	tests->preludes =
		(const char **)command_alloc(command, tools->project->n_units *
							      sizeof *tests->preludes);
	r = program_build(tools) ?: sandbox_clear(tests);
	if (r < 0 || program_run(tests, NULL, NULL, NULL) == RUNNER_PASSED)
		return r;
	/* Then only the runner limits the memory. */
	tests->memory = ADDRESS_LIMIT;
	if (program_run(tests, NULL, NULL, NULL) == RUNNER_PASSED)
		return 0;
	out_print(&command->err, OUT_PLAIN, "%s", tools->output);
	return command_fail(
		command, CELL_UNKNOWN,
		"the test program does not start in the sandbox; try `cell-sandbox --check`");
}

/* The distinct integers in TEXT. */
static json_t *literals_find(const char *text)
{
	json_t *list = json_array();

	for (const char *at = text + 1; *at && json_array_size(list) < LITERALS_MAX; at++) {
		json_auto_t *number = NULL;

		if (!isdigit((unsigned char)*at) || isalnum((unsigned char)at[-1]))
			continue;
		number = json_integer(strtoll(at - (at[-1] == '-'), NULL, 0));
		if (!finding_is_in(list, number))
			(void)json_array_append(list, number);
	}
	return list;
}

/* The description for the runner. */
static const char *inputs_print(struct command *command, const struct function *function)
{
	json_auto_t *inputs = json_copy(function->inputs);
	size_t len;
	char *text;

	(void)json_object_set_new(inputs, "literals", literals_find(function->text));
	len = json_dumpb(inputs, NULL, 0, JSON_COMPACT);
	text = command_alloc(command, len);
	(void)json_dumpb(inputs, text, len, JSON_COMPACT);
	return text;
}

int tests_run_inputs(struct tests *tests, struct function *function)
{
	struct project *project = tests->tools->project;
	const char *symbol =
		command_text(project->command, CALL_SYMBOL, function - project->functions);
	const char *inputs = inputs_print(project->command, function);
	json_auto_t *list = json_array();
	int r = sandbox_clear(tests);

	if (r < 0)
		return r;
	if (program_run(tests, WORDS(symbol, inputs), function, list) == RUNNER_NOT_LOADED)
		return command_fail(
			project->command, CELL_UNKNOWN,
			"the test program cannot call %s; LDFLAGS must not hide symbols",
			function->name);
	(void)json_object_set(function->record, BY_INPUTS, list);
	return 0;
}

/* ---- written tests ---- */

/* The expanded unit, and then its macros. So the sandbox needs none of the project's files.
 */
static int prelude_make(struct tests *tests, size_t unit)
{
	const char *const *headers =
		WORDS("-include", tools_shipped(tests->tools, "../share/cell/ai/prelude.h"));
	struct strbuf text = strbuf_new(tests->tools->project->arena);
	int r;

	if (tests->preludes[unit])
		return 0;
	r = tools_preprocess(tests->tools, "gcc", unit, headers, &text);
	if (r == 0)
		r = tools_preprocess(tests->tools, "gcc", unit,
				     tools_join(tests->tools, headers, WORDS("-dM")), &text);
	if (r < 0)
		return r;
	tests->preludes[unit] = strbuf_text(&text);
	return text.failed ? no_memory(&tests->tools->project->command->error, "a source")
			   : 0;
}

int tests_run_written(struct tests *tests, struct function *function, const char *statements)
{
	const char *const *compile =
		WORDS("gcc", "-std=gnu2x", SANITIZE_FLAGS, "-shared", "-fPIC",
		      "-Werror=implicit-function-declaration", "-Werror=int-conversion",
		      "-Werror=incompatible-pointer-types", "-fmax-errors=1", "/test/test.c",
		      "-lm", "-o", "test.so");
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct strbuf text = strbuf_new(&scratch);
	json_auto_t *list = json_array();
	int r = prelude_make(tests, function->unit) ?: sandbox_clear(tests);

	if (r < 0)
		return r;
	strbuf_put(&text,
		   "%s\nvoid " RUNNER_TEST "(struct cell_call *call)\n{\n# 1 \"%s\"\n%s\n}\n",
		   tests->preludes[function->unit],
		   function_test_path(tests->tools->project, function), statements);
	r = tools_write(tests->tools, tools_path(tests->tools, "test.c"), &text);
	if (r < 0)
		return r;
	if (sandbox_run(tests, MEMORY_LIMIT, "test.c", compile) != 0 ||
	    program_run(tests, WORDS("./test.so"), function, list) == RUNNER_NOT_LOADED)
		return TEST_NOT_COMPILED;
	(void)json_object_set(function->record, BY_TEST, list);
	return 0;
}
