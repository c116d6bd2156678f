/* Calls of `cell consensus`: their retries, and whether a failed change may be done. */
#include "cmd.h"

#include <cell/internal/clock.h>
#include <cell/internal/uuid.h>
#include <sodium.h>
#include <string.h>

#include "ops.cell.h"

static bool error_leaves_doubt(int err)
{
	return err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED ||
	       err == CELL_CANCELLED;
}

bool error_is_transient(int err)
{
	return err == CELL_ABORTED || error_leaves_doubt(err);
}

struct tries tries_of_read(struct command *command, const struct options *options)
{
	return (struct tries){
		.command = command,
		.timeout_ms = options->timeout_ns / NS_PER_MS,
		.retry_ns = options->retry_ns,
		.may_repeat = true,
	};
}

struct tries tries_of_change(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_read(command, options);

	tries.is_change = true;
	return tries;
}

/* Without this ping, a change that never left would look like one that got no answer. */
static bool tries_begin(struct tries *tries)
{
	struct ops_ping_message ping = { 0 }, pong;

	tries->call = cell_within_ms(command_call(tries->command), tries->timeout_ms);
	tries->err = ops_ping(cell_to(tries->call, "consensus", 0), &ping, &pong);
	/* For scripts, "not found" must mean the key and never the cell. */
	if (tries->err == CELL_NOT_FOUND)
		tries->err = CELL_UNAVAILABLE;
	return tries->err == 0;
}

bool tries_next(struct tries *tries)
{
	struct cell_call *root = command_call(tries->command);
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	if (!tries->call)
		return tries_begin(tries);
	if (!error_is_transient(tries->err))
		return false;
	tries->is_in_doubt |= tries->is_change && error_leaves_doubt(tries->err);
	if (tries->is_in_doubt && !tries->may_repeat)
		return false;
	if (!tries->failed_ns)
		tries->failed_ns = now_ns;
	if (now_ns - tries->failed_ns >= tries->retry_ns || !cell_call_left_ns(tries->call))
		return false;
	(void)cell_sleep_ms(root, RETRY_PAUSE_MS);
	tries->call = cell_within_ms(root, tries->timeout_ms);
	return true;
}

int tries_end(struct tries *tries)
{
	struct command *command = tries->command;
	const char *why = cell_error(command_call(command))->text;

	if (!tries->err)
		return 0;
	if (tries->is_in_doubt)
		return command_fail(command, CELL_DEADLINE_EXCEEDED, "outcome unknown: %s",
				    why);
	return command_fail(command,
			    error_is_transient(tries->err) ? CELL_UNAVAILABLE : tries->err,
			    "%s%s", tries->is_change ? "not done: " : "", why);
}

static bool request_parse(const char *text, uint8_t id[static UUID_BYTES])
{
	size_t len;

	return sodium_hex2bin(id, UUID_BYTES, text, strlen(text), "-", &len, NULL) == 0 &&
	       len == UUID_BYTES;
}

int commit(struct command *command, const struct options *options,
	   struct kv_transaction transaction, struct kv_outcome *ret_outcome)
{
	struct tries tries = tries_of_change(command, options);
	char text[2 * UUID_BYTES + 1];
	uint8_t id[UUID_BYTES];
	int err;

	if (!options->request)
		uuid_make(id);
	else if (!request_parse(options->request, id))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--request: '%.60s' is not a UUID (32 hex digits)",
				    options->request);
	transaction.request = id;
	transaction.n_request = sizeof id;
	while (tries_next(&tries))
		tries.err = kv_key_value_commit(tries.call, &transaction, ret_outcome);
	err = tries_end(&tries);
	if (err && tries.is_in_doubt)
		command_note(command,
			     "to repeat it safely within 5 minutes, add --request %s",
			     sodium_bin2hex(text, sizeof text, id, sizeof id));
	if (!err && ret_outcome->n_results != (ret_outcome->held ? transaction.n_then
								 : transaction.n_otherwise))
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "not done: another change has used this request id");
	return err;
}
