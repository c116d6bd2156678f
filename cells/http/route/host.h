/* Which routes a request can reach, by its host name and its port. Pure. */
#pragma once

#include "route.h"

struct reach {
	const struct route_table *table;
	const struct route_host *host; /* NULL: no route has the request's host */
	/* It came to a port that is open only for sites. Other routes are not public there.
	 */
	bool is_on_site_port;
};

/* HEADER is a request's Host: it may have capitals, a final dot and a port. NULL if none. */
struct route_host *route_host_find(const struct route_table *table, const char *header);

/* The host NAME of CELL, which it adds to TABLE if it is new. NULL without memory. */
struct route_host *route_host_add(struct route_table *table, const struct route_cell *cell,
				  const char *name);

bool reach_has(const struct reach *reach, const struct route *route);

/* As route_match(). A handler wins over files, and else the host's route over another. */
int reach_match(const struct reach *reach, const char *verb, const char *path,
		struct cell_arena *arena, struct match *match);
