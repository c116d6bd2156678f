/* The state of the cell, and the threads that do its work on the disk. */
#pragma once

#include "registry_needs.cell.h"
#include "registry.cell.h"

#include <cell/internal/condition.h>

#define NODE_NAME_MAX 63

struct registry {
	const char *state; /* its folder */
	const char *node;
	struct list transfers;
	uint64_t n_ended;         /* transfers, since the start */
	struct condition changed; /* a transfer has */
	bool is_sharing;
	unsigned n_jobs;
	struct condition job_ended;
};

extern const struct registry_handlers registry_handlers;
extern const struct registry_needs_handlers needs_handlers;

/* ---- work.c ---- */

typedef int work_fn(void *userdata, struct cell_error *err);

/*
 * Run FN on a thread, whose memory.h takes from ARENA. Only CALL waits, and gets the error.
 * If CALL is cancelled, the loop waits for FN: so long work belongs in a task.
 */
int work_run(struct registry *registry, struct cell_call *call, struct cell_arena *arena,
	     work_fn *fn, void *userdata);

/* ---- fetch.c: the methods Fetch and Upload ---- */

int fetch_run(struct registry *registry, struct cell_call *call,
	      const struct registry_fetch_request *request,
	      struct registry_progress_sink *out);
int upload_run(struct registry *registry, struct cell_call *call,
	       struct registry_data_source *in, struct registry_wanted_sink *out);

/* ---- keep.c ---- */

int keep_run(struct registry *registry, struct cell_call *call,
	     const struct registry_keep_request *request);

/* ---- packages.c: the methods about packages; the caller checks rights ---- */

enum question { ASK_INDEXES, ASK_SEARCH, ASK_SHOW, ASK_RESOLVE, ASK_SOURCE };

/* IN and OUT are the messages of that method. */
int packages_ask(struct registry *registry, struct cell_call *call, enum question question,
		 const void *in, void *out);
int packages_share(struct registry *registry, struct cell_call *call,
		   struct registry_shared_source *in);
