#include "server.h"

#include "agent/holding.h"
#include "agent/match.h"
#include "nucleus.h"

#include "core.cell.h"

#include <cell/internal/node.h>

#define AGAIN_MS 2000

/* The cluster's leader adds the other servers; see cells/consensus/member/voters.h. */
static int cluster_found(struct nucleus *nucleus, struct cell_call *call)
{
	const struct core_spawn_request request = { .cell = CLUSTER_CELL,
						    .only_if_none = true };
	struct core_instance_info info;

	if (!cluster_exists(nucleus, call))
		return core_spawn(call, &request, &info);
	if (!nucleus->cluster.is_known)
		return cell_refuse(call, CELL_UNAVAILABLE, "consensus does not answer yet");
	return 0;
}

static int review(struct nucleus *nucleus, struct cell_call *call)
{
	struct core_servers servers;
	struct holding *holding;
	int err = servers_get(call, &servers);

	if (err)
		return err;
	nucleus->server.is_server = servers.n_nodes > 0;
	if (!nucleus->server.is_server)
		return 0;
	/* It keeps a copy of each bundle from now on. */
	list_walk(holding, &nucleus->agent.holdings, struct holding, in_agent)
		match_wake(holding);
	return cluster_found(nucleus, call);
}

static void review_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	struct nucleus *nucleus = userdata;
	struct server *server = &nucleus->server;

	cell_idle_begin(call);
	while (server->has_news && !cell_call_is_cancelled(call)) {
		int err;

		server->has_news = false;
		err = review(nucleus, call);
		if (err && !cell_call_is_cancelled(call))
			cell_log(CELL_LOG_WARN, "server", "no_cluster", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
		if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED)
			server->has_news = cell_sleep_ms(call, AGAIN_MS) == 0;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	server->has_task = false;
}

void server_review(struct nucleus *nucleus)
{
	struct server *server = &nucleus->server;

	server->has_news = true;
	if (server->has_task)
		return;
	server->has_task = true;
	if (cell_spawn_task(nucleus->call, review_task, nucleus) < 0)
		server->has_task = false;
}

int servers_get(struct cell_call *call, struct core_servers *ret_servers)
{
	return core_get_servers(call, ret_servers);
}
