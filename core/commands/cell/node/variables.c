#include "variables.h"

#include "name.h"

#include "gateway.cell.h"

#include <cell/cell.h>
#include <cell/duration.h>
#include <cell/internal/address.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/dns_name.h>
#include <cell/internal/fd.h>
#include <cell/internal/host.h>
#include <cell/internal/subprocess.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Docker and Podman kill a container so long after SIGTERM. */
#define STOP_DEFAULT_MS 10000
#define STOP_MIN_MS     5000
/* The inviter, or its DNS record, may come a little later than this node. */
#define ENTER_MS       30000
#define ENTER_PAUSE_MS 1000

/* Compose passes a variable without a value as an empty one. */
static const char *variable_get(const char *name)
{
	const char *value = getenv(name);

	return value && *value ? value : NULL;
}

static int stop_timeout_read(struct variables *variables, struct command *command)
{
	const char *text = variable_get("CELL_STOP_TIMEOUT");
	uint64_t ns;

	variables->stop_timeout_ms = STOP_DEFAULT_MS;
	if (!text)
		return 0;
	if (cell_duration_parse(text, &ns) < 0 || ns / 1000000 < STOP_MIN_MS)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "CELL_STOP_TIMEOUT: '%.40s' is not a time of 5s or more",
				    text);
	variables->stop_timeout_ms = ns / 1000000;
	return 0;
}

/* The line is "[cell up -q &&] cell join [--server] ADDRESS TOKEN [ADDRESS...]". */
static int join_read(struct variables *variables, struct command *command)
{
	const char *text = variable_get("CELL_JOIN"), *words, *word;
	char *rest = variables->line;
	size_t n = 0;

	if (!text)
		return 0;
	words = strstr(text, "cell join ");
	if (words)
		(void)snprintf(variables->line, sizeof variables->line, "%s",
			       words + strlen("cell join "));
	while ((word = strsep(&rest, " '\r\n"))) {
		if (!*word)
			continue;
		if (strcmp(word, "--server") == 0)
			variables->joins_as_server = true;
		else if (n == 1 && !variables->token)
			variables->token = word;
		else if (n < VARIABLES_ADDRESSES_MAX)
			variables->addresses[n++] = word;
	}
	variables->n_addresses = n;
	if (!variables->token)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"CELL_JOIN must be the whole line that `cell gateway invite` prints");
	/* No other process needs the token. */
	(void)unsetenv("CELL_JOIN");
	return 0;
}

static int address_apply(struct command *command)
{
	const char *text = variable_get("CELL_ADDRESS");
	char reached[HOST_TEXT_SIZE], all[ADDRESS_TEXT_SIZE];
	union address address;

	if (!text)
		return 0;
	if (!host_with_port(text, reached) ||
	    (!dns_name_is_valid(reached) && address_parse(&address, reached, NULL) < 0))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"CELL_ADDRESS: '%.80s' is not HOST[:PORT]; with its port, "
			"it may have %d bytes",
			text, DNS_NAME_SIZE - 1);
	(void)snprintf(all, sizeof all, "%s%.6s", *reached == '[' ? "[::]" : "0.0.0.0",
		       strrchr(reached, ':'));
	if (setenv("CELL_GATEWAY_REACHED", reached, 1) < 0 ||
	    setenv("CELL_GATEWAY_LISTEN", all, !variable_get("CELL_GATEWAY_LISTEN")) < 0)
		return command_fail(command, -errno, "CELL_ADDRESS: %s", strerror(errno));
	return 0;
}

static int name_apply(struct command *command, const struct setup *setup)
{
	const char *wanted = variable_get("CELL_NODE_NAME");
	char name[SETUP_NAME_SIZE];

	if (!wanted)
		return 0;
	if (name_check(wanted, &command->error) < 0)
		return cell_wrap(&command->error, CELL_INVALID_ARGUMENT, "CELL_NODE_NAME");
	if (!name_find(setup, name))
		return name_store(setup, wanted, &command->error);
	if (strcmp(name, wanted) == 0)
		return 0;
	return command_fail(
		command, CELL_INVALID_ARGUMENT,
		"CELL_NODE_NAME is '%s', but the node in %s is called '%s'; check "
		"the volume, or rename the node with `cell init --name`",
		wanted, setup->statedir, name);
}

int variables_apply(struct variables *variables, struct command *command,
		    const struct setup *setup)
{
	int err;

	*variables = (struct variables){ 0 };
	err = stop_timeout_read(variables, command);
	if (err == 0)
		err = join_read(variables, command);
	if (err == 0)
		err = address_apply(command);
	if (err == 0)
		err = name_apply(command, setup);
	return err;
}

/* Run `cell join`, and return its exit code or -errno. Its input has the token. */
static int join_at(const struct variables *variables, const char *program,
		   const char *address)
{
	const char *argv[] = { "cell-join", address,
			       variables->joins_as_server ? "--server" : NULL, NULL };
	struct subprocess join = SUBPROCESS(program, argv);
	int input[2], status, r;

	if (pipe2(input, O_CLOEXEC) < 0)
		return -errno;
	(void)dprintf(input[1], "%s\n", variables->token);
	fd_close(&input[1]);
	join.in = input[0];
	r = subprocess_run(&join, &status);
	fd_close(&input[0]);
	return r < 0 ? r : subprocess_code(status);
}

/* Try each address until one takes the token. Repeat that while one does not answer. */
static int join_by(const struct variables *variables, const char *program)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + ENTER_MS;

	for (;;) {
		bool may_come = false;
		int code = 0;

		for (size_t i = 0; i < variables->n_addresses; i++) {
			code = join_at(variables, program, variables->addresses[i]);
			if (code <= 0)
				return code;
			may_come |= code == cell_status_exit_code(CELL_UNAVAILABLE);
		}
		if (!may_come || clock_ms(CLOCK_MONOTONIC) > until_ms)
			return code;
		(void)usleep(ENTER_PAUSE_MS * 1000);
	}
}

static int join(const struct variables *variables, struct command *command)
{
	char *program = verb_path("join");
	int code = program ? join_by(variables, program) : -ENOENT;

	free(program);
	if (code < 0)
		return command_fail(command, code, "cell-join: %s", strerror(-code));
	if (code == 0)
		return 0;
	command->exit_on_error = code;
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "CELL_JOIN: the node could not join; give it a new invitation, "
			    "or unset the variable");
}

int variables_enter_mesh(const struct variables *variables, struct command *command)
{
	struct cell_call *call = command_call(command);
	struct gateway_gateway_status status;
	int err;

	if (!variables->token)
		return 0;
	err = gateway_status(cell_within_ms(call, ENTER_MS), &status);
	if (err || status.server || status.members > 0)
		return err;
	return join(variables, command);
}
