#include "foreign.h"

#include "local.h"

#include <cell/internal/foreign.h>
#include <stdio.h>

/* The gateway says why it has no answer before cellcore gives up, even on a busy machine. */
#define RESOLVE_MS (CELL_RESOLVE_TIMEOUT_MS / 2)
/* A mesh that is slower is left out of a search by capability. */
#define ALL_MESHES_MS 1500
#define ONE_MESH_MS   8000

int foreign_resolve(struct cell_call *call, const char *name, struct cell_place *ret_place)
{
	const char *at = strchr(name, '@');
	char cell[DIRECTORY_NAME_MAX + 1];
	const struct mesh_filter filter = { .cell = cell, .to_connect = true };
	const struct mesh_find_request request = { .place = at + 1,
						   .filter = &filter,
						   .wait_ms = RESOLVE_MS };
	struct mesh_offers found;
	int err;

	(void)snprintf(cell, sizeof cell, "%.*s", (int)(at - name), name);
	err = mesh_find(cell_within_ms(call, NUCLEUS_HEAR_MS), &request, &found);
	if (err)
		return err;
	if (!found.n_offers)
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"%s has no cell '%s' that serves this mesh; a manifest there "
			"needs \"remote = mesh:NAME/*\" under [serves]",
			request.place, cell);
	(void)snprintf(ret_place->node, sizeof ret_place->node, "%s", found.offers[0].node);
	return 0;
}

int foreign_discover(struct cell_call *call, const struct nucleus *nucleus,
		     const struct nucleus_query *query, struct mesh_offers *ret_offers)
{
	const struct mesh_filter filter = { .cell = query->cell,
					    .n_capabilities = query->n_capabilities,
					    .capabilities = query->capabilities };
	struct mesh_find_request request = { .place = query->node,
					     .filter = &filter,
					     .wait_ms = ONE_MESH_MS };
	int err;

	*ret_offers = (struct mesh_offers){ 0 };
	/* Labels stay in their mesh. */
	if (query->n_labels)
		return 0;
	if (foreign_has_prefix(query->node)) {
		err = mesh_find(call, &request, ret_offers);
		if (err == CELL_DEADLINE_EXCEEDED)
			err = cell_error_slot(call)->code = CELL_UNAVAILABLE;
		return err;
	}
	request.wait_ms = ALL_MESHES_MS;
	if (!query->node[0] && query->n_capabilities && local_ready(nucleus, "gateway"))
		(void)mesh_find(cell_within_ms(call, 2 * ALL_MESHES_MS), &request,
				ret_offers);
	return 0;
}
