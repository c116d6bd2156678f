/*
 * A search: look up a mesh in the DHT, link to its nodes, and ask them what they offer.
 * Lookups and dials belong to the partner, so searches share them, and they outlast a search.
 */
#pragma once

#include "mesh.cell.h"

struct federation;
struct trunk;

/* The handler of Find. Waits. */
int search_offers(struct cell_call *call, struct federation *federation,
		  const struct mesh_find_request *in, struct mesh_offers *out);

/* The link to PLACE, which is "mesh:NAME:ID", if there is one now; or NULL. */
struct trunk *search_linked(const struct federation *federation, const char *place);
/* The same, made if need be. Waits; *ret_trunk lasts to the next wait. Errors as Find. */
int search_link(struct cell_call *call, struct federation *federation, const char *place,
		struct trunk **ret_trunk);

/* ANSWER has come over TRUNK, a link that this node has made. */
void search_take_answer(struct trunk *trunk, const struct mesh_answer *answer);
