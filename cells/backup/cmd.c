/* cell backup and cell restore, in one program: a node or a mesh as one tar file. */
#include "cmd/chain.h"
#include "cmd/copy.h"
#include "cmd/drill_nodes.h"
#include "cmd/record.h"
#include "cmd/replay.h"

#include "last.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/command_node.h>
#include <cell/internal/text.h>

#define AT(member) offsetof(struct backup_options, member)

#define UNSET UINT64_MAX
/* Backups that a schedule keeps. */
#define KEEP_DEFAULT 7

static const struct opts_command backup_table = {
	.name = "cell backup",
	.summary = "save a running node or mesh in one file",
	.text = "The file has node.conf, manifests, bundles, keys and the state of each cell. "
		"It appears only when it is whole, and only its owner can read it.",
	.examples =
		(const struct opts_example[]){
			{ "cell backup node.tar", "save this node" },
			{ "cell backup --mesh mesh.tar", "save all servers" },
			{ "cell backup --mesh --every 1d /mnt/backups",
			  "each day, and keep seven" },
			{ "cell backup --mesh --every 1d --continuous /mnt/backups",
			  "and lose at most a minute" },
			{ "cell backup --secret s3 https://HOST/BUCKET/node.tar",
			  "save it on S3" },
			{ "cell backup --pipe 'restic backup --stdin'",
			  "give it to a command" },
			{ "cell backup --verify node.tar",
			  "check the file, and list what it has" },
			{ 0 },
		},
	.options =
		(const struct opts_option[]){
			{ 'f', "force", OPTS_FLAG, AT(force),
			  .help = "replace a file that exists" },
			{ 0, "mesh", OPTS_FLAG, AT(mesh),
			  .help = "save all servers, and what they replicate as of one moment" },
			{ 0, "no-keys", OPTS_FLAG, AT(no_keys),
			  .help = "leave out private keys" },
			{ 0, "keys", OPTS_TEXT, AT(keys), .value = "FILE",
			  .help = "the file for the keys of personal data (default: beside the backup)",
			  .words = OPTS_FILE },
			{ 0, "without", OPTS_LIST, AT(without), .value = "CELL",
			  .help = "leave out this cell's state, or that of @NODE; may be repeated",
			  .words = OPTS_CELL },
			{ 0, "keep", OPTS_NUMBER, AT(keep), .value = "N", .min = 1,
			  .help = "FILE is a folder, which keeps the last N backups" },
			{ 0, "pipe", OPTS_TEXT, AT(pipe), .value = "COMMAND",
			  .help = "instead of FILE, write to this shell command's stdin" },
			{ 0, "read-back", OPTS_TEXT, AT(read_back), .value = "COMMAND",
			  .help = "check that this shell command prints the backup; alone, the last one" },
			{ 0, "secret", OPTS_TEXT, AT(secret), .value = "NAME",
			  .help = "the secret with the key for S3" },
			{ 0, "every", OPTS_DURATION, AT(every_ns), .value = "DURATION",
			  .help = "let the node make such a backup so often; 0 ends that" },
			{ 0, "continuous", OPTS_FLAG, AT(continuous),
			  .help = "with --mesh and --every, also save the changes in between" },
			{ 0, "changes", OPTS_FLAG, AT(changes),
			  .help = "for the cell backup" },
			{ 0, "schedule", OPTS_FLAG, AT(schedule),
			  .help = "show the schedule, and how its last backup went" },
			{ 0, "part", OPTS_FLAG, AT(part), .help = "for the cell backup" },
			{ 0, "drill", OPTS_FLAG, AT(drill),
			  .help = "restore FILE into a scratch copy without a network, and check it" },
			{ 0, "verify", OPTS_FLAG, AT(verify),
			  .help = "check FILE, and save nothing" },
			{ 0 },
		},
	.arguments =
		(const struct opts_argument[]){
			{ "FILE", .help = "the backup: a path, or a URL of S3",
			  .words = OPTS_FILE, .is_optional = true },
			{ 0 },
		},
	.has_json = true,
};

static const struct opts_command restore_table = {
	.name = "cell restore",
	.summary = "bring back a node or a mesh from a backup",
	.text = "It checks the whole file first. A node must not run, and must have no state. "
		"A mesh needs new servers that run.",
	.examples =
		(const struct opts_example[]){
			{ "cell restore node.tar", "a new node with the same data" },
			{ "cell restore --same-node node.tar",
			  "in place of a node that is lost" },
			{ "cell restore mesh.tar", "on one of the new servers, for all" },
			{ "cell restore --copy mesh.tar", "a copy, which sends nothing" },
			{ "cell restore --release mail", "let that copy send its mail" },
			{ 0 },
		},
	.options =
		(const struct opts_option[]){
			{ 0, "copy", OPTS_FLAG, AT(copy),
			  .help = "make a copy, which sends nothing; so does another --env" },
			{ 0, "with-secrets", OPTS_FLAG, AT(with_secrets),
			  .help = "give the copy the original's secrets, too" },
			{ 0, "release", OPTS_LIST, AT(release), .value = "PART",
			  .help = "only end this hold of a copy, or all; may be repeated" },
			{ 0, "same-node", OPTS_FLAG, AT(same_node),
			  .help = "also restore the node's key, and its place in the mesh" },
			{ 0, "same-mesh", OPTS_FLAG, AT(same_mesh),
			  .help = "also restore the mesh's key, and its place in the DHT" },
			{ 0, "to", OPTS_TEXT, AT(to), .value = "TIME",
			  .help = "FILE is a folder of --continuous: restore it up to TIME, or `now`" },
			{ 0, "mesh-key", OPTS_FLAG, AT(mesh_key),
			  .help = "only give the running node the mesh's key, and join the DHT" },
			{ 0, "objects", OPTS_FLAG, AT(objects),
			  .help = "only give the running node its lost objects; FILE may be a folder" },
			{ 0, "region", OPTS_FLAG, AT(region),
			  .help = "only give the running mesh the rows of the backup's region" },
			{ 's', "statedir", OPTS_TEXT, AT(statedir), .value = "DIR",
			  .help = "the folder for the state (as for cell up)",
			  .words = OPTS_FOLDER },
			{ 0, "secret", OPTS_TEXT, AT(secret), .value = "NAME",
			  .help = "the secret with the key for S3" },
			{ 0, "keys", OPTS_TEXT, AT(keys), .value = "FILE",
			  .help = "the newest keys of personal data (default: beside the backup)",
			  .words = OPTS_FILE },
			{ 0, "no-keys", OPTS_FLAG, AT(no_keys),
			  .help = "the keys beside a backup that has none are of other nodes" },
			{ 0, "db-keys", OPTS_TEXT, AT(db_keys), .value = "FILE",
			  .help = "the keys of encrypted columns, if the backup has none",
			  .words = OPTS_FILE },
			{ 0, "without", OPTS_LIST, AT(without), .value = "@NODE",
			  .help = "of a mesh, leave out this node's local state" },
			{ 0 },
		},
	.arguments =
		(const struct opts_argument[]){
			{ "FILE", .help = "a file of cell backup, or a URL of S3",
			  .words = OPTS_FILE, .is_optional = true },
			{ 0 },
		},
	.has_json = true,
};

/* Whether an option is given that only a backup takes. */
static bool has_saving_option(const struct backup_options *options)
{
	return options->force || options->no_keys || options->without.n || options->mesh ||
	       options->pipe || options->keep != UNSET || options->continuous;
}

/* Whether an option is given that only a whole restore takes. */
static bool has_restoring_option(const struct backup_options *options)
{
	return options->same_node || options->same_mesh || options->statedir ||
	       options->db_keys || options->keys || options->without.n || options->copy ||
	       options->with_secrets || options->to;
}

/* What is wrong with the options of a restore that concern copies, or NULL. */
static const char *copy_mistake_find(const struct backup_options *options, const char *path)
{
	if (options->release.n && (path || has_restoring_option(options) ||
				   options->objects || options->mesh_key || options->secret))
		return "--release restores nothing: leave out the rest";
	if (!options->release.n && !path)
		return "FILE is missing";
	if ((options->copy || options->with_secrets) &&
	    (options->same_node || options->same_mesh))
		return "--same-node and --same-mesh make no copy: leave out one of the options";
	return NULL;
}

static bool has_more_than_region(struct backup_options options)
{
	options.db_keys = NULL;
	return options.objects || options.mesh_key || has_restoring_option(&options);
}

/* What is wrong with the options, or NULL. */
static const char *mistake_find(const struct backup_options *options, const char *path)
{
	const bool has_every = options->every_ns != UNSET;

	if (options->drill && (has_saving_option(options) || has_every || options->schedule ||
			       options->verify || options->read_back || options->part))
		return "--drill goes only with --keys and --secret: leave out the rest";
	if (options->read_back && !options->pipe) {
		if (has_saving_option(options) || has_every || path || options->verify ||
		    options->schedule || options->keys || options->secret)
			return "--read-back goes with --pipe, or stands alone";
		return NULL;
	}
	if (options->verify && (has_saving_option(options) || has_every || options->schedule))
		return "--verify only reads: leave out the other options";
	if (options->schedule && (has_saving_option(options) || has_every || path))
		return "--schedule only shows it; --every sets it";
	if (!options->every_ns && (has_saving_option(options) || path))
		return "--every 0 ends the schedule: leave out the rest";
	if (options->schedule || options->part || !options->every_ns)
		return NULL;
	if (options->pipe && (path || options->keep != UNSET || options->force))
		return "--pipe writes no file: leave out FILE, --keep and --force";
	if (options->pipe && !options->pipe[strspn(options->pipe, " \t")])
		return "--pipe needs a command";
	if (options->changes && !options->continuous)
		return "--changes is for the cell backup; give --continuous";
	if (options->continuous && (!options->mesh || options->pipe))
		return "--continuous follows a mesh into a folder or S3: give --mesh, and no --pipe";
	if (options->continuous && !has_every && !getenv(SCHEDULED_VARIABLE))
		return "--continuous needs a schedule for the full backups: add --every 1d";
	if (options->mesh && options->no_keys)
		return "the restore of a mesh needs its keys; to encrypt the file, use --pipe";
	if (options->keys && options->no_keys)
		return "give either --keys or --no-keys";
	if (options->keys && path && strcmp(options->keys, path) == 0)
		return "the keys need a file of their own: give --keys another name";
	if (remote_is_url(options->keys))
		return "--keys takes a path; without it, the keys go to S3 beside the backup";
	if (options->keys && has_every && options->keys[0] != '/')
		return "a schedule has no current folder: give --keys the whole path";
	if (!options->pipe && !path)
		return "FILE is missing";
	if (options->secret && !remote_is_url(path))
		return "--secret is for S3: give a URL such as https://HOST/BUCKET/PATH";
	if (has_every && remote_is_url(path) && !options->secret)
		return "a schedule takes the key for S3 from a secret: add --secret NAME";
	if (options->force && (has_every || options->keep != UNSET))
		return "each backup in a folder has a new name: leave out --force";
	return NULL;
}

static int backup(struct command *command, struct backup_options *options, const char *path,
		  char **argv)
{
	const bool has_every = options->every_ns != UNSET;
	bool had_consensus;
	int r;

	if (options->keep == UNSET)
		options->keep = has_every ? KEEP_DEFAULT : 0;
	if (options->part)
		return backup_part(command);
	if (options->read_back && !options->pipe)
		return record_confirm(command, options->read_back);
	if (options->drill)
		return backup_drill(command, options, path);
	if (options->verify)
		return backup_verify(command, options, path);
	if (options->schedule)
		return schedule_show(command);
	/* Rounds come too often for the audit trail, which has their schedule. */
	if (options->changes)
		return changes_ship(command, options, path);
	/* The command of --pipe may have a password. */
	command_audit(command, "backup", options->pipe ? NULL : argv);
	if (has_every)
		return schedule_set(command, options, path);
	had_consensus = node_runs(command_call(command), "consensus");
	r = backup_save(command, options, path);
	if (!had_consensus)
		consensus_dismiss(command);
	return r;
}

int main(int argc, char **argv)
{
	bool restores = argc > 0 && strstr(base_name(argv[0]), "restore");
	struct backup_options options = { .keep = UNSET, .every_ns = UNSET };
	struct command command;
	const char *path, *mistake;

	if (!command_begin(&command, restores ? &restore_table : &backup_table, argc, argv,
			   &options))
		return command.exit_code;
	path = command_arg(&command, 0);
	if (options.objects && (options.mesh_key || has_restoring_option(&options)))
		return command_usage(&command,
				     "--objects goes only with --secret: leave out the rest");
	if (options.mesh_key && has_restoring_option(&options))
		return command_usage(
			&command, "--mesh-key goes only with --secret: leave out the rest");
	mistake = restores ? copy_mistake_find(&options, path) : NULL;
	if (mistake)
		return command_usage(&command, "%s", mistake);
	if (options.region && has_more_than_region(options))
		return command_usage(
			&command,
			"--region goes only with --secret and --db-keys: leave out the rest");
	command_audit(&command, "restore", argv);
	if (options.to)
		return command_end(&command, replay_restore(&command, &options, path));
	if (options.release.n)
		return command_end(&command, copy_release(&command, &options.release));
	if (restores)
		return command_end(&command, backup_restore(&command, &options, path));
	mistake = mistake_find(&options, path);
	if (mistake)
		return command_usage(&command, "%s", mistake);
	return command_end(&command, backup(&command, &options, path, argv));
}
