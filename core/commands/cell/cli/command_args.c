/*
 * The part of command.h that reads a command line. `cell` starts before every verb and links
 * only this part, so nothing here may call a node or use another library.
 */
#include <cell/internal/command.h>

#include <cell/cell.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/program.h>
#include <cell/internal/remote.h>
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void name_make(struct command *command)
{
	const struct opts *opts = &command->opts;

	(void)snprintf(command->name, sizeof command->name, "%s%s%s",
		       opts->parent ? opts->parent->name : "", opts->parent ? " " : "",
		       opts->command->name);
}

static int usage_fail(struct command *command, const char *text)
{
	FILE *file = command->err.file;

	out_print(&command->err, OUT_PLAIN, "%s: %s\nusage: ", command->name, text);
	opts_synopsis(file, command->opts.parent, command->opts.command);
	fprintf(file, "%s --help says more\n", command->name);
	return 2;
}

static bool done(struct command *command, int exit_code)
{
	command->exit_code = exit_code;
	return false;
}

bool remote_is_wanted(const struct command *command)
{
	const char *env = command->opts.common.env, *here = getenv(REMOTE_VARIABLE);

	return env && !(here && strcmp(here, env) == 0);
}

/* Become `cell --env NAME VERB ARGUMENT...`, which goes to the server. Returns if it cannot.
 */
static int remote_become(struct command *command, const struct opts_command *table, int argc,
			 char **argv)
{
	const char *first[] = { "cell", "--env", command->opts.common.env,
				table->name + strlen("cell ") };
	const size_t n_first = sizeof first / sizeof *first;
	char **words = calloc(n_first + (size_t)argc, sizeof *words);
	char path[PATH_MAX + sizeof "/cell"];

	(void)snprintf(path, sizeof path, "%s/cell", program_folder());
	if (words) {
		memcpy(words, first, sizeof first);
		memcpy(words + n_first, argv + 1, ((size_t)argc - 1) * sizeof *words);
		(void)execv(path, words);
	}
	fprintf(command->err.file, "%s: %s: %s\n", command->name, path, strerror(errno));
	free(words);
	return 1;
}

static void preview_print(const struct opts_command *table)
{
	const char *space = strchr(table->name, ' ');
	const char *reason = space ? verb_preview_reason(space + 1) : NULL;

	if (reason)
		printf("\nThis is a preview; see cell-releases(7).\n%s\n", reason);
}

bool command_read_args(struct command *command, const struct opts_command *table, int argc,
		       char **argv, void *options)
{
	const struct opts_common *common = &command->opts.common;
	struct cell_error err;
	int r;

	*command = (struct command){ .opts.command = table };
	r = opts_parse(&command->opts, table, argc, argv, options, &err);
	command->out = out_open(stdout, common->color);
	command->err = out_open(stderr, common->color);
	command->is_json = common->json;
	name_make(command);
	if (r < 0)
		return done(command, usage_fail(command, err.text));
	if (common->help) {
		opts_help(stdout, command->opts.parent, command->opts.command);
		preview_print(table);
		return done(command, 0);
	}
	if (common->version) {
		printf("%s %s\n", command->name, cell_version());
		return done(command, 0);
	}
	if (remote_is_wanted(command) && !table->handles_env)
		return done(command, remote_become(command, table, argc, argv));
	if (common->rundir && setenv("CELL_RUNDIR", common->rundir, 1) < 0)
		return done(command, usage_fail(command, strerror(errno)));
	return true;
}

int command_usage(struct command *command, const char *format, ...)
{
	char text[CELL_ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	return usage_fail(command, text);
}

const char *command_arg(const struct command *command, size_t i)
{
	return i < command->opts.n_args ? command->opts.args[i] : NULL;
}
