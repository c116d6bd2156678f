/* cell security: export or forget the data of one person. */
#include "cmd.h"

#include "security.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* A table without an index on its subject is read whole, and so is each topic. */
#define TIMEOUT_MS (3600 * 1000)

struct cell_call *long_call(struct command *command)
{
	return cell_within_ms(command_call(command), TIMEOUT_MS);
}

static int verb_export(struct command *command, const struct options *options)
{
	struct security_export_request request = { .subject = command_arg(command, 0),
						   .format = SECURITY_FORMAT_TEXT,
						   .may_be_partial = options->is_partial,
						   .is_same_person =
							   options->is_same_person };
	struct security_export_cursor cursor;
	const struct security_piece *piece;

	if (options->is_csv && command->is_json)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give either --csv or --json");
	if (options->is_csv && command->out.is_terminal)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "CSV may hold control characters; add >FILE");
	if (options->is_csv)
		request.format = SECURITY_FORMAT_CSV;
	if (command->is_json)
		request.format = SECURITY_FORMAT_JSON;
	cursor = security_export(long_call(command), &request);
	while ((piece = security_export_next(&cursor)))
		(void)fwrite(piece->data, 1, piece->n_data, command->out.file);
	return security_export_end(&cursor);
}

static void lines_print(const struct out *out, const char *title, const char *const *lines,
			size_t n)
{
	if (n)
		out_print(out, OUT_BOLD, "\n%s\n", title);
	for (size_t i = 0; i < n; i++)
		out_print(out, OUT_PLAIN, "  %s\n", lines[i]);
}

static int report_show(struct command *command, const struct security_report *report)
{
	static const struct show listing = {
		.rows = "places",
		.columns = { { .key = "place" }, { .key = "count" }, { .key = "outcome" } },
		.none = "there is nothing to clear",
	};
	int err = show_reply(command, &security_report_type, report, &listing);

	if (!command->is_json) {
		lines_print(&command->out, "Not covered:", report->not_covered,
			    report->n_not_covered);
		lines_print(&command->out, "Not finished:", report->unfinished,
			    report->n_unfinished);
	}
	if (err || !report->n_unfinished)
		return err;
	return command_fail(
		command, CELL_UNAVAILABLE,
		"some places are not cleared yet; the node keeps trying, and `cell health security` fails until then");
}

static int forget_check(struct command *command, struct security_forget_request request)
{
	struct security_report report;
	int err;

	request.only_checks = true;
	err = security_forget(long_call(command), &request, &report);
	if (!err && request.with_account && !*report.account)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the running cell security is too old for --account; run `cell retire security`");
	return err;
}

static int consent_ask(struct command *command, const struct security_forget_request *request)
{
	char answer[16];

	if (!isatty(STDIN_FILENO))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "there is no terminal to ask; add --yes");
	/* Text typed before the question is no answer to it. */
	(void)tcflush(STDIN_FILENO, TCIFLUSH);
	out_print(
		&command->err, OUT_PLAIN,
		"This destroys the personal data%s and the files of %s. No restore brings them back.\n"
		"Forget this subject (yes/no)? ",
		request->with_account ? ", the account" : "", request->subject);
	if (fgets(answer, sizeof answer, stdin) && strcasecmp(answer, "yes\n") == 0)
		return 0;
	command->exit_on_error = 1;
	return command_fail(command, CELL_ABORTED,
			    "the answer was not 'yes', so nothing has changed");
}

static void not_asked_warn(struct command *command, const struct security_report *report)
{
	const char *subject = shell_word(cell_arena(command_call(command)), report->subject);

	for (size_t i = 0; i < report->n_not_asked; i++)
		out_print(
			&command->err, OUT_WARN,
			"%s: warning: %s was not asked, and keeps its local accounts, rows and files; "
			"run there: cell security forget %s%s\n",
			command->name, report->not_asked[i],
			*report->account ? "--account " : "", subject);
}

static int verb_forget(struct command *command, const struct options *options)
{
	const struct security_forget_request request = { .subject = command_arg(command, 0),
							 .with_account =
								 options->with_account };
	struct security_report report;
	int err = 0;

	if (!options->is_sure || options->with_account)
		err = forget_check(command, request);
	if (!err && !options->is_sure)
		err = consent_ask(command, &request);
	if (err)
		return err;
	err = security_forget(long_call(command), &request, &report);
	if (err)
		return err;
	err = report_show(command, &report);
	not_asked_warn(command, &report);
	return err;
}

static int verb_sweep(struct command *command, const struct options *)
{
	struct security_report report;

	return security_sweep(long_call(command), &report) ?: report_show(command, &report);
}

static int verb_verify(struct command *command, const struct options *)
{
	static const struct show listing = {
		.rows = "places",
		.columns = { { .key = "place" }, { .key = "count" }, { .key = "outcome" } },
		.none = "no value was opened",
	};
	struct security_report report;
	const int err =
		security_verify(long_call(command), &report)
			?: show_reply(command, &security_report_type, &report, &listing);

	if (err)
		return err;
	if (!command->is_json) {
		lines_print(&command->out, "Not checked:", report.not_covered,
			    report.n_not_covered);
		lines_print(&command->out, "Not readable:", report.unfinished,
			    report.n_unfinished);
	}
	if (!report.n_unfinished)
		return 0;
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(
		command, CELL_DATA_LOSS,
		"some personal data cannot be read; if a newer key file exists, run: cell security restore FILE");
}

static int verb_unfinished(struct command *command, const struct options *)
{
	static const struct show listing = {
		.rows = "entries",
		.columns = { { .key = "subject" },
			     { .key = "asked_us", .as = SHOW_AGE },
			     { .key = "reason" } },
		.none = "each forget of this node has finished",
	};

	return show_method(command, &security_ref, &security_service, "Unfinished", NULL,
			   &listing);
}

static int verb_versions(struct command *command, const struct options *options)
{
	static const struct show listing = {
		.rows = "files",
		.columns = { { .key = "url" } },
		.none = "no bucket is known to keep versions of the key file",
	};
	const struct security_versions_request request = { .add = options->url ?: "",
							   .are_deleted =
								   options->are_deleted };
	struct security_versioned_list list;
	int err = security_versions(long_call(command), &request, &list);

	if (err || options->url)
		return err;
	return show_reply(command, &security_versioned_list_type, &list, &listing);
}

#define AT(member) offsetof(struct options, member)

static const struct opts_argument subject_argument[] = {
	{ "SUBJECT", .help = "STORE/TABLE:ID, such as shop/customer:7" },
	{ 0 },
};

static const struct opts_option export_options[] = {
	{ 0, "csv", OPTS_FLAG, AT(is_csv), .help = "print CSV, for a spreadsheet" },
	{ 0, "partial", OPTS_FLAG, AT(is_partial),
	  .help = "go on without servers and cells that do not answer" },
	{ 0, "same-person", OPTS_FLAG, AT(is_same_person),
	  .help = "confirm that a deleted row and the new one are of one person" },
	{ 0 },
};

static const struct opts_option forget_options[] = {
	{ 0, "yes", OPTS_FLAG, AT(is_sure), .help = "do not ask first" },
	{ 0, "account", OPTS_FLAG, AT(with_account),
	  .help = "also forget the login whose name is the subject's id" },
	{ 0 },
};

static const struct opts_argument file_argument[] = {
	{ "FILE", .help = "the backup of the keys; - for stdout or stdin",
	  .words = OPTS_FILE },
	{ 0 },
};

static const struct opts_option backup_options[] = {
	{ 'f', "force", OPTS_FLAG, AT(is_forced), .help = "replace a file that exists" },
	{ 0, "local", OPTS_FLAG, AT(is_local),
	  .help = "save this node's copy as it is, also without a majority" },
	{ 0, "no-keys", OPTS_FLAG, AT(no_keys), .help = "save only the forgotten subjects" },
	{ 0 },
};

static const struct opts_option restore_options[] = {
	{ 'f', "force", OPTS_FLAG, AT(is_forced),
	  .help = "let its hash keys and tombstones always win" },
	{ 0, "forget", OPTS_FLAG, AT(may_forget),
	  .help = "also forget the subjects that only FILE has forgotten" },
	{ 0, "same-lineage", OPTS_FLAG, AT(is_same_lineage),
	  .help = "take the place of the nodes that wrote FILE" },
	{ 0, "no-sweep", OPTS_FLAG, AT(no_sweep),
	  .help = "do not wait until its forgotten subjects are cleared" },
	{ 0, "verify", OPTS_FLAG, AT(only_verifies),
	  .help = "check FILE, and restore nothing" },
	{ 0, "compare", OPTS_FLAG, AT(only_compares),
	  .help = "only check that this node has all that FILE has" },
	{ 0, "still-held", OPTS_FLAG, AT(only_lists_held),
	  .help = "only list the forgotten subjects whose keys FILE still has" },
	{ 0, "into", OPTS_TEXT, AT(folder), .value = "DIR",
	  .help = "the cell's state folder, on a node that does not run",
	  .words = OPTS_FOLDER },
	{ 0 },
};

static const struct opts_option fork_options[] = {
	{ 0, "into", OPTS_TEXT, AT(folder), .value = "DIR",
	  .help = "the cell's state folder, on a node that does not run",
	  .words = OPTS_FOLDER },
	{ 0 },
};

static const struct opts_option versions_options[] = {
	{ 0, "add", OPTS_TEXT, AT(url), .value = "URL",
	  .help = "add a file, as `cell backup` does" },
	{ 0, "deleted", OPTS_FLAG, AT(are_deleted),
	  .help = "confirm that all their versions are deleted" },
	{ 0 },
};

static const struct verb {
	int (*run)(struct command *command, const struct options *options);
	struct opts_command table;
} verbs[] = {
	{ verb_unfinished,
	  { "unfinished", "list the forgets that still go on (the default)",
	    .has_json = true } },
	{ verb_export,
	  { "export", "print all that is held of a subject", .has_json = true,
	    .arguments = subject_argument, .options = export_options } },
	{ verb_forget,
	  { "forget", "destroy a subject's key, hashes and files", .has_json = true,
	    .arguments = subject_argument, .options = forget_options } },
	{ verb_sweep,
	  { "sweep", "clear the hashes and files of forgotten subjects again",
	    .has_json = true } },
	{ verb_verify,
	  { "verify", "check that the keys open each personal value", .has_json = true } },
	{ verb_keys, { "keys", "count the keys, and show their copies", .has_json = true } },
	{ verb_backup,
	  { "backup", "save the keys, and the list of forgotten subjects",
	    .arguments = file_argument, .options = backup_options } },
	{ verb_restore,
	  { "restore", "add the keys of such a file", .arguments = file_argument,
	    .options = restore_options } },
	{ verb_versions,
	  { "versions", "list the key files of which a bucket keeps older versions",
	    .has_json = true, .options = versions_options } },
	{ verb_fork,
	  { "fork", "begin a new lineage of keys, on a copy of another node",
	    .options = fork_options } },
	{ verb_take_over,
	  { .name = "take-over",
	    .summary = "tell a restored copy that its original is gone" } },
	{ verb_accept,
	  { .name = "accept", .summary = "go on without keys that are missing or damaged" } },
};

#define N_VERBS (sizeof verbs / sizeof *verbs)

static const struct opts_example examples[] = {
	{ "cell security export shop/customer:7", "show the data of a customer" },
	{ "cell security forget shop/customer:7", "destroy it" },
	{ 0 },
};

int main(int argc, char **argv)
{
	const struct opts_command *tables[N_VERBS + 1] = { 0 };
	const struct opts_command table = {
		.name = "cell security",
		.summary = "export or forget the data of one person",
		.examples = examples,
		.commands = tables,
		.stands_alone = true,
		.has_json = true,
	};
	const struct verb *verb = verbs;
	struct options options = { 0 };
	struct command command;

	for (size_t i = 0; i < N_VERBS; i++)
		tables[i] = &verbs[i].table;
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (command.opts.command != &table)
		verb = cell_container_of(command.opts.command, const struct verb, table);
	/* `cell backup` and `cell restore` pass their files as "-". */
	if (!options.only_verifies && !options.only_compares && !options.only_lists_held &&
	    strcmp(command_arg(&command, 0) ?: "", "-") != 0)
		command_audit(
			&command,
			"security.backup security.restore security.accept security.take-over",
			argv);
	return command_end(&command, verb->run(&command, &options));
}
