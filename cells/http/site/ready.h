/* Tells load balancers whether to send requests to this node. */
#pragma once

#include "contact.h"
#include "http.cell.h"
#include "probes.h"

struct door;
struct exchange;

/* A zeroed one is ready for use. The times are monotonic. */
struct readiness {
	struct probes probes;
	struct contact contact;
	bool is_drained;          /* the node is, as the resolver has said */
	uint64_t asked_ms;        /* when we last asked it */
	uint64_t leaves_until_ms; /* `cell down` is at work until then, if it goes on */
	uint64_t turned_ms;       /* since when we answer 503; 0: we do not */
};

/* Answer a load balancer. May wait. */
void ready_serve(struct cell_call *call, struct exchange *exchange, struct door *door);

/* The methods Leave and Close of proto/http.proto, for a caller that is checked. */
void ready_leave(struct door *door, struct http_leaving *out);
int ready_close(struct door *door, struct cell_call *call, uint64_t drain_ms);
