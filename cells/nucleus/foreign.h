/*
 * Cells of other meshes. The gateway finds those meshes in the DHT, and asks their nodes
 * (proto/mesh.proto). Nothing of them enters the directory.
 */
#pragma once

#include "nucleus.h"

#include "mesh.cell.h"

#include <cell/internal/node.h>

/* A cell_resolve_fn for NAME, which is "CELL@mesh:NAME". */
int foreign_resolve(struct cell_call *call, const char *name, struct cell_place *ret_place);

/*
 * The offers for QUERY: those of the mesh that it names, or those of all accepted meshes if
 * it asks for capabilities anywhere. Waits. It fails only for a mesh that is named.
 */
int foreign_discover(struct cell_call *call, const struct nucleus *nucleus,
		     const struct nucleus_query *query, struct mesh_offers *ret_offers);
