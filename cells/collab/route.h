/* Brings requests and clients to the owner of their document, and replaces a lost owner. */
#pragma once

#include "state.h"

extern const struct collab_handlers client_handlers;
extern const struct collab_peer_handlers peer_handlers;

/*
 * Run REQUEST on a document of CALL's caller. *ret_reply is in CALL. After CELL_UNAVAILABLE
 * it may have happened or not, and a retry may help.
 */
int route_run(struct collab *collab, struct cell_call *call,
	      const struct collab_request *request, struct collab_reply *ret_reply);
/* The same for the program that REQUEST names, whoever calls. */
int route_run_trusted(struct collab *collab, struct cell_call *call,
		      const struct collab_request *request, struct collab_reply *ret_reply);

/* 0 if the other NODE has NAME open. *RET_REMOTE, unless NULL, then calls that node. */
int route_probe(struct cell_call *call, const char *node, const struct collab_name *name,
		struct cell_call **ret_remote);

/* GIVEN, with the program that the caller may name. */
int name_authorize(struct cell_call *call, const struct collab_name *given,
		   struct collab_name *ret_name);
