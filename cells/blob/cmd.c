/* cell blob: buckets and their objects. See cell-blob(1). */
#include "cmd.h"

#include "state.h"

#include <cell/internal/command_audit.h>

static struct cell_call *patient_call(struct command *command)
{
	return cell_within_ms(command_call(command), WALK_TIMEOUT_MS);
}

static int verb_buckets(struct command *command, const struct options *)
{
	static const struct show how = {
		.rows = "buckets",
		.keys = "buckets(program name objects size_bytes max_bytes readers writers is_undeclared)",
		.columns = { { .key = "program" },
			     { "name", .title = "BUCKET" },
			     { .key = "objects" },
			     { "size_bytes", .title = "SIZE" },
			     { "max_bytes", "MAX", .none = "-" },
			     { .key = "readers" },
			     { .key = "writers" } },
		.none = "this node has no bucket; see blob-macros(7)",
	};
	struct blob_bucket_list list;
	int err = blob_buckets(patient_call(command), &list);

	if (err)
		return err;
	for (size_t i = 0; !command->is_json && i < list.n_buckets; i++)
		if (list.buckets[i].is_undeclared)
			command_note(command, "warning: %s no longer declares the bucket %s",
				     list.buckets[i].program, list.buckets[i].name);
	return show_reply(command, &blob_bucket_list_type, &list, &how);
}

static int verb_repair(struct command *command, const struct options *options)
{
	static const struct show how = { .columns = { { .key = "objects" },
						      { .key = "copied" },
						      { .key = "single" },
						      { "lost", .style_if_set = OUT_BAD } } };
	const struct blob_repair_request request = { .verifies = options->verifies };
	struct blob_repaired report;
	int err = blob_repair(patient_call(command), &request, &report);

	if (err)
		return err;
	err = show_reply(command, &blob_repaired_type, &report, &how);
	if (err)
		return err;
	for (size_t i = 0; !command->is_json && i < report.n_lost_names; i++)
		command_note(command, "lost: %s", report.lost_names[i]);
	command->exit_on_error = EXIT_UNHEALTHY;
	if (*report.trouble)
		return command_fail(command, CELL_UNAVAILABLE, "copies are missing: %s",
				    report.trouble);
	if (report.lost)
		return command_fail(
			command, CELL_DATA_LOSS,
			"take the lost objects from a backup with `cell restore --objects FILE`, "
			"put them again, or delete them; then run this again");
	return 0;
}

static int verb_collect(struct command *command, const struct options *options)
{
	static const struct show how = { .columns = { { .key = "objects" },
						      { "size_bytes", .title = "FREED" } } };
	const struct blob_collect_request request = { .uncommitted = options->uncommitted };
	struct blob_collected report;
	int err = blob_collect(patient_call(command), &request, &report);

	if (err)
		return err;
	return show_reply(command, &blob_collected_type, &report, &how);
}

static int verb_orphans(struct command *command, const struct options *options)
{
	static const struct show how = { .columns = { { "objects", .title = "FILES" },
						      { "size_bytes", .title = "SIZE" } } };
	const struct blob_orphan_request request = { .deletes = options->deletes };
	struct blob_collected report;
	int err = blob_orphans(patient_call(command), &request, &report);

	if (err)
		return err;
	return show_reply(command, &blob_collected_type, &report, &how);
}

static int verb_forget(struct command *command, const struct options *)
{
	const struct blob_key key = { .program = command_arg(command, 0) };

	return blob_forget(command_call(command), &key);
}

static int verb_rotate_key(struct command *command, const struct options *)
{
	const int err = blob_rotate_key(patient_call(command));

	if (!err)
		command_note(command,
			     "the signed addresses of this node's buckets have ended");
	return err;
}

#define AT(member) offsetof(struct options, member)
/* clang-format off */
#define OPTIONS(...)   .options = (const struct opts_option[]){ __VA_ARGS__, { 0 } }
#define ARGUMENTS(...) .arguments = (const struct opts_argument[]){ __VA_ARGS__, { 0 } }
#define BUCKET         { "BUCKET", .help = "as PROGRAM/BUCKET" }
#define NAME           { "NAME", .help = "of the object" }
/* clang-format on */

static const struct verb {
	int (*run)(struct command *command, const struct options *options);
	struct opts_command table;
} verbs[] = {
	{ verb_buckets, { "buckets", "list the buckets (the default)", .has_json = true } },
	{ verb_list,
	  { "list", "list the objects of a bucket", .has_json = true,
	    ARGUMENTS(BUCKET, { "PREFIX", "of their names", .is_optional = true }),
	    OPTIONS({ 'n', "limit", OPTS_NUMBER, AT(limit), "N", "show N objects (1000)",
		      .min = 1, .max = 1000 },
		    { 0, "after", OPTS_TEXT, AT(after), "NAME",
		      .help = "begin behind this name" }) } },
	{ verb_show,
	  { "show", "show an object's size, type and checksum", .has_json = true,
	    ARGUMENTS(BUCKET, NAME) } },
	{ verb_put,
	  { "put", "store a file as an object", .has_json = true,
	    ARGUMENTS(BUCKET, NAME,
		      { "FILE", "(standard input)", OPTS_FILE, .is_optional = true }),
	    OPTIONS({ 't', "type", OPTS_TEXT, AT(type), "TYPE",
		      .help = "such as image/png (application/octet-stream)" },
		    { 0, "sha256", OPTS_TEXT, AT(sha256), "HEX",
		      .help = "refuse a file with another checksum" }) } },
	{ verb_get,
	  { "get", "write an object to standard output", ARGUMENTS(BUCKET, NAME),
	    OPTIONS({ 0, "offset", OPTS_SIZE, AT(offset), "SIZE",
		      .help = "skip so many bytes" },
		    { 0, "length", OPTS_SIZE, AT(length), "SIZE",
		      .help = "write at most so many" }) } },
	{ verb_delete,
	  { "delete", "delete an object", ARGUMENTS(BUCKET, NAME),
	    OPTIONS({ 0, "prefix", OPTS_FLAG, AT(is_prefix),
		      .help = "delete all whose names begin with NAME" }) } },
	{ verb_repair,
	  { "repair", "make missing copies now, and list lost objects", .has_json = true,
	    OPTIONS({ 0, "verify", OPTS_FLAG, AT(verifies),
		      .help = "first read each copy, to find damage" }) } },
	{ verb_forget,
	  { "forget", "stop reading a program's names, until it starts again",
	    ARGUMENTS({ "PROGRAM", .help = "whose database is gone, or has changed" }) } },
	{ verb_rotate_key,
	  { "rotate-key", .summary = "end all signed addresses, and sign with new keys" } },
	{ verb_orphans,
	  { "orphans", "count this node's files that no table knows", .has_json = true,
	    OPTIONS({ 0, "delete", OPTS_FLAG, AT(deletes),
		      .help = "delete them; never during a rename or restore" }) } },
	{ verb_collect,
	  { "collect", "free the space of deleted objects now", .has_json = true,
	    OPTIONS({ 0, "uncommitted", OPTS_FLAG, AT(uncommitted),
		      .help = "also that of puts that have not committed" }) } },
	{ verb_s3,
	  { "s3", "keep new objects on S3; without a URL, check the setting",
	    .has_json = true,
	    ARGUMENTS({ "URL", "https://HOST/BUCKET/PATH", .is_optional = true }),
	    OPTIONS({ 0, "secret", OPTS_TEXT, AT(secret), "NAME",
		      .help = "the secret with the key" },
		    { 0, "off", OPTS_FLAG, AT(is_off),
		      .help = "keep new objects on the disks again" },
		    { 0, "forget", OPTS_FLAG, AT(forgets), .help = "remove the setting" },
		    { 0, "force", OPTS_FLAG, AT(forces),
		      .help = "also if objects are lost by that" }) } },
};

#define N_VERBS (sizeof verbs / sizeof *verbs)

static const struct opts_example examples[] = {
	{ "cell blob", "list the buckets" },
	{ "cell blob list album/photos", "list the objects of one" },
	{ "cell blob get album/photos cat.png >cat.png", "save an object" },
	{ 0 },
};

int main(int argc, char **argv)
{
	const struct opts_command *tables[N_VERBS + 1] = { 0 };
	const struct opts_command table = {
		.name = "cell blob",
		.summary = "list, store and repair the objects in buckets",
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
	command_audit(&command, "blob.rotate-key", argv);
	/* The name of an object may be personal. */
	command_audit(&command, "blob.put blob.delete", NULL);
	if (command.opts.command != &table)
		verb = cell_container_of(command.opts.command, const struct verb, table);
	return command_end(&command, verb->run(&command, &options));
}
