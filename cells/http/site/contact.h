/* Whether this node reaches a majority, if its routes need one. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/condition.h>

struct door;

/* A zeroed one is ready for use. The times are monotonic. */
struct contact {
	uint64_t watched_until_ms; /* 0: no task watches */
	struct condition answered;
	bool is_known; /* the resolver has answered once, or there is none */
	bool is_lacking;
	bool is_lost; /* for so long that balancers must know */
};

/* Keep DOOR's contact current for the next minutes. Waits briefly if it is stale. */
void contact_watch(struct door *door, struct cell_call *call);
