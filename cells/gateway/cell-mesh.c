/* cell mesh: this mesh's key, and the other meshes that it accepts. See cell-mesh(1). */
#include "mesh.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/show.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

/* Completion does not wait for a node that hangs. */
#define OFFER_MS 500
#define DAY_NS   (UINT64_C(24) * 3600 * 1000000000)

struct options {
	uint64_t valid_ns;
	bool is_forced;
};

static const struct opts_option create_options[] = {
	{ 't', "valid", OPTS_DURATION, offsetof(struct options, valid_ns), .value = "TIME",
	  .help = "how long a node's certificate is valid (24h, the most)" },
	{ 0 },
};
static const struct opts_command create_table = {
	.name = "create",
	.summary = "give this mesh a key, and print it",
	.options = create_options,
};

static const struct opts_command key_table = {
	.name = "key",
	.summary = "print this mesh's key, for the owner of another mesh",
};

static const struct opts_argument accept_arguments[] = {
	{ "KEY", .help = "as `cell mesh key` prints it in the other mesh" },
	{ "as", .help = "this word", .choices = "as" },
	{ "NAME", .help = "for that mesh here: CELL@mesh:NAME" },
	{ 0 },
};
static const struct opts_command accept_table = {
	.name = "accept",
	.summary = "accept another mesh",
	.arguments = accept_arguments,
};

static const struct opts_command list_table = {
	.name = "list",
	.summary = "list the accepted meshes",
};

static const struct opts_argument rename_arguments[] = {
	{ "NAME", .help = "an accepted mesh", .words = OPTS_OWN },
	{ "NEW", .help = "its new name" },
	{ 0 },
};
static const struct opts_command rename_table = {
	.name = "rename",
	.summary = "give an accepted mesh another name",
	.arguments = rename_arguments,
};

static const struct opts_argument revoke_arguments[] = {
	{ "NAME", .help = "an accepted mesh", .words = OPTS_OWN },
	{ 0 },
};
static const struct opts_command revoke_table = {
	.name = "revoke",
	.summary = "stop accepting a mesh, and end its calls",
	.arguments = revoke_arguments,
};

static const struct opts_argument publish_arguments[] = {
	{ "NODE", .help = "a member to list (default: as many as fit)", .is_optional = true,
	  .repeats = true },
	{ 0 },
};
static const struct opts_command publish_table = {
	.name = "publish",
	.summary = "choose the nodes that other meshes call",
	.arguments = publish_arguments,
};

static const struct opts_option delete_options[] = {
	{ 'f', "force", OPTS_FLAG, offsetof(struct options, is_forced),
	  .help = "also if meshes are still accepted" },
	{ 0 },
};
static const struct opts_command delete_table = {
	.name = "delete",
	.summary = "destroy this mesh's key",
	.options = delete_options,
};

static const struct opts_command rotate_table = {
	.name = "rotate-key",
	.summary = "replace this mesh's key, and print the new one",
};

static const struct opts_command *const commands[] = {
	&create_table, &key_table,     &accept_table, &list_table,   &rename_table,
	&revoke_table, &publish_table, &delete_table, &rotate_table, NULL,
};

static const struct opts_example examples[] = {
	{ "cell mesh create", "make this mesh's key, and print it" },
	{ "cell mesh accept KEY as acme", "accept the mesh with that key" },
	{ "cell call tax@mesh:acme rate", "call its cell, once it has accepted this mesh" },
	{ 0 },
};

/* ---- printing -------------------------------------------------------------- */

static const struct show partners = {
	.rows = "accepted",
	.keys = "key holder expires_ms listing=publication(nodes members copies problem) "
		"accepted=partners(name key nodes links_out links_in problem)",
	.columns = { { "name", "MESH", .style = OUT_BOLD },
		     { .key = "nodes" },
		     { "links_out", .title = "OUT" },
		     { "links_in", .title = "IN" },
		     { .key = "key" } },
	.none = "no mesh is accepted; `cell mesh accept KEY as NAME` adds one",
	.is_bare = true,
};

static int print_json(struct command *command, const struct mesh_state *state)
{
	return command_json(command, show_value(&mesh_state_type, state, partners.keys));
}

static void print_partners(struct command *command, const struct mesh_state *state)
{
	(void)show_reply(command, &mesh_state_type, state, &partners);
	for (size_t i = 0; i < state->n_partners; i++)
		if (*state->partners[i].problem)
			out_print(&command->out, OUT_WARN, "%s: %s\n",
				  state->partners[i].name, state->partners[i].problem);
}

static void print_certificate(struct command *command, uint64_t expires_ms)
{
	bool is_valid = expires_ms > clock_ms(CLOCK_REALTIME);
	time_t seconds = (time_t)(expires_ms / 1000);
	struct tm tm;
	char day[24];

	(void)localtime_r(&seconds, &tm);
	(void)strftime(day, sizeof day, "%Y-%m-%d %H:%M", &tm);
	out_print(&command->out, is_valid ? OUT_PLAIN : OUT_BAD, "certificate  %s %s\n",
		  is_valid ? "valid until" : "expired at", day);
}

static void print_listing(struct command *command, const struct mesh_publication *listing)
{
	if (*listing->problem) {
		out_print(&command->out, OUT_WARN, "listing      %s\n", listing->problem);
		return;
	}
	out_print(&command->out, OUT_PLAIN, "listing     ");
	for (size_t i = 0; i < listing->n_nodes; i++)
		out_print(&command->out, OUT_PLAIN, " %s", listing->nodes[i]);
	out_print(&command->out, OUT_PLAIN,
		  " (%zu of %" PRIu32 "), %" PRIu32 " %s in the DHT\n", listing->n_nodes,
		  listing->members, listing->copies,
		  listing->copies == 1 ? "copy" : "copies");
}

/* ---- the commands ---------------------------------------------------------- */

static int show(struct command *command)
{
	struct mesh_state state;
	int err = mesh_show(command_call(command), &state);

	if (err || command->is_json)
		return err ? err : print_json(command, &state);
	if (!*state.key) {
		out_print(
			&command->out, OUT_PLAIN,
			"This mesh is private: it has no key. `cell mesh create` makes one.\n");
		return 0;
	}
	out_print(&command->out, OUT_PLAIN, "key          %s\nholder       %s\n", state.key,
		  state.holder);
	print_certificate(command, state.expires_ms);
	if (state.publication)
		print_listing(command, state.publication);
	if (state.n_partners)
		out_print(&command->out, OUT_PLAIN, "\n");
	print_partners(command, &state);
	return 0;
}

static int list(struct command *command)
{
	struct mesh_state state;
	int err = mesh_show(command_call(command), &state);

	if (err || command->is_json)
		return err ? err : show_reply(command, &mesh_state_type, &state, &partners);
	print_partners(command, &state);
	return 0;
}

static int print_key(struct command *command, const struct mesh_state *state)
{
	if (!*state->key)
		return command_fail(command, CELL_NOT_FOUND,
				    "this mesh has no key; `cell mesh create` makes one");
	if (command->is_json)
		return command_json(command, json_pack("{s:s}", "key", state->key));
	out_print(&command->out, OUT_PLAIN, "%s\n", state->key);
	return 0;
}

static int show_key(struct command *command)
{
	struct mesh_state state;
	int err = mesh_show(command_call(command), &state);

	return err ? err : print_key(command, &state);
}

static int create(struct command *command, const struct options *options)
{
	/* Rounded up, as 0 would mean the default. */
	const struct mesh_create_request request = {
		.valid_ms = options->valid_ns / 1000000 + (options->valid_ns < 1000000)
	};
	struct mesh_state state;
	int err = mesh_create_key(command_call(command), &request, &state);

	return err ? err : print_key(command, &state);
}

static int rotate_key(struct command *command)
{
	struct mesh_state state;
	int err = mesh_rotate_key(command_call(command), &state);

	if (err)
		return err;
	for (size_t i = 0; i < state.n_partners; i++)
		command_note(
			command,
			"%s still accepts the old key, and not the new one; its owner must "
			"run `cell mesh revoke NAME` and `cell mesh accept KEY as NAME`",
			state.partners[i].name);
	return print_key(command, &state);
}

static int accept_mesh(struct command *command)
{
	const struct mesh_accepted request = { .key = command_arg(command, 0),
					       .name = command_arg(command, 2) };
	struct mesh_state state;
	int err = mesh_accept(command_call(command), &request, &state);

	if (err || command->is_json)
		return err ? err : print_json(command, &state);
	command_note(
		command,
		"%s is accepted; `remote = mesh:%s/*` under [serves] lets it call a cell",
		request.name, request.name);
	return 0;
}

static int rename_mesh(struct command *command)
{
	const struct mesh_rename_request request = { .name = command_arg(command, 0),
						     .new_name = command_arg(command, 1) };
	struct mesh_state state;
	int err = mesh_rename(command_call(command), &request, &state);

	if (err || command->is_json)
		return err ? err : print_json(command, &state);
	command_note(command, "%s is called %s now; callers and manifests must say mesh:%s",
		     request.name, request.new_name, request.new_name);
	return 0;
}

static int revoke_mesh(struct command *command)
{
	const struct mesh_revoke_request request = { .name = command_arg(command, 0) };
	struct mesh_state state;
	int err = mesh_revoke(command_call(command), &request, &state);

	if (err || command->is_json)
		return err ? err : print_json(command, &state);
	command_note(command, "%s is not accepted any more", request.name);
	return 0;
}

static int publish(struct command *command)
{
	const struct mesh_publish_request request = {
		.n_nodes = command->opts.n_args,
		.nodes = (const char *const *)command->opts.args
	};
	struct mesh_state state;
	int err = mesh_publish(command_call(command), &request, &state);

	if (err || command->is_json)
		return err ? err : print_json(command, &state);
	command_note(command, "the listing will have %s; `cell mesh` shows it",
		     request.n_nodes ? "only these nodes" : "as many members as fit");
	return 0;
}

static int delete_key(struct command *command, const struct options *options)
{
	struct mesh_state state;
	int err = mesh_show(command_call(command), &state);

	/* Only the holder has a publication. Any other node refuses below. */
	if (!err && state.publication && state.n_partners && !options->is_forced)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"a deleted key cannot be restored, and %s is still accepted; "
			"--force deletes it anyway",
			state.partners[0].name);
	err = err ? err : mesh_delete_key(command_call(command), &state);
	if (err || command->is_json)
		return err ? err : print_json(command, &state);
	command_note(command, "the key is deleted; this mesh is private again");
	return 0;
}

/* ---- main ------------------------------------------------------------------ */

static void offer_meshes(void *, enum opts_words, char **, size_t, FILE *file)
{
	struct cell_call *root = cell_open("cell-complete");
	struct mesh_state state;

	if (mesh_show(cell_within_ms(root, OFFER_MS), &state) == 0)
		for (size_t i = 0; i < state.n_partners; i++)
			fprintf(file, "%s\tan accepted mesh\n", state.partners[i].name);
	cell_close(root);
}

static const struct opts_command table = {
	.name = "cell mesh",
	.summary = "show this mesh's key, and accept other meshes",
	.text = "Without a command: the key, its holder, the listing in the DHT, and the accepted "
		"meshes.",
	.examples = examples,
	.commands = commands,
	.stands_alone = true,
	.has_json = true,
	.offer = offer_meshes,
};

static int run(struct command *command, const struct options *options)
{
	const struct opts_command *chosen = command->opts.command;

	if (chosen == &create_table)
		return create(command, options);
	if (chosen == &rotate_table)
		return rotate_key(command);
	if (chosen == &key_table)
		return show_key(command);
	if (chosen == &accept_table)
		return accept_mesh(command);
	if (chosen == &list_table)
		return list(command);
	if (chosen == &rename_table)
		return rename_mesh(command);
	if (chosen == &revoke_table)
		return revoke_mesh(command);
	if (chosen == &publish_table)
		return publish(command);
	return chosen == &delete_table ? delete_key(command, options) : show(command);
}

int main(int argc, char **argv)
{
	struct options options = { .valid_ns = DAY_NS };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command,
		      "mesh.create mesh.accept mesh.rename mesh.revoke mesh.publish "
		      "mesh.delete mesh.rotate-key",
		      argv);
	return command_end(&command, run(&command, &options));
}
