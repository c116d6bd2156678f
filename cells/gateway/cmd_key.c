/* cell gateway rotate-key: this node gets a new key, and stays in its mesh. */
#include "cmd.h"

#include "core.cell.h"
#include "gateway_keys.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/identity.h>
#include <string.h>

#define WAIT_MS 30000
#define LOOK_MS 100
/* A leader notices the gap only after an election timeout, and its logs follow later. */
#define STEADY_MS 1500

/* A member links to the new key only after it has dropped the old one. */
static int links_check(struct command *command, const struct gateway_keys_new_key *next)
{
	struct cell_call *call = command_call(command);
	struct gateway_gateway_status own;
	struct gateway_member_list mesh;
	int err = gateway_status(call, &own) ?: gateway_list_members(call, &mesh);

	if (err)
		return err;
	if (own.n_key != next->n_key || memcmp(own.key, next->key, own.n_key) != 0)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the gateway still has the old key; run: cell retire gateway");
	for (size_t i = 0; i < mesh.n_members; i++) {
		const struct gateway_member *member = &mesh.members[i];

		if (!member->removed && !member->linked &&
		    strcmp(member->node, own.node) != 0)
			return cell_refuse(
				call, CELL_UNAVAILABLE,
				"%s has not seen the new key yet, and trusts the old "
				"one until it links; see: cell gateway",
				member->node);
	}
	return cmd_check_cluster(command);
}

static int links_await(struct command *command, const struct gateway_keys_new_key *next)
{
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + WAIT_MS;
	uint64_t failed_ms = clock_ms(CLOCK_MONOTONIC);

	for (;;) {
		const int err = links_check(command, next);
		const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

		if (err)
			failed_ms = now_ms;
		if (now_ms >= failed_ms + STEADY_MS || (err && now_ms >= until_ms))
			return err;
		(void)cell_sleep_ms(command_call(command), LOOK_MS);
	}
}

int cmd_rotate_key(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct gateway_keys_new_key next;
	struct core_instance_info gone;
	char key[IDENTITY_TEXT_SIZE];
	int err = gateway_keys_rotate(cell_within_ms(call, WAIT_MS), &next);

	if (!err)
		err = core_retire(cell_within_ms(call, WAIT_MS),
				  &(struct core_retire_request){ .cell = "gateway" }, &gone);
	if (!err)
		err = links_await(command, &next);
	if (err)
		return err;
	(void)cmd_key(key, next.key, next.n_key);
	if (command->is_json)
		return command_json(command, json_pack("{s:s}", "key", key));
	command_note(command, "this node has the key %s; no member takes the old one", key);
	return 0;
}
