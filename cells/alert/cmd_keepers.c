/*
 * The servers keep the mesh's ledger among themselves, since an alert must go out also while
 * consensus fails. A change counts once a majority has it.
 */
#include "cmd.h"

#include "core.cell.h"

#define ASK_MS 5000

struct cell_call *keeper_call(struct command *command)
{
	return cell_within_ms(cell_to(command_call(command), ALERT_KEEPER, 0), ASK_MS);
}

static struct cell_call *call_to(struct command *command, const struct keepers *keepers,
				 const struct keeper *keeper)
{
	const char *place = command_text(command, ALERT_KEEPER "@%s", keeper->node);

	if (keeper == keepers->own)
		return keeper_call(command);
	return cell_within_ms(cell_to(command_call(command), place, 0), ASK_MS);
}

static int keepers_list(struct command *command, struct keepers *ret)
{
	struct cell_call *call = command_call(command);
	struct core_node_status status;
	struct core_servers servers;
	const int err = core_status(call, &status) ?: core_get_servers(call, &servers);

	if (err)
		return err;
	*ret = (struct keepers){ .servers = servers.nodes,
				 .n = servers.n_nodes,
				 .all = command_alloc(command,
						      servers.n_nodes * sizeof *ret->all),
				 .latest = ledger_or_empty(NULL) };
	for (size_t i = 0; i < ret->n; i++) {
		ret->all[i].node = servers.nodes[i];
		if (strcmp(servers.nodes[i], status.node) == 0)
			ret->own = &ret->all[i];
	}
	if (ret->own)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"only servers send alerts; run this on one, or make this node the first: cell init --server ADDRESS");
}

static void keeper_fail(struct keeper *keeper, struct cell_call *call, int code)
{
	keeper->failure = *cell_error(call);
	keeper->failure.code = code;
}

int keepers_ask(struct command *command, struct keepers *ret)
{
	struct cell_call *call = command_call(command);
	struct alert_keeper_get_future *futures;
	const int err = keepers_list(command, ret);

	if (err)
		return err;
	futures = command_alloc(command, ret->n * sizeof *futures);
	for (size_t i = 0; i < ret->n; i++) {
		futures[i] = alert_keeper_get_start(call_to(command, ret, &ret->all[i]));
		if (futures[i].future.err)
			keeper_fail(&ret->all[i], call, futures[i].future.err);
	}
	for (size_t i = 0; i < ret->n; i++) {
		struct keeper *it = &ret->all[i];
		const int r =
			it->failure.code ?: alert_keeper_get_wait(&futures[i], &it->state);

		if (r && !it->failure.code)
			keeper_fail(it, call, r);
		if (r)
			continue;
		it->has_answered = true;
		ret->n_answered++;
		ret->is_saving |= it->state.is_saving;
		if (it->state.mesh && alert_ledger_is_later(it->state.mesh, &ret->latest))
			ret->latest = *it->state.mesh;
	}
	/* The keeper of an earlier release drops the fields that it does not know. */
	if (ret->own->has_answered && ret->own->state.mesh &&
	    !alert_ledger_is_later(&ret->latest, ret->own->state.mesh))
		ret->latest = *ret->own->state.mesh;
	if (ret->own->has_answered)
		return 0;
	return cell_refuse(call, ret->own->failure.code,
			   "the cell " ALERT_KEEPER " keeps the alerts, and fails: %s",
			   ret->own->failure.text);
}

bool keepers_are_majority(const struct keepers *keepers)
{
	return keepers->n_answered > keepers->n / 2;
}

int keepers_put(struct command *command, const struct keepers *keepers,
		const struct alert_ledger *ledger)
{
	struct alert_keeper_put_future *futures =
		command_alloc(command, keepers->n * sizeof *futures);
	size_t n_taken = 0;

	for (size_t i = 0; i < keepers->n; i++)
		if (keepers->all[i].has_answered)
			futures[i] = alert_keeper_put_start(call_to(command, keepers,
								    &keepers->all[i]),
							    ledger);
	for (size_t i = 0; i < keepers->n; i++)
		if (keepers->all[i].has_answered && alert_keeper_put_wait(&futures[i]) == 0)
			n_taken++;
	if (n_taken > keepers->n / 2)
		return 0;
	return cell_refuse(command_call(command), CELL_ABORTED,
			   "only %zu of %zu servers have noted the alerts", n_taken,
			   keepers->n);
}
