/* cell consensus grant, keep, revoke and leases. */
#include "cmd.h"

#include <inttypes.h>
#include <sodium.h>

#define LEASE_KEYS "lease:text ttl_ms left_ms keys"

int cmd_grant(struct command *command, const struct options *options)
{
	struct kv_grant_request request = { .ttl_ms = options->ttl_ns / NS_PER_MS };
	struct tries tries = tries_of_change(command, options);
	struct kv_lease lease = { 0 };

	/* With an id of our choice, a retry grants no second lease. etcd's ids are signed. */
	randombytes_buf(&request.lease, sizeof request.lease);
	request.lease = request.lease % INT64_MAX + 1;
	while (tries_next(&tries))
		tries.err = kv_key_value_grant(tries.call, &request, &lease);
	if (tries.err)
		return tries_end(&tries);
	if (command->is_json)
		return command_json(command, show_value(&kv_lease_type, &lease, LEASE_KEYS));
	printf("%" PRIu64 "\n", lease.lease);
	return 0;
}

/* No lease ends while there is no leader, so only the cluster's refusal stops this. */
static int keep_alive(struct cell_call *call, const struct kv_lease_request *request,
		      uint64_t period_ms)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct kv_lease lease;
	int err = 0;

	while (!err || error_is_transient(err)) {
		err = cell_sleep_ms(call, err ? RETRY_PAUSE_MS : period_ms);
		if (err)
			break;
		err = kv_key_value_keep(cell_within_ms(call, period_ms), request, &lease);
		cell_rewind(call, mark);
	}
	return err;
}

int cmd_keep(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_read(command, options);
	struct kv_lease_request request;
	struct kv_lease lease = { 0 };
	int err = number_parse(command, command_arg(command, 0), "LEASE", &request.lease);

	if (err)
		return err;
	while (tries_next(&tries))
		tries.err = kv_key_value_keep(tries.call, &request, &lease);
	err = tries_end(&tries);
	if (!err && command->is_json)
		err = command_json(command, show_value(&kv_lease_type, &lease, LEASE_KEYS));
	if (err || options->once)
		return err;
	(void)fflush(stdout);
	return keep_alive(command_call(command), &request, lease.ttl_ms / 3);
}

int cmd_revoke(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_change(command, options);
	struct kv_lease_request request;
	struct kv_lease lease;
	int err = number_parse(command, command_arg(command, 0), "LEASE", &request.lease);

	if (err)
		return err;
	while (tries_next(&tries))
		tries.err = kv_key_value_revoke(tries.call, &request, &lease);
	/* The try that got no answer has ended it. */
	if (tries.is_in_doubt && tries.err == CELL_NOT_FOUND)
		tries.err = 0;
	if (tries.err || !command->is_json)
		return tries_end(&tries);
	return command_json(command, json_pack("{s:o}", "revoked", id_json(request.lease)));
}

int cmd_leases(struct command *command, const struct options *options)
{
	struct tries tries = tries_of_read(command, options);
	const struct kv_leases_request request = { 0 };
	struct kv_lease_list list = { 0 };
	const struct show listing = { "leases", .keys = "leases(" LEASE_KEYS ")" };

	while (tries_next(&tries))
		tries.err = kv_key_value_leases(tries.call, &request, &list);
	if (tries.err)
		return tries_end(&tries);
	return show_reply(command, &kv_lease_list_type, &list, &listing);
}
