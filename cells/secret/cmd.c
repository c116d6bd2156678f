/* cell secret: set secrets, and grant them. See cell-secret(1). */
#include "cmd.h"

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/manifest.h>
#include <stdlib.h>
#include <string.h>

#define AT(member) offsetof(struct options, member)
#define NAME                                                                                 \
	{                                                                                    \
		"NAME", .help = "of the secret, such as stripe-key"                          \
	}
#define CELLS                                                                                \
	{                                                                                    \
		"CELL", .help = "a cell's name", .is_optional = true, .repeats = true        \
	}
#define NODE(text)                                                                           \
	{                                                                                    \
		'n', "node", OPTS_LIST, AT(nodes), .value = "NODE", .help = text             \
	}
#define CELL_OPTION(text)                                                                    \
	{                                                                                    \
		'c', "cell", OPTS_LIST, AT(cells), .value = "CELL", .help = text             \
	}
#define FORCE                                                                                \
	{                                                                                    \
		'f', "force", OPTS_FLAG, AT(forces),                                         \
			.help = "give up on nodes that are gone for good"                    \
	}

static const struct opts_command list_table = {
	.name = "list",
	.summary = "show each secret's source and grants, but no value",
};
static const struct opts_command set_table = {
	.name = "set",
	.summary = "store standard input as a secret's new value",
	.options =
		(const struct opts_option[]){
			CELL_OPTION("also grant it to this cell"),
			NODE("also copy it to this node"),
			{ 0, "local", OPTS_FLAG, AT(is_local),
			  .help = "on a server: do not share a new secret with the others" },
			{ 0, "raw", OPTS_FLAG, AT(is_raw),
			  .help = "keep the line end of a single line" },
			{ 0, "vault", OPTS_TEXT, AT(vault), .value = "PLACE",
			  .help = "follow MOUNT/PATH#FIELD in Vault instead" },
			{ 0, "systemd", OPTS_TEXT, AT(systemd), .value = "ID",
			  .help = "use this credential of the node's service instead" },
			{ 0 } },
	.arguments = (const struct opts_argument[]){ NAME, { 0 } },
};
static const struct opts_command grant_table = {
	.name = "grant",
	.summary = "let cells read a secret, here and on its other nodes",
	.options = (const struct opts_option[]){ CELL_OPTION("the same as the argument"),
						 NODE("copy it to this node"),
						 { 0 } },
	.arguments = (const struct opts_argument[]){ NAME, CELLS, { 0 } },
};
static const struct opts_command revoke_table = {
	.name = "revoke",
	.summary = "take a secret away from cells or nodes",
	.options = (const struct opts_option[]){ CELL_OPTION("the same as the argument"),
						 NODE("delete this node's copy"),
						 FORCE,
						 { 0 } },
	.arguments = (const struct opts_argument[]){ NAME, CELLS, { 0 } },
};
static const struct opts_command share_table = {
	.name = "share",
	.summary = "give a secret of this server to all servers",
	.arguments = (const struct opts_argument[]){ NAME, { 0 } },
};
static const struct opts_command remove_table = {
	.name = "remove",
	.summary = "delete a secret and its copies",
	.options = (const struct opts_option[]){ FORCE, { 0 } },
	.arguments = (const struct opts_argument[]){ NAME, { 0 } },
};
static const struct opts_command accept_table = {
	.name = "accept",
	.summary = "let another node copy secrets to this one",
	.options = (const struct opts_option[]){ { 0, "off", OPTS_FLAG, AT(is_off),
						   .help = "take no more from it" },
						 { 0 } },
	.arguments =
		(const struct opts_argument[]){ { "NODE", .help = "a member of the mesh" },
						{ 0 } },
};
static const struct opts_command vault_table = {
	.name = "vault",
	.summary = "use a Vault, with the token on standard input",
	.options =
		(const struct opts_option[]){
			{ 0, "every", OPTS_DURATION, AT(every_ns), .value = "DURATION",
			  .help = "look for new values so often (10s)" },
			{ 0, "namespace", OPTS_TEXT, AT(space), .value = "NAME",
			  .help = "Vault's namespace" },
			{ 0, "off", OPTS_FLAG, AT(is_off),
			  .help = "forget the Vault and its token" },
			{ 0 } },
	.arguments =
		(const struct opts_argument[]){
			{ "URL", .help = "such as https://vault.example.org:8200",
			  .is_optional = true },
			{ 0 } },
};

static const struct opts_command rotate_table = {
	.name = "rotate-key",
	.summary = "seal this node's secrets under a new master key",
};

static const struct opts_command table = {
	.name = "cell secret",
	.summary = "set passwords and keys, and grant them to cells",
	.examples =
		(const struct opts_example[]){
			{ "cell secret set stripe-key --cell shop",
			  "ask for a value, and grant it" },
			{ "cell secret set tls-key <key.pem", "take it from a file" },
			{ "cell secret grant stripe-key --node node2",
			  "copy it to another node" },
			{ 0 } },
	.commands =
		(const struct opts_command *const[]){
			&list_table, &set_table, &grant_table, &revoke_table, &share_table,
			&remove_table, &accept_table, &vault_table, &rotate_table, NULL },
	.stands_alone = true,
	.has_json = true,
};

static const struct show listing = {
	.rows = "secrets",
	.columns = { { .key = "name" },
		     { .key = "source" },
		     { .key = "place", .title = "FROM" },
		     { "changed_ms", .as = SHOW_AGE, .none = "-" },
		     { .key = "cells" },
		     { .key = "nodes" },
		     { .key = "shared" } },
	.none = "there is no secret; `cell secret set NAME` stores one",
};

static int key_rotate(struct command *command)
{
	/* A thousand files take as many syncs. */
	const int err = secret_rotate_key(cell_within_ms(command_call(command), 600000));

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_object());
	command_note(command, "this node has a new master key; the values are the same, and "
			      "earlier backups need the old key");
	return 0;
}

static int list(struct command *command)
{
	struct secret_listing all;
	int err = secret_list(command_call(command), &all);

	err = err ?: show_reply(command, &secret_listing_type, &all, &listing);
	if (err || command->is_json)
		return err;
	if (*all.vault)
		command_note(command, "this node uses the Vault at %s", all.vault);
	for (size_t i = 0; i < all.n_senders; i++)
		command_note(command, "this node accepts copies from %s", all.senders[i]);
	for (size_t i = 0; i < all.n_troubles; i++)
		command_note(command, "%s", all.troubles[i]);
	return 0;
}

/* Whoever joins later under a mistyped name must get nothing. */
static int member_check(struct command *command, const char *node)
{
	struct cell_call *call = command_call(command);
	struct gateway_member_list mesh;
	struct core_node_status own;
	int err = core_status(call, &own);

	if (err)
		return err;
	if (strcmp(node, own.node) == 0)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s is this node; name another", node);
	if (!*own.gateway)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "this node is in no mesh; see cell-join(1)");
	err = gateway_list_members(call, &mesh);
	for (size_t i = 0; !err && i < mesh.n_members; i++)
		if (!mesh.members[i].removed && strcmp(mesh.members[i].node, node) == 0)
			return 0;
	return err
		       ?: command_fail(
				  command, CELL_NOT_FOUND,
				  "the mesh has no node '%s'; `cell topology` lists them",
				  node);
}

static int value_choose(struct command *command, const struct options *options,
			struct secret_edit *edit)
{
	struct cell_bytes value = { 0 };
	int err = 0;

	if (!!options->vault + !!options->systemd + options->is_raw > 1)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "choose one of --vault, --systemd and --raw");
	edit->place = options->vault ?: options->systemd;
	edit->source = options->vault     ? SECRET_SOURCE_VAULT
		       : options->systemd ? SECRET_SOURCE_SYSTEMD
					  : SECRET_SOURCE_FILE;
	if (!edit->place)
		err = input_read(command, edit->name, options->is_raw, &value);
	edit->value = value.at;
	edit->n_value = value.len;
	return err;
}

/* A cell may come later, or run only on other nodes. So this is no error. */
static void unknown_cells_note(struct command *command, const struct secret_edit *edit)
{
	for (size_t i = 0; !edit->revokes && i < edit->n_cells; i++) {
		const struct core_list_request in = { .cell = edit->cells[i] };
		struct core_cell_page page;

		if (core_list_cells(command_call(command), &in, &page) == 0 && !page.n_cells)
			command_note(
				command,
				"this node knows no cell %s yet; the grant waits for one of that name",
				in.cell);
	}
}

/* A granted cell may run on another node, or read the secret only now and then. */
static void readers_warn(struct command *command, const struct secret_listing *before,
			 const char *name)
{
	for (size_t i = 0; i < before->n_secrets; i++) {
		const struct secret_info *info = &before->secrets[i];

		if (strcmp(info->name, name) != 0)
			continue;
		for (size_t k = 0; k < info->n_cells; k++)
			out_print(&command->err, OUT_WARN,
				  "%s: %s has lost %s; if it needs it, run: cell secret set %s --cell %s\n",
				  command->name, info->cells[k], name, name, info->cells[k]);
	}
}

/* Whether CELL runs on this node, and has got the secret NAME as a variable. */
static bool has_variable(struct command *command, const char *cell, const char *name)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const struct core_list_request request = { .cell = cell };
	struct core_cell_page page;

	if (core_list_cells(command_call(command), &request, &page) < 0 || !page.n_cells ||
	    !page.cells->instances ||
	    cell_manifest_read(&manifest, page.cells->manifest, NULL) < 0)
		return false;
	for (size_t i = 0; i < manifest->n_secret_env; i++)
		if (strcmp(strchr(manifest->secret_env[i], '=') + 1, name) == 0)
			return true;
	return false;
}

static void variables_note(struct command *command, const struct secret_info *info)
{
	for (size_t i = 0; i < info->n_cells; i++)
		if (has_variable(command, info->cells[i], info->name))
			command_note(command,
				     "%s keeps the old value in its variable until it starts "
				     "again; if it is deployed, run: cell restart %s",
				     info->cells[i], info->cells[i]);
}

static int change_report(struct command *command, const struct secret_edit *edit,
			 const struct secret_info *info)
{
	int err = 0;

	if (command->is_json)
		err = command_json(command, show_value(&secret_info_type, info, NULL));
	if (!err && *info->trouble)
		return command_fail(command, CELL_UNAVAILABLE,
				    "saved here, and the node keeps trying: %s",
				    info->trouble);
	if (err || command->is_json)
		return err;
	unknown_cells_note(command, edit);
	if (edit->removes)
		command_note(command, "%s is removed", info->name);
	else if (!info->n_cells)
		command_note(
			command,
			"%s is saved; no cell may read it until: cell secret grant %s CELL",
			info->name, info->name);
	else if (info->shared)
		command_note(command, "%s is saved for %zu cell%s on all servers", info->name,
			     info->n_cells, info->n_cells == 1 ? "" : "s");
	else
		command_note(command, "%s is saved for %zu cell%s on %zu node%s", info->name,
			     info->n_cells, info->n_cells == 1 ? "" : "s", info->n_nodes + 1,
			     info->n_nodes ? "s" : "");
	if (edit->sets)
		variables_note(command, info);
	return 0;
}

static int change(struct command *command, const struct options *options)
{
	const struct opts *opts = &command->opts;
	bool sets = opts->command == &set_table;
	struct secret_edit edit = {
		.name = opts->args[0],
		.sets = sets,
		.n_nodes = options->nodes.n,
		.nodes = options->nodes.items,
		.revokes = opts->command == &revoke_table,
		.removes = opts->command == &remove_table,
		.forces = options->forces,
		.shares = opts->command == &share_table,
		.is_local = options->is_local,
	};
	struct secret_listing before = { 0 };
	struct secret_info info;
	int err = record_check_name(edit.name, &command->error);

	for (size_t i = 0; !err && i < options->cells.n; i++)
		err = cell_append(command_call(command), edit.n_cells, edit.cells,
				  options->cells.items[i]);
	for (size_t i = 1; !err && i < opts->n_args; i++)
		err = cell_append(command_call(command), edit.n_cells, edit.cells,
				  opts->args[i]);
	if (!err && !sets && !edit.removes && !edit.shares && !edit.n_cells && !edit.n_nodes)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "name a cell, or a node with --node");
	for (size_t i = 0; !err && !edit.revokes && i < edit.n_nodes; i++)
		err = member_check(command, edit.nodes[i]);
	if (!err)
		err = owner_check(command, &edit);
	if (!err && sets)
		err = value_choose(command, options, &edit);
	if (!err && edit.removes)
		err = secret_list(command_call(command), &before);
	err = err ?: secret_change(command_call(command), &edit, &info);
	if (err)
		return err;
	readers_warn(command, &before, edit.name);
	return change_report(command, &edit, &info);
}

static int sender_accept(struct command *command, const struct options *options)
{
	const struct secret_sender sender = { command_arg(command, 0), options->is_off };
	int err = sender.stops ? 0 : member_check(command, sender.node);

	err = err ?: secret_accept(command_call(command), &sender);
	if (!err && command->is_json)
		return command_json(command, json_pack("{s:s, s:b}", "node", sender.node,
						       "accepted", !sender.stops));
	if (!err)
		command_note(command, "this node accepts %scopies from %s",
			     sender.stops ? "no more " : "", sender.node);
	return err;
}

/* A usage error quotes the wrong word. For these two verbs, that is often the value. */
static bool would_show_value(int argc, char **argv)
{
	char **words = calloc((size_t)argc + 1, sizeof *words);
	const struct opts_command *verb;
	struct cell_error err;
	struct opts opts;
	int r;

	if (!words)
		return false;
	memcpy(words, argv, (size_t)argc * sizeof *words);
	r = opts_parse(&opts, &table, argc, words, &(struct options){ 0 }, &err);
	free(words);
	verb = opts.command;
	if (r == 0 || (verb != &set_table && verb != &vault_table))
		return false;
	(void)fprintf(
		stderr,
		"cell secret: wrong arguments; the %s goes on standard input, because others "
		"can see a command line\n",
		verb == &set_table ? "value" : "token");
	opts_synopsis(stderr, &table, verb);
	return true;
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	const struct opts_command *verb;
	struct command command;

	if (would_show_value(argc, argv))
		return cell_status_exit_code(CELL_INVALID_ARGUMENT);
	if (argc > 1 && strcmp(argv[1], "get") == 0) {
		(void)fputs(
			"cell secret: no command prints a value; `cell secret list` shows the rest\n",
			stderr);
		return cell_status_exit_code(CELL_INVALID_ARGUMENT);
	}
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command,
		      "secret.set secret.grant secret.revoke secret.share "
		      "secret.remove secret.accept secret.vault secret.rotate-key",
		      argv);
	verb = command.opts.command;
	if (verb == &table || verb == &list_table)
		return command_end(&command, list(&command));
	if (verb == &rotate_table)
		return command_end(&command, key_rotate(&command));
	if (verb == &vault_table)
		return command_end(&command, vault_choose(&command, &options));
	if (verb == &accept_table)
		return command_end(&command, sender_accept(&command, &options));
	return command_end(&command, change(&command, &options));
}
