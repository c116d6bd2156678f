/* The cell: its parts, and their start and stop. */
#pragma once

#include "modes.h"

#include <cell/internal/table/macros.h>
#include <cell/internal/table/mode.h>
#include <cell/macro.h>

struct celldb_admin_handlers;
struct directory;
struct fences;
struct mover;
struct reader_readers_handlers;

/*
 * Large requests in memory at a time, and large answers: each is there twice, and what is
 * being written some ten times (BATCH_BYTES in engine/group_commit.c). Less than
 * GROUP_QUEUE_BYTES.
 */
#define CELLDB_LARGE_BYTES ((size_t)96 * 1024 * 1024)

/* For upkeep/survey.c. */
struct survey {
	uint64_t next_ms;
	bool was_troubled;
	struct trouble trouble;
};

struct celldb {
	struct table_provider provider; /* first: what macros.c is asked with */
	struct context context;
	struct modes modes;
	struct directory *directory;
	struct fences *fences;
	struct survey survey;
	struct {
		struct trouble trouble;
		bool is_looking;
		bool is_quiet; /* no entry waits, and nothing was committed since that look */
	} outboxes;            /* for upkeep/outboxes.c */
	struct mover *mover;
	ev_timer doubt_timer; /* it rests while there is nothing to do */
	bool is_started;
	uint64_t started_us; /* by the monotonic clock */
};

/*
 * Open what is in DIR, or make it. CALL is the process's own. cell-celldb(8) lists the
 * variables of the environment that it reads. Returns 0, or why
 * it cannot be: the text is in CALL. *ret is set in both cases, for celldb_stop() and
 * celldb_close().
 */
int celldb_open(struct celldb **ret, struct cell_call *call, const char *dir);
/* Begin the work that nobody asks for; before cell_loop_run(). */
void celldb_start(struct celldb *celldb);
/* After the loop has ended, and before the root call is closed. NULL is fine. */
void celldb_stop(struct celldb *celldb);
/* After it is closed. Finishes what is queued. NULL is fine. */
void celldb_close(struct celldb *celldb);

/* Tables and Replicated of table.proto, and cell.celldb.v1.Admin; SELF is a struct celldb. */
extern const struct table_tables_handlers celldb_tables_handlers;
extern const struct table_replicated_handlers celldb_replicated_handlers;
extern const struct celldb_admin_handlers celldb_admin_handlers;
/* Readers of reader.proto. */
extern const struct locator_handlers celldb_locator_handlers;
extern const struct reader_readers_handlers celldb_readers_handlers;

/* For cell_macro_provider: SELF is a struct celldb. */
int celldb_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		     bool only_check);
/* "table STORE/NAME" of each table, with the digest of its declaration. */
int celldb_states(struct cell_call *call, void *self, const struct macro_state **ret_states,
		  size_t *ret_n);
/* For table_provider: the local table as it is now, or NULL. */
int celldb_live(struct cell_call *call, void *self, const char *store, const char *name,
		const struct table_table **ret);
int celldb_past(struct cell_call *call, void *self, const char *store, const char *name,
		struct lineage *ret);
int celldb_past_of(struct cell_call *call, void *self, enum table_mode mode,
		   const char *store, const char *name, struct lineage *ret);
