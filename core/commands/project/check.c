/*
 * cell check: compare the sources and the running cells with the locks.
 */
#include "sources.h"

#include <cell/cell.h>

struct options {
	bool offline;
	bool twice;
};

static const struct opts_option options[] = {
	{ 0, "offline", OPTS_FLAG, offsetof(struct options, offline),
	  .help = "ask no cell; only check that .cell has every answer" },
	{ 0, "twice", OPTS_FLAG, offsetof(struct options, twice),
	  .help = "ask the cells again, and compare their answers with .cell" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "FILE",
	  .help = "sources (default: from compile_commands.json, else from earlier builds)",
	  .words = OPTS_FILE, .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell check", "check that .cell is up to date" },
	{ "cell check --offline", "the same on a machine without a node, as in CI" },
	{ "cell check --twice bank.c", "check that the cells repeat their answers" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell check",
	.summary = "compare sources with the locks in .cell",
	.text = "Expands each source as cellc --locked would, and shows what would change. "
		"Nothing is compiled, written or provisioned.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
};

static int check(struct command *command, const struct options *o, struct cell_arena *arena)
{
	const char *before[4] = { "--locked", "-fsyntax-only" };
	struct project project;
	struct sources sources;
	size_t n_bad = 0;
	int r = sources_project(&project, command, arena);

	if (r == 0)
		r = sources_find(&sources, command, &project, command->opts.args,
				 command->opts.n_args, arena);
	if (r < 0)
		return r;
	if (o->offline)
		before[2] = "--offline";
	else if (o->twice)
		before[2] = "--fresh";
	for (size_t i = 0; i < sources.n; i++) {
		int status;

		r = sources_run(command, &sources.list[i], before, NULL, false, arena, &status);
		if (r < 0)
			return r;
		n_bad += status != 0;
	}
	if (n_bad)
		return command_fail(
			command, CELL_UNKNOWN,
			"%zu of %zu files have errors or differ from .cell (to update "
			".cell: cell fetch)",
			n_bad, sources.n);
	command_note(command, "%zu file%s: .cell is up to date", sources.n,
		     sources.n == 1 ? "" : "s");
	return 0;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;
	struct cell_arena arena;
	int err;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	if (o.offline && o.twice)
		return command_usage(&command,
				     "--offline and --twice cannot be used together");
	command.exit_on_error = 1;
	cell_arena_init(&arena, 0);
	err = check(&command, &o, &arena);
	cell_arena_deinit(&arena);
	return command_end(&command, err);
}
