#include "events.h"

#include "agent/match.h"
#include "agent/summon.h"
#include "deploy.h"
#include "peers.h"

#include <string.h>

static void on_change(struct nucleus *nucleus)
{
	if (cluster_update(nucleus))
		(void)singletons_wake(nucleus, 0);
	watchers_wake(&nucleus->watchers);
	/* With a cluster, the lock decides which singleton runs, not the age. */
	if (!nucleus->cluster.is_known || !nucleus->singletons.has_permits)
		deploy_check_singletons(nucleus);
	summon_check(nucleus);
	peers_changed(nucleus);
}

static void on_instance(struct nucleus *nucleus, const struct core_instance_info *info)
{
	match_instance(nucleus, info);
	if (info)
		singletons_take(nucleus, info);
	else
		(void)singletons_wake(nucleus, 0);
}

static void on_ready(struct nucleus *nucleus, const char *cell)
{
	peers_ready(nucleus, cell);
	if (strcmp(cell, CLUSTER_CELL) == 0)
		cluster_ready(nucleus);
}

static void on_servers(struct nucleus *nucleus)
{
	server_review(nucleus);
	config_review(nucleus);
}

const struct nucleus_events nucleus_events = { on_change, on_instance, on_ready, on_servers };
