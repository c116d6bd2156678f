/* `cell`: finds the program for a verb and becomes it. */
#include "cli/dispatch.h"

#include <cell/cell.h>
#include <cell/internal/remote.h>
#include <commit.gen.h>
#include <string.h>

static const struct opts_argument arguments[] = {
	{ "VERB", .words = OPTS_VERB },
	{ "ARGUMENT", .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell",
	.summary = "processes that call each other",
	.arguments = arguments,
	.has_json = true,
	.in_order = true,
	.handles_env = true,
};

/* Run WORDS on a server of the environment that --env names. Returns an exit code. */
static int forward(struct command *command, char **words)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct app_file file;
	struct app_env env;
	int r = app_file_read(NULL, &arena, &file, &command->error);

	if (r == 0)
		r = app_file_env(&file, command->opts.common.env, &arena, &env,
				 &command->error);
	if (r == 0)
		return remote_run(command, &env, words, -1);
	out_print(&command->err, OUT_PLAIN, "cell: --env: %s\n", command->error.text);
	return cell_status_exit_code(r);
}

int main(int argc, char **argv)
{
	struct command command;
	const char *verb;

	if (argc >= 2 && strcmp(argv[1], "--complete") == 0)
		return dispatch_complete(argv + 2, (size_t)argc - 2);
	if (argc >= 2 && strcmp(argv[1], REMOTE_OPTION) == 0)
		return remote_serve(argv + 2);
	if (argc == 1) {
		help_short(stderr);
		return 2;
	}
	/* -h is ours only before the verb; after it, it is the verb's. */
	if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
		help_overview(stdout);
		return 0;
	}
	if (strcmp(argv[1], "--version") == 0) {
		printf("cell %s (%s)\n", cell_version(), CELL_COMMIT);
		return 0;
	}
	if (!command_read_args(&command, &table, argc, argv, NULL))
		return command.exit_code;
	verb = command_arg(&command, 0);
	if (strcmp(verb, "help") == 0)
		return help(&command, command_arg(&command, 1));
	/* A deploy has files to send along. */
	if (remote_is_wanted(&command) && strcmp(verb, "deploy") != 0)
		return forward(&command, argv + 1);
	return dispatch(&command, verb, command.opts.args + 1, command.opts.n_args - 1);
}
