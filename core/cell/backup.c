/* cell backup and cell restore: a node as one tar file. One program has both names. */
#include "backup/backup.h"

#include <cell/internal/text.h>

#define AT(member) offsetof(struct backup_options, member)

static const struct opts_command backup_table = {
	.name = "cell backup",
	.summary = "save a running node in one file",
	.text = "The file has node.conf, manifests, bundles, keys and the state of each cell. "
		"It appears only when it is whole, and only its owner can read it.",
	.examples =
		(const struct opts_example[]){
			{ "cell backup node.tar", "save this node" },
			{ "cell backup --verify node.tar",
			  "check the file, and list what it has" },
			{ 0 },
		},
	.options =
		(const struct opts_option[]){
			{ 'f', "force", OPTS_FLAG, AT(force),
			  .help = "replace a file that exists" },
			{ 0, "no-keys", OPTS_FLAG, AT(no_keys),
			  .help = "leave out private keys" },
			{ 0, "without", OPTS_LIST, AT(without), .value = "CELL",
			  .help = "leave out this cell's state; may be repeated",
			  .words = OPTS_CELL },
			{ 0, "verify", OPTS_FLAG, AT(verify),
			  .help = "check FILE, and save nothing" },
			{ 0 },
		},
	.arguments =
		(const struct opts_argument[]){
			{ "FILE", .help = "the backup", .words = OPTS_FILE },
			{ 0 },
		},
	.has_json = true,
};

static const struct opts_command restore_table = {
	.name = "cell restore",
	.summary = "make a node from a backup",
	.text = "It checks the whole file first. The node must not run, and must have no state.",
	.examples =
		(const struct opts_example[]){
			{ "cell restore node.tar", "a new node with the same data" },
			{ "cell restore --same-node node.tar",
			  "in place of a node that is lost" },
			{ 0 },
		},
	.options =
		(const struct opts_option[]){
			{ 0, "same-node", OPTS_FLAG, AT(same_node),
			  .help = "also restore the node's key, and its place in the mesh" },
			{ 's', "statedir", OPTS_TEXT, AT(statedir), .value = "DIR",
			  .help = "the folder for the state (as for cell up)",
			  .words = OPTS_FOLDER },
			{ 0, "db-keys", OPTS_TEXT, AT(db_keys), .value = "FILE",
			  .help = "the keys of encrypted columns, if the backup has none",
			  .words = OPTS_FILE },
			{ 0 },
		},
	.arguments =
		(const struct opts_argument[]){
			{ "FILE", .help = "a file of cell backup", .words = OPTS_FILE },
			{ 0 },
		},
	.has_json = true,
};

int main(int argc, char **argv)
{
	bool restores = argc > 0 && strstr(base_name(argv[0]), "restore");
	struct backup_options options = { 0 };
	struct command command;
	const char *path;

	if (!command_begin(&command, restores ? &restore_table : &backup_table, argc, argv,
			   &options))
		return command.exit_code;
	path = command_arg(&command, 0);
	if (options.verify && (options.force || options.no_keys || options.without.n))
		return command_usage(&command,
				     "--verify only reads: leave out the other options");
	if (restores)
		return command_end(&command, backup_restore(&command, &options, path));
	return command_end(&command, options.verify ? backup_verify(&command, path)
						    : backup_save(&command, &options, path));
}
