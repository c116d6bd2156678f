/* The clock and the tasks of a cell that does due work. due.h has the decisions. */
#pragma once

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/table.h>
#include <cell/time.h>

/* ---- the clock of this process ---- */

/*
 * Follow the mesh's time in a task of ROOT. The manifest needs `gateway = app`. The first
 * use waits a few seconds at most for that time. Fails if CALL ends.
 */
int due_clock_open(struct cell_call *root, struct cell_call *call);

/*
 * The mesh's time, so that a node with a wrong clock neither puts work off nor takes another
 * node's claim. It is cell_time_now() if the two agree, or if the mesh's time is not known.
 */
cell_time due_clock_now(void);

/* As mesh_clock_earliest(). Judge the age of data by it before you delete that data. */
cell_time due_clock_earliest(void);
/* Delete nothing by its age while this is false. */
bool due_clock_is_known(void);

/* ---- the tasks ---- */

struct due_worker {
	/* Do what is due. Lower *NEXT, which is CELL_TIME_MAX, to the time of the next look.
	 */
	int (*look)(struct cell_call *call, void *userdata, cell_time *next);
	void *userdata;
	struct cell_event *wake; /* it asks for a look */
	uint64_t gather_ms;      /* changes within this time share one look */
	uint64_t rest_ms;        /* WAKE starts no look so soon after the last */
	const char *failure;     /* health puts this before the error of a look */
};

/* Look, and repeat a look that fails, until the task CALL ends. An empty queue never wakes.
 */
void due_work(struct cell_call *call, struct due_worker worker);

/*
 * Wait for WAKE, but only UNTIL that time of due_clock_now(). CELL_TIME_MAX is no limit. It
 * returns at once if the clock was set back since the look that BEGAN then and chose UNTIL.
 */
void due_wait(struct cell_call *call, struct cell_event *wake, cell_time began,
	      cell_time until);

/* Returns the table, or NULL if it cannot be opened now. */
typedef const struct cell_table *due_table_fn(struct cell_call *call, void *userdata);

/*
 * Set WAKE at each change of a table, until the task CALL ends. It is also set at the start
 * of each watch, so no change is missed.
 */
void due_watch(struct cell_call *call, due_table_fn *table_open, void *userdata,
	       struct cell_event *wake);
