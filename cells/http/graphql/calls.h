/* Makes the calls of a GraphQL operation. Each is admitted like a request of REST. */
#pragma once

#include "../guard/visitor.h"
#include "graph.h"
#include "refusal.h"

struct door;

/* All calls of one operation share this. */
struct calls {
	struct door *door;
	struct graph *graph;
	struct exchange *exchange;
	const struct exchange
		*head;        /* the same, or a copy with the credential of a WebSocket */
	unsigned n_mutations; /* so far */
	bool has_mutated;     /* it has called a mutation */
	bool has_secrets, is_personal; /* as in the plans of the resolvers so far */
	size_t request_bytes; /* the memory of the request, outside the call's arena */
	size_t charged_bytes;
	size_t reply_bytes; /* of all calls so far; each event begins at 0 */
};

struct resolver_call {
	struct resolver *resolver;
	bool needs_version; /* that of RESOLVER, as another lacks an argument or member */
	struct cell_bytes request;

	/* Its outcome is one of these. */
	struct cell_bytes reply;
	struct refusal failure;
};

/*
 * Note that the operation now holds its request and BYTES more. Returns false if it is large,
 * and all operations together hold too much. calls_deinit() takes the charge back.
 */
bool calls_charge(struct calls *calls, size_t bytes);
void calls_deinit(struct calls *calls);

/* Make the N calls of one level. Their outcomes live in CALL, and are charged. Waits. */
void calls_make(struct calls *calls, struct cell_call *call, struct resolver_call *wanted,
		size_t n);

/* One call on its way. It must not move. */
struct resolving {
	struct visitor visitor;
	struct cell_metadata metadata;
	struct cell_call *call; /* to make it with */
	struct cell_bytes request;
};

/*
 * Admit the visitor for WANTED, and complete its request. May wait. Returns 0 or a status.
 * In both cases the caller must deinit the visitor.
 */
int resolving_begin(struct resolving *it, struct calls *calls, struct cell_call *call,
		    const struct resolver_call *wanted);

/* The part of IT's failure R that the client may see, in the call's arena. Logs the cause. */
struct refusal resolving_failure(struct resolving *it, int r);

/* Count IT in the metrics of its resolver. STATUS is that of its failure, or 0. */
void resolving_count(const struct resolving *it, uint64_t began_ns, int status);
