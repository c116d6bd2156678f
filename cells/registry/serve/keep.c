/* Deletes old bundles. */
#include "transfer.h"

#include "../base/disk.h"
#include "../bundle/shelf.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <string.h>
#include <unistd.h>

#define NEWEST_KEPT 5
/* So long an upload may wait for its deployment, and a download for its next try. */
#define GRACE_MS (60 * 60 * 1000)

struct choice {
	const char *state;
	const struct registry_keep_request *request;
	struct strings doomed;
};

static int job_choose(void *userdata, struct cell_error *err)
{
	struct choice *choice = userdata;
	const struct registry_keep_request *request = choice->request;
	const struct strings named = { (const char **)request->hashes, request->n_hashes };
	uint64_t now_ms = clock_ms(CLOCK_REALTIME);
	struct shelf_items list;
	size_t n_own = 0;
	int r = shelf_list(choice->state, &list, err);

	choice->doomed = (struct strings){ 0 };
	for (size_t i = 0; i < list.n; i++) {
		const struct shelf_item *item = &list.items[i];
		const char *inventory =
			shelf_path(choice->state, SHELF_INVENTORIES, item->hash);
		bool is_recent = now_ms < item->used_ms + GRACE_MS;
		bool is_surplus = item->is_whole && strcmp(item->cell, request->cell) == 0 &&
				  ++n_own > NEWEST_KEPT;

		if (strings_has(&named, item->hash))
			(void)unlink(string_concat(inventory, SHELF_NEW));
		else if (item->is_whole ? is_surplus && !(item->is_new && is_recent)
					: !is_recent)
			strings_add(&choice->doomed, item->hash);
	}
	return r;
}

static int job_sweep(void *userdata, struct cell_error *err)
{
	(void)err;
	shelf_empty_trash(((struct registry *)userdata)->state);
	return 0;
}

static void sweep_task(struct cell_call *call, void *registry)
{
	(void)work_run(registry, call, cell_arena(call), job_sweep, registry);
}

int keep_run(struct registry *registry, struct cell_call *call,
	     const struct registry_keep_request *request)
{
	struct choice choice = { .state = registry->state, .request = request };
	uint64_t n_ended;
	int err;

	/* A transfer that ends meanwhile makes its bundle the newest. */
	do {
		n_ended = registry->n_ended;
		err = work_run(registry, call, cell_arena(call), job_choose, &choice);
	} while (!err && choice.doomed.n && n_ended != registry->n_ended);

	/* A few renames, on the loop: so no transfer begins between the look and the move. */
	memory_use(cell_arena(call));
	for (size_t i = 0; !err && i < choice.doomed.n; i++)
		if (!transfer_find(registry, choice.doomed.items[i]))
			err = shelf_discard(registry->state, choice.doomed.items[i],
					    cell_error_slot(call));
	memory_use(NULL);
	(void)cell_spawn_task(call, sweep_task, registry);
	return err;
}
