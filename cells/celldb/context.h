/* What all databases of this process share. */
#pragma once

#include "health.h"

#include <cell/internal/list.h>
#include <cell/internal/mesh_clock.h>

struct database;
struct peers;
struct queries;

struct context {
	struct cell_call *call; /* the process's own; NULL once it is closed */
	const char *dir;        /* the state folder */
	struct health health;
	struct peers *peers;
	struct mesh_clock clock; /* of the databases with a replicated log */
	struct queries *queries; /* NULL until the first one */
	struct list databases; /* all that are open */
	uint64_t max_bytes;    /* of each store; 0 = no limit of its own */
	uint64_t log_max;      /* changes that each keeps; 0 = as usual */
	uint64_t behind_bytes; /* of a raft log, that stay behind its store; 0 = as usual */
	uint64_t audit_s;      /* between two comparisons of a database's copies */
	unsigned n_watches;
	/* DB was opened, or has ended a transaction. May be NULL. */
	void (*on_news)(struct context *context, struct database *db);
};
