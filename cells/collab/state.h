/* The state of the cell. */
#pragma once

#include "writer.h"

#include <cell/internal/condition.h>
#include <cell/internal/hash.h>
#include <ops_erase.cell.h>
#include <ops_metrics.cell.h>
#include <ops_subject.cell.h>

#define REFUSED_MAX 1024

struct collab {
	struct cell_call *root;
	const char *node;
	const char *resolver;  /* "" if the node has none */
	struct hash documents; /* those that this node owns, by name */
	struct list loaded;    /* those with a worker, the least recently used first */
	size_t n_loaded, n_sessions, backlog_bytes;
	size_t n_starting;        /* workers; n_loaded counts them too */
	struct condition vacancy; /* a worker has started, or is no longer busy */
	struct writer writer;
	uint64_t round_ms; /* new changes of clients wait until then */
	bool is_draining;
	struct condition drain;
	uint64_t seed;                 /* of hashes */
	uint64_t refused[REFUSED_MAX]; /* a cache: the hashes of updates that yrs failed on */
	bool has_refused;
	struct cell_error trouble; /* the last failure that was no client's fault */
	uint64_t trouble_ms;
	struct cell_error older; /* what older.c has found */
	bool is_asking_nodes;
	struct {
		uint64_t updates, broken, incomplete, read_only, crashes, slow, compactions,
			takeovers;
	} counts;
};

extern const struct collab_admin_handlers admin_handlers;
extern const struct ops_eraser_handlers eraser_handlers;
extern const struct ops_holder_handlers holder_handlers;
extern const struct ops_metrics_handlers metrics_handlers;

/* Log CALL's error, and keep it for `cell health`. Returns CELL_UNAVAILABLE. */
int health_complain(struct collab *collab, struct cell_call *call);
void health_update(struct cell_call *call, void *collab);
