/* collab: keeps Yjs documents, and serves them by the y-websocket protocol. */
#include "document.h"
#include "macros/macros.h"
#include "older.h"
#include "route.h"
#include "typed/service.h"
#include "worker/process.h"

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/internal/health.h>
#include <core.cell.h>
#include <sodium.h>

/* Clients never end their streams. They connect again, and resend what was not stored. */
static void drain(struct cell_call *call, void *userdata)
{
	struct collab *collab = userdata;
	struct hash_link *link;

	(void)cell_drain_wait(call);
	collab->is_draining = true;
	condition_wake(&collab->drain);
	while ((link = hash_each(&collab->documents, NULL)))
		document_close(cell_container_of(link, struct document, link),
			       CELL_UNAVAILABLE, "collab is stopping");
}

static int serve(struct collab *collab, struct cell_call *call)
{
	int err = cell_serve(call, &collab_service, &client_handlers, collab);

	if (!err)
		err = cell_provide_kit(call, &collab_kit, NULL);
	if (!err)
		err = cell_serve(call, &collab_members_service, &members_handlers, collab);
	if (!err)
		err = cell_serve(call, &collab_peer_service, &peer_handlers, collab);
	if (!err)
		err = cell_serve(call, &collab_admin_service, &admin_handlers, collab);
	if (!err)
		err = cell_serve(call, &ops_eraser_service, &eraser_handlers, collab);
	if (!err)
		err = cell_serve(call, &ops_holder_service, &holder_handlers, collab);
	if (!err)
		err = cell_serve(call, &ops_metrics_service, &metrics_handlers, collab);
	return err;
}

static int start(struct collab *collab, struct cell_call *call)
{
	struct core_node_status status;
	const int err = core_status(call, &status);

	if (err)
		return err;
	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "libsodium cannot start");
	collab->root = call;
	collab->node = status.node;
	collab->resolver = status.resolver;
	randombytes_buf(&collab->seed, sizeof collab->seed);
	list_init(&collab->loaded);
	health_on_ask(call, health_update, collab);
	older_nodes_find(collab);
	return serve(collab, call) ?: cell_spawn_task(call, drain, collab);
}

int main(int argc, char **argv)
{
	static struct collab collab;
	struct cell_call *call;

	if (argc == 2 && strcmp(argv[1], WORKER_OPTION) == 0)
		return process_serve();
	call = cell_open(COLLAB_CELL);
	return cell_exit(call, start(&collab, call) ?: cell_loop_run(call));
}
