/* cell gateway, cell join: this node and the others. See cell-gateway(1), cell-join(1). */
#include "cmd.h"

#include "nat/settings.h"
#include "roster/token.h"

#include <cell/cell.h>
#include <cell/internal/identity.h>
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
	&trust_table,    &listen_table,     &invite_table, &leave_table,
	&discover_table, &rendezvous_table, &nat_table,    NULL,
};

static const struct opts_example examples[] = {
	{ "cell gateway", "this node, and its links to others" },
	{ "cell gateway listen 0.0.0.0:7411", "let other machines connect" },
	{ "cell gateway invite | ssh node2 sh", "node2 joins" },
	{ "cell gateway trust remove node2", "vote to remove it; a majority must agree" },
	{ "cell gateway rendezvous add node1", "be reached behind NAT, with node1's help" },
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

json_t *cmd_strings_json(const char *const *strings, size_t n)
{
	json_t *all = json_array();

	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(all, json_string(strings[i]));
	return all;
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

void cmd_note_reach(const struct command *command, const char *const *addresses, size_t n)
{
	const char *port = n ? strrchr(addresses[0], ':') : NULL;

	for (size_t i = 0; i < n; i++)
		if (!is_local(addresses[i]))
			return;
	if (n)
		command_note(command,
			     "only programs on this machine reach %s; `cell gateway listen "
			     "0.0.0.0%s` opens it",
			     addresses[0], port ? port : "");
	else
		command_note(command, "no other machine reaches it: this one has no address");
}

/* ---- status --------------------------------------------------------------------- */

static const char *transport_name(enum gateway_transport transport)
{
	switch (transport) {
	case GATEWAY_TRANSPORT_QUIC: return "quic";
	case GATEWAY_TRANSPORT_TLS: return "tls";
	default: return "-";
	}
}

static const char *path_name(enum gateway_path path)
{
	switch (path) {
	case GATEWAY_PATH_DIRECT: return "direct";
	case GATEWAY_PATH_PUNCHED: return "punched";
	case GATEWAY_PATH_RELAYED: return "relayed";
	default: return "-";
	}
}

static json_t *link_json(const struct gateway_link_status *link)
{
	return json_pack("{s:s, s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s}",
			 "node", link->node, "transport", transport_name(link->transport),
			 "address", link->address, "outgoing", link->outgoing, "since_ms",
			 (json_int_t)link->since_ms, "rtt_us", (json_int_t)link->rtt_us,
			 "sessions", (json_int_t)link->sessions, "bytes_in",
			 (json_int_t)link->bytes_in, "bytes_out", (json_int_t)link->bytes_out,
			 "frames_in", (json_int_t)link->frames_in, "frames_out",
			 (json_int_t)link->frames_out, "path", path_name(link->path));
}

static int status_json(struct command *command, const struct gateway_gateway_status *status)
{
	char key[IDENTITY_TEXT_SIZE];
	json_t *links = json_array(), *unreached = json_array();

	for (size_t i = 0; i < status->n_links; i++)
		(void)json_array_append_new(links, link_json(&status->links[i]));
	for (size_t i = 0; i < status->n_unreached; i++)
		(void)json_array_append_new(unreached,
					    json_pack("{s:s, s:s}", "node",
						      status->unreached[i].node, "reason",
						      status->unreached[i].reason));
	return command_json(
		command,
		json_pack("{s:s, s:s, s:o, s:s, s:b, s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o}",
			  "node", status->node, "key",
			  cmd_key(key, status->key, status->n_key), "addresses",
			  cmd_strings_json(status->addresses, status->n_addresses),
			  "not_listening", status->not_listening, "discoverable",
			  status->discoverable, "members", (json_int_t)status->members,
			  "invitations", (json_int_t)status->invitations, "refused",
			  (json_int_t)status->refused, "ignored", (json_int_t)status->ignored,
			  "links", links, "unreached", unreached, "observed",
			  cmd_observed_json(status->nat), "nat", cmd_nat_json(status->nat)));
}

static void print_links(struct command *command, const struct gateway_gateway_status *status)
{
	static const struct out_column columns[] = {
		{ "LINK TO", .may_shrink = true },
		{ .title = "OVER" },
		{ "ADDRESS", .may_shrink = true },
		{ "UP", .is_right = true },
		{ "ROUND TRIP", .is_right = true },
		{ "SESSIONS", .is_right = true },
		{ "IN", .is_right = true },
		{ "OUT", .is_right = true },
		{ .title = "PATH" },
		{ 0 },
	};
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < status->n_links; i++) {
		const struct gateway_link_status *link = &status->links[i];
		char up[OUT_NUMBER_SIZE], rtt[OUT_NUMBER_SIZE], in[OUT_NUMBER_SIZE],
			out[OUT_NUMBER_SIZE];

		out_cell(rows, OUT_PLAIN, "%s", link->node);
		out_cell(rows, OUT_PLAIN, "%s", transport_name(link->transport));
		out_cell(rows, OUT_PLAIN, "%s", link->address);
		out_cell(rows, OUT_PLAIN, "%s", out_duration(up, link->since_ms * 1000000));
		out_cell(rows, OUT_PLAIN, "%s",
			 link->rtt_us ? out_duration(rtt, link->rtt_us * UINT64_C(1000))
				      : "-");
		out_cell(rows, OUT_PLAIN, "%" PRIu32, link->sessions);
		out_cell(rows, OUT_PLAIN, "%s", out_bytes(in, link->bytes_in));
		out_cell(rows, OUT_PLAIN, "%s", out_bytes(out, link->bytes_out));
		out_cell(rows, OUT_PLAIN, "%s", path_name(link->path));
	}
	if (status->n_links)
		(void)fputc('\n', command->out.file);
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

static void print_unreached(struct command *command,
			    const struct gateway_gateway_status *status)
{
	static const struct out_column columns[] = { { .title = "NO LINK TO" },
						     { "WHY", .may_shrink = true },
						     { 0 } };
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < status->n_unreached; i++) {
		out_cell(rows, OUT_PLAIN, "%s", status->unreached[i].node);
		out_cell(rows, OUT_WARN, "%s", status->unreached[i].reason);
	}
	if (status->n_unreached)
		(void)fputc('\n', command->out.file);
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

static int show_status(struct command *command)
{
	struct gateway_gateway_status status;
	char key[IDENTITY_TEXT_SIZE], addresses[512];
	const char *listens;
	int err = gateway_status(command_call(command), &status);

	if (err || command->is_json)
		return err ? err : status_json(command, &status);
	listens = *status.not_listening ? status.not_listening
					: cmd_addresses(addresses, sizeof addresses,
							status.addresses, status.n_addresses);
	out_print(&command->out, OUT_PLAIN,
		  "node       %s\nkey        %s\nlistens    %s%s%s\nmesh       %" PRIu32
		  " other %s, %" PRIu32 " open %s\n",
		  status.node, cmd_key(key, status.key, status.n_key),
		  *status.not_listening ? "not yet: " : "", listens,
		  status.discoverable ? ", and announces it nearby" : "", status.members,
		  status.members == 1 ? "node" : "nodes", status.invitations,
		  status.invitations == 1 ? "invitation" : "invitations");
	cmd_nat_summary(command, status.nat);
	if (status.refused)
		out_print(&command->out, OUT_WARN, "refused    %" PRIu64 "\n",
			  status.refused);
	print_links(command, &status);
	print_unreached(command, &status);
	if (!*status.not_listening)
		cmd_note_reach(command, status.addresses, status.n_addresses);
	return 0;
}

/* ---- main ----------------------------------------------------------------------- */

static void offer_nodes(void *userdata, enum opts_words words, char **args, size_t n_args,
			FILE *file)
{
	struct cell_call *root = cell_open("cell-complete");
	struct gateway_member_list list;

	(void)userdata, (void)words, (void)args, (void)n_args;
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

static bool is_called_join(const char *program)
{
	const char *name = strrchr(program, '/');

	return strcmp(name ? name + 1 : program, "cell-join") == 0;
}

int main(int argc, char **argv)
{
	const struct opts_command *table =
		is_called_join(argv[0]) ? &join_table : &gateway_table;
	struct options options = { .valid_ns = TOKEN_VALID_DEFAULT_MS * UINT64_C(1000000),
				   .keep_alive_ns = CMD_NOT_GIVEN,
				   .relay_rate = CMD_NOT_GIVEN };
	struct command command;

	if (!command_begin(&command, table, argc, argv, &options))
		return command.exit_code;
	if (command.opts.command == &join_table)
		return command_end(&command, cmd_join(&command));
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
	if (command.opts.command == &nat_table)
		return command_end(&command, cmd_nat(&command, &options));
	if (command.opts.command == &invite_table)
		return command_end(&command, cmd_invite(&command, &options));
	return command_end(&command, show_status(&command));
}
