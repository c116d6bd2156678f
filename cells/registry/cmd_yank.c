/* cell registry yank: keep new resolutions from choosing a release. */
#include "cmd.h"

#include "index/submit.h"
#include "package/version.h"

static int run(struct command *command, const struct options *options)
{
	const char *name = command_arg(command, 0), *version = command_arg(command, 1);
	const struct entry entry = {
		.action = options->undoes ? ENTRY_UNYANK : ENTRY_YANK,
		.package = { .name = name },
		.release = { .version = version, .yank_reason = options->reason },
	};
	int r;

	if (!version_is_valid(version))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not a version like 1.2.0", version);
	if (options->reason && options->undoes)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--undo takes no --reason");
	if (options->reason && !text_is_printable(options->reason))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the reason must be one line of printable text");
	r = indexes_submit(options->index, &entry, options->key, &command->error);
	if (r == 0)
		command_note(command, "%s %s is %s", name, version,
			     options->undoes ? "available" : "yanked");
	return r;
}

static const struct opts_option options[] = {
	OPTION_ONLY_INDEX,
	OPTION_KEY,
	{ 0, "reason", OPTS_TEXT, offsetof(struct options, reason), "TEXT",
	  .help = "tell its users why" },
	{ 0, "undo", OPTS_FLAG, offsetof(struct options, undoes),
	  .help = "make the release available again" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "a package of yours" },
	{ "VERSION", .help = "one of its releases" },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry yank json 1.2.0", "locks that have it still build" },
	{ "cell registry yank --undo json 1.2.0", "offer it again" },
	{ 0 },
};

const struct registry_verb yank_verb = {
	.table = { .name = "yank",
		   .summary = "withdraw a release from new resolutions",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments },
	.run = run,
};
