/* cell registry key: change the keys that may sign for a package. */
#include "cmd.h"

#include "index/submit.h"
#include "release/date.h"
#include "trust/keyring.h"

#include <string.h>

static int run(struct command *command, const struct options *options)
{
	bool adds = !strcmp(command_arg(command, 0), "add");
	struct entry entry = { .action = adds ? ENTRY_KEY : ENTRY_RETIRE,
			       .package = { .name = command_arg(command, 1) } };
	struct listing_key *key = &entry.key;
	int r;

	if (options->expires && !adds)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "only add takes --expires");
	r = keyring_read_key(command_arg(command, 2), &key->key, &command->error);
	if (r == 0 && options->expires)
		r = date_parse(options->expires, &key->expires_at_s, &command->error);
	if (r == 0)
		r = indexes_submit(options->index, &entry, options->key, &command->error);
	if (r == 0)
		command_note(command, "%s %s for %s%s%s", public_key_fingerprint(key->key),
			     adds ? "signs" : "no longer signs", entry.package.name,
			     options->expires ? " until " : "", options->expires ?: "");
	return r;
}

static const struct opts_option options[] = {
	OPTION_ONLY_INDEX,
	OPTION_KEY,
	{ 0, "expires", OPTS_TEXT, offsetof(struct options, expires), "DATE",
	  .help = "refuse its releases from this date on (never)" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "ACTION", "add or retire", .choices = "add|retire" },
	{ "PACKAGE", .help = "a package of yours" },
	{ "KEY", "ed25519:HEX, a .pub file, or its line", .words = OPTS_FILE },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry key add json bob.pub", "let Bob publish, too" },
	{ "cell registry key retire json old.pub", "its releases stay good" },
	{ 0 },
};

const struct registry_verb key_verb = {
	.table = { .name = "key",
		   .summary = "choose the keys that may sign for a package",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments },
	.run = run,
};
