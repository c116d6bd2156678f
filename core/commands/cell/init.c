/* cell init: the place for a node. */
#include "node/conf_recover.h"
#include "node/member.h"
#include "node/name.h"
#include "node/server.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_setup.h>
#include <stdlib.h>
#include <string.h>

struct options {
	const char *name;
	const char *id;
	const char *server;
};

static const struct opts_option options[] = {
	{ 'n', "name", OPTS_TEXT, offsetof(struct options, name), .value = "NAME",
	  .help = "the node's name (the host's name at its first start)" },
	{ 0, "node-id", OPTS_TEXT, offsetof(struct options, id), .value = "N",
	  .help = "short for --name nodeN" },
	{ 0, "server", OPTS_TEXT, offsetof(struct options, server), .value = "ADDRESS",
	  .help = "be the first server of a mesh, at this address of the machine" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "DIR",
	  .help = "the run directory ($CELL_RUNDIR, else $XDG_RUNTIME_DIR/cell, or /run/cell for root)",
	  .words = OPTS_FOLDER, .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell init", "a node for this user" },
	{ "cell init ./rundir --name here", "one in this folder" },
	{ "cell init --server 203.0.113.1 && cell up", "the first server" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell init",
	.summary = "make the run directory of a node",
	.text = "Creates the directory and its node.conf. Existing files are kept; only the "
		"name and the role can change.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

static int init(struct command *command, const struct options *o, const char *dir)
{
	char address[ADDRESS_TEXT_SIZE];
	bool is_running = false;
	struct setup setup;
	int err;

	if (o->name && name_check(o->name, &command->error) < 0)
		return CELL_INVALID_ARGUMENT;
	if (dir && setenv("CELL_RUNDIR", dir, 1) < 0)
		return command_fail(command, -errno, "%s", dir);
	err = setup_find(&setup, NULL, &command->error);
	if (err == 0 && o->server)
		err = server_address(command, o->server, address);
	if (err == 0 && o->name)
		err = member_check_name(&setup, o->name, &command->error);
	if (err == 0)
		err = setup_make(&setup, o->name, &command->error);
	if (err == 0)
		err = conf_recover(command, &setup);
	if (err == 0 && o->name)
		err = setup_set(&setup, "name", o->name, &command->error);
	/* The state directory may outlast node.conf even before the first start. */
	if (err == 0 && o->name && setup.is_state_given && !setup.has_node)
		err = name_store(&setup, o->name, &command->error);
	if (err == 0)
		err = name_recover(&setup, &command->error);
	if (err == 0 && o->server)
		err = server_make(command, &setup, o->server, address, &is_running);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:s, s:s, s:b}", "rundir", setup.rundir,
					      "statedir", setup.statedir, "made",
					      !setup.is_made));
	if (setup.is_made && o->name)
		command_note(command, "%s is called %s from its next start on%s",
			     setup.rundir, o->name,
			     setup.has_node ? " (cell down && cell up)" : "");
	else if (setup.is_made && !o->server)
		command_note(command, "%s is a run directory already", setup.rundir);
	else if (!setup.is_made)
		command_note(command, "made %s (next: cell up%s%s)", setup.rundir,
			     dir ? " --rundir " : "", dir ? dir : "");
	if (o->server)
		command_note(command, "this node is a server at %s%s", address,
			     is_running ? "" : " from its next start on");
	return 0;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	char name[SETUP_NAME_SIZE];
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	if (o.id && o.name)
		return command_usage(&command,
				     "--node-id and --name both name the node; give one");
	if (o.id && (!*o.id || o.id[strspn(o.id, "0123456789")] ||
		     snprintf(name, sizeof name, "node%s", o.id) >= (int)sizeof name))
		return command_usage(&command,
				     "--node-id takes a number; for a name use --name");
	o.name = o.id ? name : o.name;
	return command_end(&command, init(&command, &o, command_arg(&command, 0)));
}
