#include "server.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/host.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 2000

#define ORDER_TEXT "This node is to found a mesh at its next start. See cell-servers(7).\n"

static bool is_of_this_machine(union address address)
{
	int fd = socket(address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_bound;

	if (fd < 0)
		return false;
	address_set_port(&address, 0);
	is_bound = bind(fd, &address.any, address_size(&address)) == 0;
	(void)close(fd);
	return is_bound;
}

int server_address(struct command *command, const char *text,
		   char ret_address[ADDRESS_TEXT_SIZE])
{
	struct addrinfo *found;
	int err = host_find(command, text, &found);

	if (err)
		return err;
	ret_address[0] = '\0';
	for (const struct addrinfo *at = found; at && !*ret_address; at = at->ai_next) {
		union address address = {};

		if (at->ai_addrlen > sizeof address)
			continue;
		memcpy(&address, at->ai_addr, at->ai_addrlen);
		if (is_of_this_machine(address))
			address_print(ret_address, &address);
	}
	freeaddrinfo(found);
	if (*ret_address)
		return 0;
	return command_fail(
		command, CELL_INVALID_ARGUMENT,
		"--server: '%.80s' is not an address of this machine; `ip address` "
		"lists them, and 0.0.0.0 means all",
		text);
}

/* The order lies in the state directory, so a copy of node.conf founds no second mesh. */
static int order_write(struct command *command, const struct setup *setup,
		       const char *address)
{
	char path[sizeof setup->statedir + sizeof OWN_FOUND];
	int r = setup_make_own_folder(setup, &command->error);

	if (r < 0)
		return r;
	(void)snprintf(path, sizeof path, "%s/" OWN_FOUND, setup->statedir);
	r = path_put(path, ORDER_TEXT, strlen(ORDER_TEXT), 0644, PUT_SYNC | PUT_SYNC_NAME);
	if (r < 0)
		return path_fail(&command->error, r, "write", path);
	return setup_set(setup, "server", address, &command->error);
}

/* The members of an earlier mesh may have dialled this node already. */
static void health_warn(struct command *command, const char *gateway)
{
	struct cell_call *call = cell_to(command_call(command), gateway, 0);
	struct ops_health_report report;

	if (ops_health(cell_within_ms(call, ASK_MS), &report) == 0 && !report.healthy)
		out_print(&command->err, OUT_PLAIN, "%s: warning: %s\n", command->name,
			  report.reason);
}

int server_make(struct command *command, const struct setup *setup, const char *text,
		const char *address, bool *ret_is_running)
{
	struct gateway_listen_request in = { .address =
						     host_lasting(command, text, address) };
	struct gateway_gateway_status gateway;
	struct core_node_status node;
	int err;

	*ret_is_running =
		setup->has_node &&
		core_status(cell_within_ms(command_call(command), ASK_MS), &node) == 0;
	if (!*ret_is_running)
		return order_write(command, setup, in.address);
	if (!*node.gateway)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "a server needs \"gateway = gateway\" in %s",
				    setup->conf);
	err = gateway_become_server(command_call(command), &in, &gateway);
	if (err == CELL_INVALID_ARGUMENT && in.address != address) {
		host_note_not_kept(command, in.address);
		in.address = address;
		err = gateway_become_server(command_call(command), &in, &gateway);
	}
	if (err == CELL_UNIMPLEMENTED)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "the node runs an older release; run `cell down`, this "
				    "command, and `cell up`");
	if (err == 0)
		health_warn(command, node.gateway);
	return err;
}
