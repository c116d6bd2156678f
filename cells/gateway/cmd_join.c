/* cell gateway listen, cell gateway invite, cell join: how two nodes come together. */
#include "cmd.h"

#include "config.cell.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/held.h>
#include <cell/internal/host.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A join with a name that is taken is tried again after these pauses: 3 s in all. */
#define PAUSE_FIRST_MS 200
#define PAUSE_LAST_MS  1600

#define SETTLE_MS 10000

/* Longer than any token: the gateway says what is wrong with it. */
#define TOKEN_LINE 256
/* Of one node. */
#define ADDRESSES_MAX 4

/* ---- addresses ------------------------------------------------------------------ */

/* As a gateway takes them: numbers only, as looking up a name can take long. */
struct addresses {
	size_t n;
	char at[ADDRESSES_MAX][CMD_ADDRESS_SIZE];
};

static int address_add(struct addresses *addresses, const char *prefix,
		       const struct addrinfo *found)
{
	char number[ADDRESS_TEXT_SIZE], service[NI_MAXSERV], text[sizeof addresses->at[0]];
	int r = getnameinfo(found->ai_addr, found->ai_addrlen, number, sizeof number, service,
			    sizeof service, NI_NUMERICHOST | NI_NUMERICSERV);

	if (r != 0)
		return r;
	(void)snprintf(text, sizeof text,
		       found->ai_family == AF_INET6 ? "%s[%s]:%s" : "%s%s:%s", prefix, number,
		       service);
	for (size_t i = 0; i < addresses->n; i++)
		if (strcmp(addresses->at[i], text) == 0)
			return 0;
	if (addresses->n < ADDRESSES_MAX)
		memcpy(addresses->at[addresses->n++], text, sizeof text);
	return 0;
}

/* Add all that TEXT stands for, each after PREFIX, as long as there is room. */
static int addresses_find(struct command *command, const char *prefix, const char *text,
			  struct addresses *addresses)
{
	struct addrinfo *found;
	int r = host_find(command, text, &found);

	if (r)
		return r;
	for (const struct addrinfo *at = found; r == 0 && at; at = at->ai_next)
		r = address_add(addresses, prefix, at);
	freeaddrinfo(found);
	return r == 0 ? 0
		      : command_fail(command, CELL_INVALID_ARGUMENT, "'%.80s': %s", text,
				     gai_strerror(r));
}

int cmd_resolve(struct command *command, const char *text, char ret_address[CMD_ADDRESS_SIZE])
{
	struct addresses addresses = { 0 };
	int err = addresses_find(command, "", text, &addresses);

	if (!err)
		memcpy(ret_address, addresses.at[0], CMD_ADDRESS_SIZE);
	return err;
}

/* ---- listen --------------------------------------------------------------------- */

int cmd_listen(struct command *command, const struct options *options)
{
	const char *wanted = command_arg(command, 0);
	char address[CMD_ADDRESS_SIZE] = "", all[512];
	struct gateway_listen_request in = { .address = address,
					     .discoverable = options->is_discoverable };
	struct gateway_gateway_status status;
	int err = wanted ? cmd_resolve(command, wanted, address) : 0;

	if (err)
		return err;
	if (wanted)
		in.address = host_lasting(command, wanted, address);
	err = gateway_listen(command_call(command), &in, &status);
	if (err == CELL_INVALID_ARGUMENT && in.address != address) {
		host_note_not_kept(command, in.address);
		in.address = address;
		err = gateway_listen(command_call(command), &in, &status);
	}
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&gateway_gateway_status_type, &status,
							"addresses"));
	command_note(command, "%s listens at %s", status.node,
		     cmd_addresses(all, sizeof all, status.addresses, status.n_addresses));
	if (!wanted)
		cmd_note_reach(command, status.addresses, status.n_addresses);
	return 0;
}

/* ---- invite --------------------------------------------------------------------- */

/* To a shell [::1] may be a pattern. */
static void print_address(const char *address)
{
	const char *quote = strchr(address, '[') ? "'" : "";

	printf(" %s%s%s", quote, address, quote);
}

/* Servers share a setting by themselves only if all have it. So they must do that now. */
static void settings_settle(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct config_copy copy;

	(void)config_sync(cell_within_ms(call, SETTLE_MS));
	if (config_list(cell_within_ms(call, SETTLE_MS), &copy) < 0)
		return;
	for (size_t i = 0; i < copy.n_settings; i++) {
		const struct config_setting *it = &copy.settings[i];

		if (!it->is_refused && (it->is_edited || !it->serial))
			command_note(
				command,
				"the new server will lack this node's setting of %s, until you run: cell nucleus share %s",
				it->cell, it->cell);
	}
}

int cmd_invite(struct command *command, const struct options *options)
{
	struct gateway_invite_request in = { .valid_ms = options->valid_ns / 1000000,
					     .server = options->is_server };
	struct gateway_invitation invitation;
	char valid[OUT_NUMBER_SIZE];
	struct held_mark mark;
	bool holds;
	int err;

	if (!in.valid_ms)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--valid: the time is too short");
	err = held_read(command_call(command), &mark);
	if (err)
		return err;
	holds = strchr(mark.text, ' ') != NULL;
	if (holds && !in.server)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"this is a copy, and only servers hold its work back: add --server");
	err = gateway_invite(command_call(command), &in, &invitation);
	if (err)
		return err;
	if (in.server)
		settings_settle(command);
	if (command->is_json)
		return command_json(command, show_value(&gateway_invitation_type, &invitation,
							"token addresses valid_ms"));
	if (!invitation.n_addresses)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"no other node can connect to this one: `cell gateway` shows why");
	/* Nothing else on stdout: the line is for a shell. */
	printf("%s", in.server ? "cell up -q && cell join --server" : "cell join");
	if (holds)
		printf(" --copy");
	for (size_t i = 0; i < invitation.n_addresses; i++) {
		print_address(invitation.addresses[i]);
		if (i == 0)
			printf(" %s", invitation.token);
	}
	putchar('\n');
	if (command->out.is_terminal)
		command_note(command,
			     "run this on the other machine within %s; it works once",
			     out_duration(valid, invitation.valid_ms * 1000000));
	cmd_note_reach(command, invitation.addresses, invitation.n_addresses);
	return 0;
}

/* ---- join ----------------------------------------------------------------------- */

static int read_token(struct command *command, char token[static TOKEN_LINE])
{
	if (isatty(STDIN_FILENO))
		fputs("token: ", stderr);
	if (!command_input(false) || !fgets(token, TOKEN_LINE, command_input(false)))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"no token: `cell gateway invite` on a node of the mesh makes one");
	token[strcspn(token, "\n")] = '\0';
	return 0;
}

/* "via:7411" is a host called via. */
static int join_address(struct command *command, const char *text,
			struct addresses *addresses)
{
	const char *via = address_via(text);

	return via && via[strspn(via, "0123456789")]
		       ? addresses_find(command, ADDRESS_VIA, via, addresses)
		       : addresses_find(command, "", text, addresses);
}

/* One that means nothing here, of IPv6 say, is no obstacle as long as there is another. */
static int join_addresses(struct command *command, struct addresses *ret_addresses)
{
	int err = join_address(command, command_arg(command, 0), ret_addresses);

	for (size_t i = 2; command_arg(command, i); i++) {
		int r = join_address(command, command_arg(command, i), ret_addresses);

		err = err ? err : r;
	}
	return ret_addresses->n ? 0 : err;
}

/*
 * A node on loopback that has joined one at INVITER, on another machine. A server listens for
 * the others from now on. A plain member opens no port unasked, so it only warns.
 */
static int leave_loopback(struct command *command, const char *inviter, bool is_server)
{
	struct gateway_listen_request in = { .address = *inviter == '['
								? "[::]:" HOST_PORT
								: "0.0.0.0:" HOST_PORT };
	struct gateway_gateway_status status;
	int err = gateway_status(command_call(command), &status);

	if (err || cmd_are_local(&inviter, 1) ||
	    !cmd_are_local(status.addresses, status.n_addresses))
		return err;
	if (!is_server) {
		command_note(
			command,
			"warning: %s listens at %s only, so other machines cannot connect "
			"to it; run: cell gateway listen '%s'",
			status.node, status.addresses[0], in.address);
		return 0;
	}
	in.discoverable = status.discoverable;
	err = gateway_listen(command_call(command), &in, &status);
	if (err)
		return command_fail(
			command, err,
			"joined, but other machines cannot connect: %s; run `cell "
			"gateway listen` with another address",
			cell_error(command_call(command))->text);
	return 0;
}

/* A removal that frees the name may be on its way to the inviter. The token stays valid. */
static int join_try(struct cell_call *call, const struct gateway_join_request *in,
		    struct gateway_joined *ret_joined)
{
	int err = gateway_join(call, in, ret_joined);

	for (unsigned ms = PAUSE_FIRST_MS; err == CELL_ALREADY_EXISTS && ms <= PAUSE_LAST_MS;
	     ms *= 2)
		err = cell_sleep_ms(call, ms) ?: gateway_join(call, in, ret_joined);
	return err;
}

int cmd_join(struct command *command, const struct options *options)
{
	struct addresses addresses = { 0 };
	const char *others[ADDRESSES_MAX];
	char line[TOKEN_LINE];
	struct gateway_join_request in = { .address = addresses.at[0],
					   .token = command_arg(command, 1),
					   .others = others,
					   .server = options->is_server };
	struct gateway_joined joined;
	int err = join_addresses(command, &addresses);

	for (size_t i = 1; i < addresses.n; i++)
		others[in.n_others++] = addresses.at[i];
	if (!err && !in.token) {
		err = read_token(command, line);
		in.token = line;
	}
	/* The servers' own mark comes a moment later, and a program may be quicker. */
	if (!err && options->is_copy)
		err = held_write(command_call(command), HELD_ALL);
	err = err ? err : join_try(command_call(command), &in, &joined);
	err = err ? err : leave_loopback(command, in.address, in.server);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:s, s:I}", "node", joined.node, "members",
					      (json_int_t)joined.members));
	command_note(command, "joined the mesh of %s%s: %" PRIu32 " nodes", joined.node,
		     in.server ? " as a server" : "", joined.members);
	return 0;
}
