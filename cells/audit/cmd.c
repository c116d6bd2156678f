/* cell audit: list, verify and export the audit trail. See cell-audit(1). */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <sodium.h>

#define AT(member) offsetof(struct options, member)
#define FILTER(member, word, text)                                                           \
	{ 0, #member, OPTS_TEXT, AT(member), .value = (word), .help = (text) }
#define FILTERS                                                                              \
	FILTER(action, "NAME", "only this action"),                                          \
		FILTER(program, "NAME", "only entries of this program"),                     \
		FILTER(user, "NAME", "only what this user did"),                             \
		FILTER(subject, "NAME", "only about this, such as shop/customer:7"),         \
		{ 0,                                                                         \
		  "outcome",                                                                 \
		  OPTS_TEXT,                                                                 \
		  AT(outcome),                                                               \
		  .value = "WORD",                                                           \
		  .choices = "ok|failed|refused|started|unknown",                            \
		  .help = "only this outcome" },                                             \
		{ 0,                                                                         \
		  "since",                                                                   \
		  OPTS_DURATION,                                                             \
		  AT(since_ns),                                                              \
		  .value = "DURATION",                                                       \
		  .help = "only entries that are newer" }

static const struct opts_option list_options[] = {
	FILTERS,
	{ 'n', "limit", OPTS_NUMBER, AT(limit), .value = "N",
	  .help = "at most so many entries; 0 for all (100)" },
	{ 0 },
};
static const struct opts_option export_options[] = {
	{ 0, "csv", OPTS_FLAG, AT(csv),
	  .help = "for a spreadsheet; only this can be filtered" },
	FILTERS,
	{ 0 },
};
static const struct opts_option verify_options[] = {
	{ 0, "checkpoint", OPTS_TEXT, AT(checkpoint), .value = "FILE", .words = OPTS_FILE,
	  .help = "the chain must contain this checkpoint" },
	{ 0, "save", OPTS_TEXT, AT(save), .value = "FILE", .words = OPTS_FILE,
	  .help = "write the newest checkpoint, if all is well" },
	{ 0, "key", OPTS_LIST, AT(keys), .value = "KEY",
	  .help = "accept this signing key, too; repeat it for each" },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list entries, the newest first",
	.options = list_options,
};
static const struct opts_command verify_verb = {
	.name = "verify",
	.summary = "find the first entry that was changed, removed or moved",
	.options = verify_options,
	.arguments =
		(const struct opts_argument[]){
			{ "EXPORT", .help = "verify this file, without a node; - is stdin",
			  .words = OPTS_FILE, .is_optional = true },
			{ 0 },
		},
};
static const struct opts_command export_verb = {
	.name = "export",
	.summary = "print the whole chain, as lines of JSON",
	.options = export_options,
};

static const struct opts_command table = {
	.name = "cell audit",
	.summary = "list, verify and export the audit trail",
	.text = "Programs write to it with audit-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell audit", "list the newest entries" },
			{ "cell audit list --outcome refused", "see who was turned away" },
			{ "cell audit verify", "check the chain" },
			{ 0 },
		},
	.commands = (const struct opts_command *const[]){ &list_verb, &verify_verb,
							  &export_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static int servers_sync(struct command *command, struct audit_synced *synced)
{
	struct cell_call *call = command_call(command);
	const int err =
		audit_sync(call, &(struct audit_sync_request){ .all_servers = true }, synced);

	for (size_t i = 0; !err && i < synced->n_delays; i++)
		command_note(command, "entries may still wait on %s: %s",
			     synced->delays[i].node, synced->delays[i].reason);
	return err;
}

static int page_visit(struct cell_call *call, const struct audit_page *page,
		      struct walk *walk)
{
	for (size_t i = 0; i < page->n_blocks; i++) {
		struct audit_block block;
		int r = message_decode(cell_arena(call), &audit_block_type, page->blocks[i],
				       &block, cell_error_slot(call));

		if (r != -ENOMEM)
			r = walk->visit(r == 0 && block.checkpoint ? &block : NULL,
					walk->userdata);
		if (r)
			return r;
	}
	return 0;
}

int chain_walk(struct command *command, struct walk *walk)
{
	struct audit_range range = { .backwards = walk->is_backwards };
	struct cell_call *call = command_call(command);
	int r = servers_sync(command, &walk->synced);
	const struct cell_arena_mark mark = cell_mark(call);

	while (r == 0) {
		struct audit_page page;

		r = audit_read(call, &range, &page);
		if (r < 0)
			return r;
		if (!range.from)
			walk->length = page.length;
		r = page_visit(call, &page, walk);
		cell_rewind(call, mark);
		/* Writers may be faster than this walk. */
		if (!page.next || (!range.backwards && page.length > walk->length &&
				   page.next > walk->length))
			break;
		range.from = page.next;
	}
	return r == WALK_STOP ? 0 : r;
}

static int act(struct command *command, const struct options *options)
{
	if (sodium_init() < 0)
		return command_fail(command, CELL_INTERNAL, "libsodium cannot start");
	if (command->opts.command == &verify_verb)
		return cmd_verify(command, options);
	if (command->opts.command == &export_verb)
		return cmd_export(command, options);
	return cmd_list(command, options);
}

int main(int argc, char **argv)
{
	struct options options = { .limit = 100 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	return command_end(&command, act(&command, &options));
}
