#include "relay.h"

#include "../group/peers.h"
#include "route.h"

#include <cell/defaults.h>
#include <stdio.h>
#include <string.h>

#define BESIDE_MAX (CELL_CALLS_MAX / 4 * 3)

static int leader_ask(struct relays *relays, struct cell_call *call, const char *node)
{
	struct consensus_standing standing;
	int err;

	relays->is_asking = true;
	err = route_ask(call, node, &standing);
	relays->is_asking = false;
	condition_wake(&relays->answered);
	if (err || !standing.in_contact || standing.n_cluster != sizeof relays->cluster)
		return cell_refuse(call, CELL_ABORTED, "%s does not lead", node);
	(void)snprintf(relays->node, sizeof relays->node, "%s", node);
	memcpy(relays->cluster, standing.cluster, sizeof relays->cluster);
	relays->instance = standing.instance;
	return 0;
}

static int leader_meet(struct relays *relays, struct cell_call *call, const char *node)
{
	int err;

	if (strcmp(relays->node, node) == 0)
		return 0;
	if (!relays->is_asking)
		return leader_ask(relays, call, node);
	err = condition_wait(&relays->answered, call);
	if (!err && strcmp(relays->node, node) != 0)
		return cell_refuse(call, CELL_ABORTED, "%s does not lead", node);
	return err;
}

int relay_open(struct consensus *consensus, struct cell_call *call, struct relay *ret_relay)
{
	struct relays *relays = &consensus->relays;
	struct relay relay = { .count = &relays->n_beside };
	int err = route_find(consensus, call, &relay.to);

	if (err || !relay.to)
		return err ? err : cell_refuse(call, CELL_ABORTED, "this node leads now");
	(void)snprintf(relay.node, sizeof relay.node, "%s", leader_node(consensus->members));
	err = leader_meet(relays, call, relay.node);
	if (err)
		return err;
	if (relays->instance && relays->n_apart < CELL_CALLS_MAX) {
		relay.to = peers_call_instance(call, relay.node, relays->instance);
		relay.count = &relays->n_apart;
	} else if (relays->n_beside >= BESIDE_MAX) {
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"%s relays %zu watches already: watch a prefix in place of "
			"many keys, or make it a member",
			consensus->node, relays->n_apart + relays->n_beside);
	}
	memcpy(relay.cluster, relays->cluster, sizeof relay.cluster);
	++*relay.count;
	*ret_relay = relay;
	return 0;
}

void relay_close(struct relay *relay)
{
	--*relay->count;
}

int relay_explain(struct consensus *consensus, struct cell_call *call,
		  const struct relay *relay, int err)
{
	if (cell_call_is_cancelled(call))
		return err;
	consensus->relays.node[0] = '\0';
	/* A watch itself never says NOT_FOUND: the instance has ended. */
	if (!err || err == CELL_UNAVAILABLE || err == CELL_CANCELLED || err == CELL_NOT_FOUND)
		return cell_refuse(call, CELL_ABORTED, "%s has ended the watch", relay->node);
	return route_check_refusal(call, relay->node, err);
}
