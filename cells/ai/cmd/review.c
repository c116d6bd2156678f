/*
 * The analyzer and the tests run each time, because a function that is called may have
 * changed. If one tool fails, the others go on, and the command fails at its end.
 */
#include "review.h"

#include "../chat.h"
#include "findings.h"
#include "http.h"
#include "stamp.h"
#include "tests.h"

#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#define TEST_MAX_BYTES (1 << 20)

struct review {
	struct project *project;
	const struct server_conf *server;
	struct tests tests;
	bool again, can_ask, can_test;
	unsigned n_asked;
	struct cell_error failure; /* the first */
};

/* A result of `take`, beside 0 and errors. */
enum { OLD_ANSWER_STAYS = 1 };

/* A kind of question to the model. */
struct task {
	const char *key; /* of the record: the model that has answered */
	bool (*is_wanted)(const struct review *review, const struct function *function);
	json_t *(*request)(const char *source, const json_t *inputs,
			   struct cell_arena *arena);
	int (*take)(struct review *review, struct function *function, const char *content);
};

/* Remember the command's error R. Returns whether there is none. */
static bool is_fine(struct review *review, int r)
{
	if (r < 0 && !review->failure.code)
		review->failure = review->project->command->error;
	return r >= 0;
}

static void note(const struct review *review, const struct function *function,
		 const char *text)
{
	function_say(review->project, function, function->span.name, "note", text);
}

/* ---- the model ---- */

static bool review_is_wanted(const struct review *, const struct function *function)
{
	return function->wants_review;
}

static int review_take(struct review *review, struct function *function, const char *content)
{
	json_auto_t *list = json_array();

	if (chat_read_findings(content, &function->span, list)) {
		(void)json_object_set(function->record, BY_MODEL, list);
		return 0;
	}
	note(review, function,
	     "the model's review is unreadable, or longer than max-tokens; "
	     "--again asks again");
	return json_object_get(function->record, BY_MODEL) ? OLD_ANSWER_STAYS : 0;
}

static bool test_is_wanted(const struct review *review, const struct function *function)
{
	return function->inputs && review->can_test &&
	       !path_exists(function_test_path(review->project, function));
}

static int test_take(struct review *review, struct function *function, const char *content)
{
	struct project *project = review->project;
	const char *code = chat_read_test(content, function->name, project->arena);
	int r;

	if (!code) {
		note(review, function, "the model has written no test; --again asks again");
		return 0;
	}
	r = tests_run_written(&review->tests, function, code);
	if (r == TEST_NOT_COMPILED) {
		note(review, function,
		     "the model's test does not compile, so it is not kept");
		return 0;
	}
	if (r < 0)
		return r;
	return project_write(project, function_test_path(project, function),
			     command_text(project->command, "%s\n", code));
}

static const struct task review_task = {
	.key = "reviewed_by",
	.is_wanted = review_is_wanted,
	.request = chat_review_request,
	.take = review_take,
};

static const struct task test_task = {
	.key = "tested_by",
	.is_wanted = test_is_wanted,
	.request = chat_test_request,
	.take = test_take,
};

/* Each answer is stored at once, so an interrupted review keeps it. */
static int answer_take(struct review *review, const struct task *task,
		       struct function *function, const struct question *question)
{
	struct command *command = review->project->command;
	int r;

	if (!question->request) {
		note(review, function, "its text is not UTF-8, so the model is not asked");
		return 0;
	}
	if (question->result != 0) {
		note(review, function,
		     command_text(command, "the server has failed: %s", question->err.text));
		review->can_ask &= question->result == HTTP_REFUSED;
		return command_fail(command, CELL_UNAVAILABLE,
				    "%s did not answer all; run this again, or add --local",
				    review->server->url);
	}
	r = task->take(review, function, question->content);
	if (r != 0)
		return r;
	(void)json_object_set_new(function->record, task->key,
				  json_string(review->server->model));
	return record_save(review->project, function);
}

static void batch_ask(struct review *review, const struct task *task, struct function **batch,
		      size_t n)
{
	const struct server_conf *server = review->server;
	struct command *command = review->project->command;
	struct question *questions = command_alloc(command, n * sizeof *questions);
	struct out_progress progress = { .out = &command->err };

	if (review->n_asked == 0)
		command_note(command, "sending marked functions to %s at %s", server->model,
			     server->url);
	for (size_t i = 0; i < n; i++) {
		questions[i].server = server;
		questions[i].request =
			task->request(batch[i]->text, batch[i]->inputs, &questions[i].arena);
		review->n_asked += questions[i].request != NULL;
	}
	out_progress(&progress, "asking about %s", batch[0]->name);
	http_ask(questions, n);
	out_progress_end(&progress);
	for (size_t i = 0; i < n; i++) {
		(void)is_fine(review, answer_take(review, task, batch[i], &questions[i]));
		question_deinit(&questions[i]);
	}
}

static void task_run(struct review *review, const struct task *task)
{
	struct function *batch[PARALLEL_MAX];
	size_t n = 0;

	for (size_t i = 0; review->can_ask && i < review->project->n_functions; i++) {
		struct function *function = &review->project->functions[i];
		bool is_open = review->again || !json_object_get(function->record, task->key);

		if (function->is_chosen && is_open && task->is_wanted(review, function))
			batch[n++] = function;
		if (n == review->server->parallel) {
			batch_ask(review, task, batch, n);
			n = 0;
		}
	}
	if (n)
		batch_ask(review, task, batch, n);
}

/* ---- the local tools ---- */

static int written_test(struct review *review, struct function *function)
{
	struct project *project = review->project;
	const char *path = function_test_path(project, function), *error;
	size_t len;
	char *code;
	int r;

	if (!path_exists(path)) {
		(void)json_object_del(function->record, BY_TEST);
		return 0;
	}
	r = path_read_text(path, TEST_MAX_BYTES, project->arena, &code, &len,
			   &project->command->error);
	if (r == 0)
		r = tests_run_written(&review->tests, function, code);
	if (r != TEST_NOT_COMPILED)
		return r;
	error = strstr(review->tests.tools->output, "error: ");
	if (error)
		note(review, function,
		     command_text(project->command, "%.*s", (int)strcspn(error, "\n"),
				  error));
	return command_fail(project->command, CELL_UNKNOWN,
			    "%s does not compile any more; correct it or delete it", path);
}

/* Without this note, a function that ends at its first read would look tested. */
static int inputs_run(struct review *review, struct function *function)
{
	const int r = tests_run_inputs(&review->tests, function);

	if (r == 0 && review->tests.n_unavailable)
		note(review, function,
		     command_text(review->project->command,
				  "%u inputs reached a table or another cell, and none got "
				  "past it; test the code behind it with `cell test`",
				  review->tests.n_unavailable));
	return r;
}

static int inputs_test(struct review *review, struct function *function)
{
	const char *type = show_text(function->inputs, "unsupported");

	if (!*type)
		return inputs_run(review, function);
	(void)json_object_del(function->record, BY_INPUTS);
	note(review, function,
	     command_text(review->project->command,
			  "inputs of the type '%s' cannot be generated; see ai-macros(7)",
			  type));
	return 0;
}

/* Returns whether all of its tests have run. */
static bool function_test(struct review *review, struct function *function)
{
	bool has_run;

	if (!function->inputs)
		return true;
	if (!review->can_test)
		return false;
	has_run = is_fine(review, inputs_test(review, function));
	return is_fine(review, written_test(review, function)) && has_run;
}

static int functions_review(struct review *review, struct tools *tools)
{
	struct project *project = review->project;
	json_auto_t *files = stamp_hash_files(project);
	bool has_tests = false, is_analyzed = true;
	size_t n = 0;
	int r = 0;

	stamp_check(project);
	task_run(review, &review_task);
	for (size_t i = 0; i < project->n_units; i++)
		is_analyzed &= is_fine(review, tools_analyze(tools, i));
	for (size_t i = 0; i < project->n_functions; i++)
		has_tests |= project->functions[i].is_chosen && project->functions[i].inputs;
	review->can_test = has_tests && is_fine(review, tests_open(&review->tests, tools));
	for (size_t i = 0; r == 0 && i < project->n_functions; i++) {
		struct function *function = &project->functions[i];

		if (!function->is_chosen)
			continue;
		function->is_current = function_test(review, function) &&
				       (is_analyzed || !function->wants_review);
		r = record_save(project, function);
		n++;
	}
	if (r == 0)
		r = stamp_save(project, files);
	if (r == 0)
		task_run(review, &test_task);
	command_note(project->command, "functions: %zu; questions to a model: %u", n,
		     review->n_asked);
	return r;
}

int review_run(struct project *project, const struct server_conf *server, bool again)
{
	/* Not .cell, which the build locks. */
	cell_cleanup(fd_close) int lock = open(".", O_RDONLY | O_CLOEXEC);
	cell_cleanup(tools_close) struct tools tools = { 0 };
	struct review review = { .project = project,
				 .server = server,
				 .again = again,
				 .can_ask = server->url != NULL };
	struct command *command = project->command;
	int r;

	if (flock(lock, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		return command_fail(command, CELL_UNAVAILABLE,
				    "another review of this project is running");
	r = tools_open(&tools, project) ?: project_choose(project);
	if (r < 0)
		return r;
	if (project->n_lost)
		(void)is_fine(&review, command_fail(command, CELL_UNKNOWN,
						    "a marked function was not found"));
	else if (!project->n_functions)
		return command_fail(command, CELL_NOT_FOUND, NO_MARKS);
	r = records_prune(project) ?: functions_review(&review, &tools);
	if (r < 0)
		return r;
	r = findings_warn(project);
	if (!review.failure.code)
		return r;
	/* A failed test decides the exit status. */
	return command_fail(command, r ?: review.failure.code, "%s", review.failure.text);
}
