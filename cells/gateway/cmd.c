/* cell gateway, cell join: this node and the others. See cell-gateway(1), cell-join(1). */
#include "cmd.h"

#include "gateway_alarms.cell.h"
#include "nat/settings.h"
#include "roster/token.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/identity.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Completion does not wait for a node that hangs. */
#define OFFER_MS 500

/* clang-format off */
#define OPTION_FORCE { 0, "force", OPTS_FLAG, offsetof(struct options, is_forced), \
	.help = "even if the consensus cluster loses its majority" }
/* clang-format on */

static const struct opts_option trust_options[] = {
	{ 'a', "all", OPTS_FLAG, offsetof(struct options, shows_removed),
	  .help = "list removed nodes, too" },
	OPTION_FORCE,
	{ 0 },
};
static const struct opts_argument trust_arguments[] = {
	{ "ACTION", .help = "list (the default), pending, add, remove, block or keep",
	  .choices = "list|pending|add|remove|block|keep", .is_optional = true },
	{ "NODE", .help = "its name", .words = OPTS_OWN, .is_optional = true },
	{ "KEY", .help = "add: its key, as `cell gateway` shows it there",
	  .is_optional = true },
	{ "ADDRESS", .help = "add: where it listens", .is_optional = true, .repeats = true },
	{ 0 },
};
static const struct opts_command trust_table = {
	.name = "trust",
	.summary = "show, add and remove nodes of the mesh",
	.options = trust_options,
	.arguments = trust_arguments,
};

static const struct opts_option listen_options[] = {
	{ 'd', "discoverable", OPTS_FLAG, offsetof(struct options, is_discoverable),
	  .help = "announce this node on the local network" },
	{ 0 },
};
static const struct opts_argument listen_arguments[] = {
	{ "ADDRESS",
	  .help = "as 0.0.0.0:7411, [::]:7411 or 10.0.0.5; without it, the default",
	  .is_optional = true },
	{ 0 },
};
static const struct opts_command listen_table = {
	.name = "listen",
	.summary = "listen at another address from now on",
	.options = listen_options,
	.arguments = listen_arguments,
};

static const struct opts_option invite_options[] = {
	{ 't', "valid", OPTS_DURATION, offsetof(struct options, valid_ns), .value = "TIME",
	  .help = "how long the invitation is valid (1h), at most 7 days" },
	{ 0, "server", OPTS_FLAG, offsetof(struct options, is_server),
	  .help = "the node becomes a server; only a server may say so" },
	{ 0 },
};
static const struct opts_command invite_table = {
	.name = "invite",
	.summary = "print the command that lets one more node join",
	.options = invite_options,
};

static const struct opts_command discover_table = {
	.name = "discover",
	.summary = "list nodes of other meshes on the local network",
};

static const struct opts_argument dismiss_arguments[] = {
	{ "ALARM", .help = "older-state, other-key or clock-jump, as `cell health` says",
	  .choices = "older-state|other-key|clock-jump" },
	{ 0 },
};
static const struct opts_command dismiss_table = {
	.name = "dismiss",
	.summary = "end an alarm about this node's state",
	.arguments = dismiss_arguments,
};

static const struct opts_command rotate_table = {
	.name = "rotate-key",
	.summary = "give this node a new key, and end the old one",
};

static const struct opts_option leave_options[] = {
	OPTION_FORCE,
	{ 0 },
};
static const struct opts_command leave_table = {
	.name = "leave",
	.summary = "leave the mesh",
	.options = leave_options,
};

static const struct opts_argument rendezvous_arguments[] = {
	{ "ACTION", .help = "list (the default), add or remove", .choices = "list|add|remove",
	  .is_optional = true },
	{ "NODE", .help = "a member's name, or any gateway's key", .words = OPTS_OWN,
	  .is_optional = true },
	{ "ADDRESS", .help = "add: where all nodes reach it (the member's address)",
	  .is_optional = true },
	{ 0 },
};
static const struct opts_command rendezvous_table = {
	.name = "rendezvous",
	.summary = "choose the gateways that help others reach this node behind NAT",
	.arguments = rendezvous_arguments,
};

#define AUDIENCES "nobody|members|anyone"

static const struct opts_option nat_options[] = {
	{ 0, "keep-alive", OPTS_DURATION, offsetof(struct options, keep_alive_ns),
	  .value = "TIME", .help = "time between requests to a rendezvous (15s)" },
	{ 0, "introduce", OPTS_TEXT, offsetof(struct options, introduce), .value = "WHO",
	  .help = "who may use this node as a rendezvous (members)", .choices = AUDIENCES },
	{ 0, "relay", OPTS_TEXT, offsetof(struct options, relay), .value = "WHO",
	  .help = "whose links this node relays (nobody)", .choices = AUDIENCES },
	{ 0, "relay-rate", OPTS_SIZE, offsetof(struct options, relay_rate), .value = "SIZE",
	  .help = "bytes a second of each relayed link (1M)" },
	{ 0, "relay-circuits", OPTS_NUMBER, offsetof(struct options, relay_circuits),
	  .value = "N", .help = "relayed links at a time (64)", .min = 1,
	  .max = NAT_RELAY_CIRCUITS_MAX },
	{ 0 },
};
static const struct opts_command nat_table = {
	.name = "nat",
	.summary = "show and set the options of NAT traversal",
	.options = nat_options,
};

static const struct opts_command *const commands[] = {
	&trust_table,      &listen_table, &invite_table,  &leave_table,  &discover_table,
	&rendezvous_table, &nat_table,    &dismiss_table, &rotate_table, NULL,
};

static const struct opts_example examples[] = {
	{ "cell gateway", "this node, and its links to others" },
	{ "cell gateway listen 0.0.0.0:7411", "let other machines connect" },
	{ "cell gateway invite | ssh node2 sh", "node2 joins" },
	{ "cell gateway invite --server | ssh node2 sh", "node2 becomes a server" },
	{ "cell gateway trust remove node2", "vote to remove it; a majority must agree" },
	{ "cell gateway rendezvous add node1", "be reached behind NAT, with node1's help" },
	{ 0 },
};

static const struct opts_option join_options[] = {
	{ 0, "server", OPTS_FLAG, offsetof(struct options, is_server),
	  .help = "become a server, with a token of `cell gateway invite --server`" },
	{ 0, "copy", OPTS_FLAG, offsetof(struct options, is_copy),
	  .help = "the mesh is a restored copy: hold all back from the start" },
	{ 0 },
};
static const struct opts_argument join_arguments[] = {
	{ "ADDRESS", .help = "where a node of the mesh listens: HOST[:PORT]" },
	{ "TOKEN", .help = "from `cell gateway invite` there (read from standard input)",
	  .is_optional = true },
	{ "OTHER", .help = "where that node may listen, too: tried next", .is_optional = true,
	  .repeats = true },
	{ 0 },
};
static const struct opts_example join_examples[] = {
	{ "cell join 10.0.0.1:7411", "asks for the token" },
	{ "cell join node1 <token", "with one in a file" },
	{ 0 },
};
static const struct opts_command join_table = {
	.name = "cell join",
	.summary = "make this node a member of another node's mesh",
	.examples = join_examples,
	.options = join_options,
	.arguments = join_arguments,
	.has_json = true,
};

/* ---- shared --------------------------------------------------------------------- */

char *cmd_addresses(char *out, size_t size, const char *const *addresses, size_t n)
{
	(void)snprintf(out, size, "%s", n ? "" : "-");
	for (size_t i = 0; i < n; i++) {
		size_t len = strlen(out);

		(void)snprintf(out + len, size - len, "%s%s", i ? ", " : "", addresses[i]);
	}
	return out;
}

char *cmd_key(char out[static IDENTITY_TEXT_SIZE], const uint8_t *key, size_t n_key)
{
	out[0] = '\0';
	if (n_key == IDENTITY_KEY_SIZE)
		identity_print(out, key);
	return out;
}

static bool is_local(const char *address)
{
	return strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]", 5) == 0;
}

bool cmd_are_local(const char *const *addresses, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!is_local(addresses[i]))
			return false;
	return n > 0;
}

void cmd_note_reach(const struct command *command, const char *const *addresses, size_t n)
{
	const char *port = n ? strrchr(addresses[0], ':') : NULL;

	if (cmd_are_local(addresses, n))
		command_note(command,
			     "only programs on this machine reach %s; `cell gateway listen "
			     "0.0.0.0%s` opens it",
			     addresses[0], port ? port : "");
	else if (!n)
		command_note(command, "no other machine reaches it: this one has no address");
}

/* ---- status --------------------------------------------------------------------- */

static json_t *status_json(const struct gateway_gateway_status *status)
{
	json_t *value = show_value(
		&gateway_gateway_status_type, status,
		"node key:key server addresses not_listening discoverable members invitations "
		"refused ignored links(node transport address outgoing since_ms rtt_us "
		"sessions bytes_in bytes_out frames_in frames_out path) unreached(node reason)");

	(void)json_object_set_new(value, "observed", cmd_observed_json(status->nat));
	(void)json_object_set_new(value, "nat", cmd_nat_json(status->nat));
	return value;
}

static const struct show_column link_columns[] = {
	{ "node", "LINK TO", .may_shrink = true },
	{ "transport", .title = "OVER" },
	{ "address", .none = "", .may_shrink = true },
	{ "since_ms", .title = "UP" },
	{ "rtt_us", "ROUND TRIP", .none = "-" },
	{ .key = "sessions" },
	{ "bytes_in", .title = "IN" },
	{ "bytes_out", .title = "OUT" },
	{ .key = "path" },
	{ 0 },
};
static const struct show_column unreached_columns[] = {
	{ "node", .title = "NO LINK TO" },
	{ "reason", "WHY", .none = "", .style = OUT_WARN, .may_shrink = true },
	{ 0 },
};

static void print_links(const struct out *out, const struct gateway_gateway_status *status)
{
	json_t *value = status_json(status);

	fputs(status->n_links ? "\n" : "", out->file);
	show_table(out, json_object_get(value, "links"), link_columns);
	fputs(status->n_unreached ? "\n" : "", out->file);
	show_table(out, json_object_get(value, "unreached"), unreached_columns);
	json_decref(value);
}

static int status_print_json(struct command *command,
			     const struct gateway_gateway_status *status)
{
	json_t *value = status_json(status);
	struct gateway_alarms_raised raised;

	/* An older gateway does not tell. */
	if (gateway_alarms_list(command_call(command), &raised) == 0)
		(void)json_object_set_new(value, "alarms",
					  json_pack("{s:b, s:b}", "older_state",
						    raised.older_state, "other_key",
						    raised.other_key));
	return command_json(command, value);
}

static int show_status(struct command *command)
{
	struct gateway_gateway_status status;
	char key[IDENTITY_TEXT_SIZE], addresses[512];
	const char *listens;
	int err = gateway_status(command_call(command), &status);

	if (err || command->is_json)
		return err ? err : status_print_json(command, &status);
	listens = *status.not_listening ? status.not_listening
					: cmd_addresses(addresses, sizeof addresses,
							status.addresses, status.n_addresses);
	out_print(&command->out, OUT_PLAIN,
		  "node       %s%s\nkey        %s\nlistens    %s%s%s\nmesh       %" PRIu32
		  " other %s, %" PRIu32 " open %s\n",
		  status.node, status.server ? ", a server" : "",
		  cmd_key(key, status.key, status.n_key),
		  *status.not_listening ? "not yet: " : "", listens,
		  status.discoverable ? ", and announces it nearby" : "", status.members,
		  status.members == 1 ? "node" : "nodes", status.invitations,
		  status.invitations == 1 ? "invitation" : "invitations");
	cmd_nat_summary(command, status.nat);
	if (status.refused)
		out_print(&command->out, OUT_WARN, "refused    %" PRIu64 "\n",
			  status.refused);
	print_links(&command->out, &status);
	if (!*status.not_listening)
		cmd_note_reach(command, status.addresses, status.n_addresses);
	return 0;
}

static int dismiss(struct command *command)
{
	const struct gateway_alarms_alarm alarm = { .name = command_arg(command, 0) };

	return gateway_alarms_dismiss(command_call(command), &alarm);
}

/* ---- main ----------------------------------------------------------------------- */

static void offer_nodes(void *, enum opts_words, char **, size_t, FILE *file)
{
	struct cell_call *root = cell_open("cell-complete");
	struct gateway_member_list list;

	if (gateway_list_members(cell_within_ms(root, OFFER_MS), &list) == 0)
		for (size_t i = 0; i < list.n_members; i++)
			if (!list.members[i].removed)
				fprintf(file, "%s\ta node of the mesh\n",
					list.members[i].node);
	cell_close(root);
}

static const struct opts_command gateway_table = {
	.name = "cell gateway",
	.summary = "show this node's links and the members of the mesh",
	.text = "Without a command: this node, its key, where it listens, and its links.",
	.examples = examples,
	.commands = commands,
	.stands_alone = true,
	.has_json = true,
	.offer = offer_nodes,
};

int main(int argc, char **argv)
{
	const struct opts_command *table =
		strcmp(base_name(argv[0]), "cell-join") == 0 ? &join_table : &gateway_table;
	struct options options = { .valid_ns = TOKEN_VALID_DEFAULT_MS * UINT64_C(1000000),
				   .keep_alive_ns = CMD_NOT_GIVEN,
				   .relay_rate = CMD_NOT_GIVEN };
	struct command command;

	if (!command_begin(&command, table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command,
		      "gateway.dismiss gateway.invite gateway.leave gateway.trust.add "
		      "gateway.trust.remove gateway.trust.block gateway.trust.keep "
		      "gateway.rotate-key",
		      argv);
	command_audit(&command, "join", NULL);
	if (command.opts.command == &join_table)
		return command_end(&command, cmd_join(&command, &options));
	if (command.opts.command == &trust_table)
		return command_end(&command, cmd_trust(&command, &options));
	if (command.opts.command == &listen_table)
		return command_end(&command, cmd_listen(&command, &options));
	if (command.opts.command == &discover_table)
		return command_end(&command, cmd_discover(&command));
	if (command.opts.command == &leave_table)
		return command_end(&command, cmd_leave(&command, &options));
	if (command.opts.command == &rendezvous_table)
		return command_end(&command, cmd_rendezvous(&command));
	if (command.opts.command == &dismiss_table)
		return command_end(&command, dismiss(&command));
	if (command.opts.command == &rotate_table)
		return command_end(&command, cmd_rotate_key(&command));
	if (command.opts.command == &nat_table)
		return command_end(&command, cmd_nat(&command, &options));
	if (command.opts.command == &invite_table)
		return command_end(&command, cmd_invite(&command, &options));
	return command_end(&command, show_status(&command));
}
