/* cell ai: review and test the marked functions of a project. See cell-ai(1). */
#include "cmd/findings.h"
#include "cmd/review.h"
#include "cmd/stamp.h"

#include <cell/internal/path.h>
#include <cell/internal/xdg.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define CONF_MAX_BYTES 65536

struct options {
	bool again, is_local;
};

static const struct opts_argument functions[] = {
	{ "FUNCTION", .help = "only these (all marked ones)", .is_optional = true,
	  .repeats = true },
	{ 0 },
};

static const struct opts_option review_options[] = {
	{ 0, "again", OPTS_FLAG, offsetof(struct options, again),
	  .help = "also ask about unchanged functions" },
	{ 0, "local", OPTS_FLAG, offsetof(struct options, is_local),
	  .help = "ask no model, even if you have named a server" },
	{ 0 },
};

static const struct opts_command review_command = {
	.name = "review",
	.summary = "review and test the functions, and store the findings",
	.options = review_options,
	.arguments = functions,
	.has_json = true,
};

static const struct opts_command list_command = {
	.name = "list",
	.summary = "list the stored findings",
	.arguments = functions,
	.has_json = true,
};

static const struct opts_command diff_command = {
	.name = "diff",
	.summary = "print the proposed fixes as a patch",
	.arguments = functions,
};

static const struct opts_command dismiss_command = {
	.name = "dismiss",
	.summary = "hide a function's findings until it changes",
	.arguments =
		(const struct opts_argument[]){
			{ "FUNCTION", .help = "a function whose findings are wrong",
			  .repeats = true },
			{ 0 } },
};

static const struct opts_command check_command = {
	.name = "check",
	.summary = "print the stored findings as warnings, as each build does",
	.arguments = (const struct opts_argument[]){ { "OBJECT",
						       .help = "the program's object files",
						       .words = OPTS_FILE, .repeats = true },
						     { 0 } },
};

static const struct opts_example examples[] = {
	{ "cell ai review", "check each function with ai::review or ai::test" },
	{ "cell ai diff interest", "read the fix that a model proposes" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell ai",
	.summary = "review and test the marked functions of a project",
	.text = "No source leaves this machine, unless ~/.config/cell/ai.conf names a server.",
	.examples = examples,
	.commands = (const struct opts_command *const[]){ &review_command, &list_command,
							  &diff_command, &dismiss_command,
							  &check_command, NULL },
};

/* Prepare READER for PATH. A missing file is empty. */
static int conf_read(struct project *project, const char *path, struct setting_reader *reader,
		     char **ret_text)
{
	size_t len;

	*reader = (struct setting_reader){ .file = { .path = path,
						     .err = &project->command->error },
					   .page = "cell-ai(1)",
					   .arena = project->arena };
	if (path_exists(path))
		return path_read_text(path, CONF_MAX_BYTES, project->arena, ret_text, &len,
				      reader->file.err);
	*ret_text = command_alloc(project->command, 0);
	return 0;
}

/* As for cellc, a stranger's .cell does not count: in /tmp anybody could make one. */
static int project_enter(struct project *project)
{
	struct stat start = { 0 }, found;
	struct setting_reader reader;
	char here[PATH_MAX], *text;
	int r;

	(void)stat(".", &start);
	while (stat(".cell", &found) < 0 || (found.st_uid != geteuid() && found.st_uid != 0 &&
					     found.st_uid != start.st_uid))
		if (!getcwd(here, sizeof here) || strcmp(here, "/") == 0 || chdir("..") < 0)
			return command_fail(
				project->command, CELL_NOT_FOUND,
				"no .cell in this folder or above it; run this in a cell's project");
	r = conf_read(project, ".cell/" CONF_NAME, &reader, &text)
		    ?: project_conf_parse(&project->conf, &reader, text);
	command_warn(project->command, &reader.file.warning);
	return r;
}

/* The server is known before any file of the project is read, or its Makefile runs. */
static int review(struct project *project, const struct options *options)
{
	struct server_conf server = { 0 };
	struct setting_reader reader;
	char path[PATH_MAX], *text;

	if (!options->is_local) {
		int r = conf_read(project, xdg_path(path, XDG_CONFIG, CONF_NAME), &reader,
				  &text)
				?: server_conf_parse(&server, &reader, text);

		if (r < 0)
			return r;
		command_warn(project->command, &reader.file.warning);
	}
	return project_enter(project) ?: review_run(project, &server, options->again);
}

static int check(struct project *project)
{
	const struct opts *opts = &project->command->opts;
	int r = 0;

	for (size_t i = 0; r == 0 && i < opts->n_args; i++)
		r = project_add_object(project, opts->args[i], true);
	/* With -flto, only the program shows its marks. */
	if (r == 0 && !project->n_functions)
		r = project_add_recorded(project);
	stamp_check(project);
	return r ?: findings_warn(project);
}

static int run(struct project *project, const struct options *options)
{
	const struct opts_command *verb = project->command->opts.command;
	int r;

	if (verb == &review_command)
		return review(project, options);
	if (verb == &check_command)
		return project_enter(project) ?: check(project);
	r = project_enter(project) ?: project_add_recorded(project) ?: project_choose(project);
	if (r < 0)
		return r;
	stamp_check(project);
	if (verb == &diff_command)
		return findings_diff(project);
	if (verb == &dismiss_command)
		return findings_dismiss(project);
	return findings_list(project);
}

int main(int argc, char **argv)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct options options = { 0 };
	struct command command;
	struct project project = { .command = &command, .arena = &arena };
	int r;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	r = run(&project, &options);
	project_deinit(&project);
	return command_end(&command, r);
}
