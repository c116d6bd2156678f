/* registry: keeps the node's bundles, and serves packages. See cell-registry(8). */
#include "base/disk.h"
#include "bundle/shelf.h"
#include "macros.h"
#include "serve/registry.h"

#include <cell/cell.h>
#include <cell/internal/state.h>
#include <sodium.h>

/* Large messages of all callers together: inventories, pieces, indexes and sources. */
#define LARGE_MAX_BYTES ((size_t)64 << 20)

static int folders_create(const char *state, struct cell_error *err)
{
	static const char *const parts[] = { SHELF_INVENTORIES, SHELF_INCOMING, SHELF_BUNDLES,
					     SHELF_TRASH };
	int r = 0;

	if (!state)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"it has no state folder; start it with: cell deploy registry");
	/* A bundle's cell may run as another user. */
	(void)umask(022);
	for (size_t i = 0; r == 0 && i < sizeof parts / sizeof *parts; i++)
		r = folder_create(string_concat(state, "/", parts[i]), err);
	return r;
}

int main(void)
{
	struct cell_call *call = cell_open("registry");
	struct registry registry = { .state = cell_state_folder(),
				     .node = getenv("CELL_NODE") ?: "" };
	int err = sodium_init() < 0
			  ? cell_refuse(call, CELL_INTERNAL, "libsodium does not start")
			  : folders_create(registry.state, cell_error_slot(call));

	cell_limit_large(call, LARGE_MAX_BYTES);
	list_init(&registry.transfers);
	err = err ?: cell_serve(call, &registry_service, &registry_handlers, &registry);
	err = err ?: cell_serve(call, &registry_needs_service, &needs_handlers, &registry);
	err = err ?: cell_provide_kit(call, &deploy_kit, NULL);
	return cell_exit(call, err ?: cell_loop_run(call));
}
