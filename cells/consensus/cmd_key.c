/* cell consensus get, put, cas, delete and compact. */
#include "cmd.h"

#include <inttypes.h>
#include <string.h>

static int no_such_key(struct command *command)
{
	return command_fail(command, CELL_NOT_FOUND, "there is no key '%s'",
			    command_arg(command, 0));
}

static int revision_print(struct command *command, uint64_t revision)
{
	if (!command->is_json)
		return 0;
	return command_json(command, json_pack("{s:I}", "revision", (json_int_t)revision));
}

int cmd_get(struct command *command, const struct options *options)
{
	const char *key = command_arg(command, 0);
	const struct kv_range_request request = {
		.key = (const uint8_t *)key,
		.n_key = strlen(key),
		.stale = options->stale,
	};
	struct tries tries = tries_of_read(command, options);
	struct kv_range_reply reply = { 0 };
	json_t *json;

	while (tries_next(&tries))
		tries.err = kv_key_value_range(tries.call, &request, &reply);
	if (tries.err)
		return tries_end(&tries);
	if (!reply.n_pairs)
		return no_such_key(command);
	if (!command->is_json) {
		blob_print(command, reply.pairs[0].value, reply.pairs[0].n_value);
		return 0;
	}
	json = pair_json(&reply.pairs[0], true);
	(void)json_object_set_new(json, "revision", json_integer((json_int_t)reply.revision));
	return command_json(command, json);
}

/* Commit OPERATION if its key has the value OLD (may be NULL) and meets the --if options. */
static int change(struct command *command, const struct options *options,
		  const struct kv_operation *operation, const char *old,
		  struct kv_outcome *ret_outcome)
{
	const struct kv_comparison condition = {
		.key = operation->key,
		.n_key = operation->n_key,
		.field = old ? KV_FIELD_VALUE : KV_FIELD_MODIFIED,
		.value = (const uint8_t *)old,
		.n_value = old ? strlen(old) : 0,
		.number = options->if_revision,
	};
	const struct kv_transaction transaction = {
		.comparisons = &condition,
		.n_comparisons = old || options->if_absent || options->if_revision,
		.then = operation,
		.n_then = 1,
	};
	int err = commit(command, options, transaction, ret_outcome);

	if (err || ret_outcome->held)
		return err;
	return command_fail(command, CELL_ABORTED, "not done: '%.100s' %s",
			    command_arg(command, 0),
			    old                  ? "does not have that value"
			    : options->if_absent ? "exists already"
						 : "does not have that revision");
}

static int put(struct command *command, const struct options *options, const char *old,
	       const char *value)
{
	struct kv_operation operation = operation_on(KV_ACTION_PUT, command_arg(command, 0));
	struct kv_outcome outcome;
	int err = blob_read(command, value, options->file, VALUE_MAX, &operation.value,
			    &operation.n_value);

	operation.lease = options->lease;
	if (!err)
		err = change(command, options, &operation, old, &outcome);
	return err ? err : revision_print(command, outcome.revision);
}

int cmd_put(struct command *command, const struct options *options)
{
	if (options->if_absent && options->if_revision)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give --if-absent or --if-revision, not both");
	return put(command, options, NULL, command_arg(command, 1));
}

int cmd_cas(struct command *command, const struct options *options)
{
	return put(command, options, command_arg(command, 1), command_arg(command, 2));
}

int cmd_delete(struct command *command, const struct options *options)
{
	struct kv_operation operation =
		operation_on(KV_ACTION_DELETE, command_arg(command, 0));
	struct options step = *options;
	struct kv_outcome outcome;
	uint64_t deleted = 0;

	if (options->prefix && options->if_revision)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give --prefix or --if-revision, not both");
	if (options->prefix && !operation.n_key && !options->force)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "an empty prefix deletes all keys: add --force");
	operation.prefix = options->prefix;
	/* One transaction deletes a limited number of keys. */
	do {
		int err = change(command, &step, &operation, NULL, &outcome);

		if (err)
			return deleted ? cell_wrap(&command->error, err,
						   "%" PRIu64 " keys are deleted; the rest",
						   deleted)
				       : err;
		deleted += outcome.results[0].deleted;
		step.request = NULL;
	} while (outcome.results[0].more);
	if (!deleted && !options->prefix && !options->force)
		return no_such_key(command);
	if (command->is_json)
		return command_json(command, json_pack("{s:I, s:I}", "revision",
						       (json_int_t)outcome.revision,
						       "deleted", (json_int_t)deleted));
	if (options->prefix)
		command_note(command, "deleted %" PRIu64 " key%s", deleted,
			     deleted == 1 ? "" : "s");
	return 0;
}

int cmd_compact(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_change(command, options);
	struct kv_compacted compacted = { 0 };
	struct kv_compact_request request;
	int err =
		number_parse(command, command_arg(command, 0), "REVISION", &request.revision);

	if (err)
		return err;
	while (tries_next(&tries))
		tries.err = kv_key_value_compact(tries.call, &request, &compacted);
	return tries.err ? tries_end(&tries) : revision_print(command, compacted.revision);
}
