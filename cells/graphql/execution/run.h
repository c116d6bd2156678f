/*
 * A run has two phases, and builds no tree of values. run.c walks each level's replies to
 * find the parents for the next level. Then response.c walks all replies, and writes the
 * JSON. Both meet the parents of a node in the same order, so the node's results are a plain
 * queue.
 */
#pragma once

#include "request.h"

struct gql_result {
	struct gql_piece value;            /* the parent, until the resolver has answered */
	const struct gql_failure *failure; /* or NULL */
};

/* The work of one node that has a resolver. */
struct gql_queue {
	const struct gql_node *node;
	struct gql_result *results; /* one for each parent */
	size_t n_results, n_written;
	struct cell_bytes arguments;
	const struct gql_resolver *resolver; /* these two as in its calls */
	bool needs_version;
	size_t first_call;
	bool has_own_calls;
	struct gql_queue *next_in_level, *next_in_batch;
};

struct gql_run {
	const struct gql_request *request;
	struct cell_arena *arena;
	struct gql_piece *slots;
	struct gql_queue *queues; /* by the index of their node */
	size_t n_roots_started;

	struct gql_queue *level, **level_end;
	struct gql_call *calls; /* of that level */
	size_t n_calls;

	size_t calls_left, results_left, traffic_left_bytes;
	const char *abort_reason; /* NULL while all is well */
	const char *fault;
};

/* End RUN, which has no memory left. Or which has passed its LIMIT of THINGS. */
void gql_run_abort(struct gql_run *run);
void gql_run_exceed(struct gql_run *run, int limit, const char *things);

/* The single message FIELD in a SLOT that is not absent. Protobuf merges several pieces. */
struct gql_piece gql_run_message(struct gql_run *run, const struct schema_field *field,
				 struct gql_piece slot);

/* The variant of the abstract NODE whose member is in SLOTS; or NULL. */
const struct gql_node *gql_run_variant(const struct gql_node *node,
				       const struct gql_piece *slots);

/* calls.c: make the calls of the run's level; turn their outcomes into its results. */
void gql_calls_make(struct gql_run *run);
void gql_calls_take(struct gql_run *run);

/* versions.c: set the resolver of the batch FIRST. False if no version can answer it. */
bool gql_version_choose(struct gql_queue *first);

/* Count SIZE_BYTES of requests or replies. False if that ends the run. */
bool gql_run_charge(struct gql_run *run, size_t size_bytes);

extern const struct gql_failure gql_broken_reply;
