/* cell gateway nat, cell gateway rendezvous: how nodes behind NAT are reached. */
#include "cmd.h"

#include <cell/cell.h>
#include <inttypes.h>
#include <string.h>

static const char *const audience_names[] = {
	[GATEWAY_AUDIENCE_UNSET] = "-",
	[GATEWAY_AUDIENCE_NOBODY] = "nobody",
	[GATEWAY_AUDIENCE_MEMBERS] = "members",
	[GATEWAY_AUDIENCE_ANYONE] = "anyone",
};

#define AUDIENCES (sizeof audience_names / sizeof *audience_names)

static const char *audience_name(enum gateway_audience audience)
{
	return audience_names[(size_t)audience < AUDIENCES ? audience
							   : GATEWAY_AUDIENCE_UNSET];
}

/* NAME is NULL if the option was not given. */
static enum gateway_audience audience_of(const char *name)
{
	for (size_t i = 0; name && i < AUDIENCES; i++)
		if (strcmp(name, audience_names[i]) == 0)
			return (enum gateway_audience)i;
	return GATEWAY_AUDIENCE_UNSET;
}

/* ---- JSON --------------------------------------------------------------------------- */

#define RENDEZVOUS_KEYS "rendezvous(node key:key address observed problem)"

json_t *cmd_nat_json(const struct gateway_nat_status *nat)
{
	json_t *value;

	if (!nat || !nat->options)
		return json_null();
	value = show_value(&gateway_nat_status_type, nat, RENDEZVOUS_KEYS);
	(void)json_object_update_new(
		value, show_value(&gateway_nat_options_type, nat->options,
				  "keep_alive_ms introduce relay relay_rate relay_circuits"));
	(void)json_object_update_new(
		value, show_value(&gateway_nat_status_type, nat,
				  "registered circuits relayed_bytes dropped_bytes"));
	return value;
}

/* Whether no rendezvous before the Ith sees this node at the same address. */
static bool is_new_observation(const struct gateway_nat_status *nat, size_t i)
{
	for (size_t j = 0; j < i; j++)
		if (strcmp(nat->rendezvous[j].observed, nat->rendezvous[i].observed) == 0)
			return false;
	return *nat->rendezvous[i].observed;
}

json_t *cmd_observed_json(const struct gateway_nat_status *nat)
{
	json_t *all = json_array();

	for (size_t i = 0; nat && i < nat->n_rendezvous; i++)
		if (is_new_observation(nat, i))
			(void)json_array_append_new(all,
						    json_string(nat->rendezvous[i].observed));
	return all;
}

/* ---- text --------------------------------------------------------------------------- */

void cmd_nat_summary(struct command *command, const struct gateway_nat_status *nat)
{
	for (size_t i = 0; nat && i < nat->n_rendezvous; i++) {
		const struct gateway_rendezvous_status *one = &nat->rendezvous[i];
		const char *name = *one->node ? one->node : one->address;

		if (*one->observed)
			out_print(&command->out, OUT_PLAIN,
				  "observed   %s, by rendezvous %s\n", one->observed, name);
		else
			out_print(&command->out, OUT_WARN,
				  "observed   not: rendezvous %s %s\n", name, one->problem);
	}
	if (nat && (nat->registered || nat->circuits))
		out_print(&command->out, OUT_PLAIN,
			  "serves     %" PRIu32 " registered %s, %" PRIu32 " relay %s\n",
			  nat->registered, nat->registered == 1 ? "node" : "nodes",
			  nat->circuits, nat->circuits == 1 ? "circuit" : "circuits");
}

static void name_put(struct out_table *rows, const json_t *row)
{
	out_cell(rows, OUT_PLAIN, "%s",
		 show_text(row, *show_text(row, "node") ? "node" : "key"));
}

static const struct show listing = {
	.rows = "rendezvous",
	.keys = RENDEZVOUS_KEYS,
	.columns = { { "rendezvous", .may_shrink = true, .put = name_put },
		     { "address", .none = "" },
		     { .key = "observed" },
		     { "problem", "STATE", .none = "registered", .style = OUT_GOOD,
		       .style_if_set = OUT_WARN, .may_shrink = true } },
	.none = "this node has no rendezvous",
	.is_bare = true,
};

static void print_options(struct command *command, const struct gateway_nat_status *nat)
{
	const struct gateway_nat_options *options = nat->options;
	char time[OUT_NUMBER_SIZE], rate[OUT_NUMBER_SIZE], relayed[OUT_NUMBER_SIZE],
		dropped[OUT_NUMBER_SIZE];

	out_print(&command->out, OUT_PLAIN,
		  "keep-alive      %s\n"
		  "introduce       %s (%" PRIu32 " registered)\n"
		  "relay           %s (%s relayed, %s dropped)\n"
		  "relay-rate      %s a second\n"
		  "relay-circuits  %" PRIu64 " (%" PRIu32 " open)\n",
		  out_duration(time, options->keep_alive_ms * 1000000),
		  audience_name(options->introduce), nat->registered,
		  audience_name(options->relay), out_bytes(relayed, nat->relayed_bytes),
		  out_bytes(dropped, nat->dropped_bytes),
		  out_bytes(rate, options->relay_rate), options->relay_circuits,
		  nat->circuits);
}

/* ---- the commands ------------------------------------------------------------------- */

static int status_get(struct command *command, struct gateway_nat_status *ret_nat)
{
	struct gateway_gateway_status status;
	int err = gateway_status(command_call(command), &status);

	if (err)
		return err;
	if (!status.nat || !status.nat->options)
		return command_fail(
			command, CELL_UNIMPLEMENTED,
			"the running gateway has no NAT traversal: restart the node");
	*ret_nat = *status.nat;
	return 0;
}

/* GIVEN in UNITs. To the gateway 0 is "no change", so a 0 that was typed becomes 1: it
 * refuses that. */
static uint64_t amount_of(uint64_t given, uint64_t unit)
{
	if (given == CMD_NOT_GIVEN)
		return 0;
	return given < unit ? 1 : given / unit;
}

int cmd_nat(struct command *command, const struct options *options)
{
	const struct gateway_nat_options in = {
		.keep_alive_ms = amount_of(options->keep_alive_ns, 1000000),
		.introduce = audience_of(options->introduce),
		.relay = audience_of(options->relay),
		.relay_rate = amount_of(options->relay_rate, 1),
		.relay_circuits = options->relay_circuits,
	};
	struct gateway_nat_status nat = { 0 };
	int err = in.keep_alive_ms || in.introduce || in.relay || in.relay_rate ||
				  in.relay_circuits
			  ? gateway_set_nat_options(command_call(command), &in, &nat)
			  : status_get(command, &nat);

	if (err || command->is_json)
		return err ? err : command_json(command, cmd_nat_json(&nat));
	if (nat.options)
		print_options(command, &nat);
	return 0;
}

static int rendezvous_change(struct command *command, bool is_add,
			     struct gateway_nat_status *ret_nat)
{
	const char *host = command_arg(command, 2);
	char address[CMD_ADDRESS_SIZE] = "";
	const struct gateway_rendezvous_request in = { .node = command_arg(command, 1),
						       .address = address };
	int err;

	if (!in.node)
		return command_fail(command, CELL_INVALID_ARGUMENT, "%s needs a NODE",
				    command_arg(command, 0));
	if (!is_add)
		return host ? command_fail(command, CELL_INVALID_ARGUMENT,
					   "remove takes no ADDRESS")
			    : gateway_remove_rendezvous(command_call(command), &in, ret_nat);
	err = host ? cmd_resolve(command, host, address) : 0;
	err = err ? err : gateway_add_rendezvous(command_call(command), &in, ret_nat);
	/* The address in numbers begins with one that was typed, but not with a name. */
	if (!err && host && *host != '[' && strncmp(address, host, strlen(host)) != 0 &&
	    strchr(host, ':') == strrchr(host, ':'))
		command_note(command,
			     "the gateway keeps the address %s, not the name; if that moves, "
			     "run this command again",
			     address);
	return err;
}

int cmd_rendezvous(struct command *command)
{
	const char *action = command_arg(command, 0);
	struct gateway_nat_status nat = { 0 };
	int err;

	if (action && strcmp(action, "list") != 0)
		err = rendezvous_change(command, strcmp(action, "add") == 0, &nat);
	else if (command_arg(command, 1))
		err = command_fail(command, CELL_INVALID_ARGUMENT, "list takes no NODE");
	else
		err = status_get(command, &nat);
	return err ? err : show_reply(command, &gateway_nat_status_type, &nat, &listing);
}
