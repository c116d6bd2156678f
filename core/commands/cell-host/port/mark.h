/* The door learns routes from a schema. So the manifest's prefixes become a mark there. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <http_port.cell.h>

/* Make the service cell.http.v1.Port with MARK. Its schema is in ARENA. False: no memory. */
bool mark_service(struct cell_service *ret_service, const struct http_port_mark *mark,
		  struct cell_arena *arena);
