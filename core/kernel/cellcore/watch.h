/*
 * Watches: events about instances. When a watcher reads, it gets the latest state of each
 * instance that changed. So a slow watcher costs no memory, and a quick one misses nothing.
 */
#pragma once

#include "process.h"

struct watch {
	struct list in_process;
	char cell[CELL_NAME_MAX + 1]; /* "": all */
	uint64_t seen;    /* the change it was last told of */
	uint64_t since;   /* the node's last change when the watch began */
	bool is_stale;    /* it must start over */
	uint64_t call_id; /* answered once it has the full state; 0: done */
};

/* CALL_ID is answered later. CELL_ALREADY_EXISTS, CELL_RESOURCE_EXHAUSTED or -ENOMEM. */
int watch_add(struct process *process, const char *cell, uint64_t call_id, struct cell_error *err);
/* CELL_NOT_FOUND if there is none. */
int watch_remove(struct process *process, const char *cell, struct cell_error *err);
void watch_free_all(struct process *process);

/* The configuration or the cells have changed: watches of all cells start over. */
void watch_reloaded(struct daemon *daemon);
/* PROCESS can be sent to again. */
void watch_process_reads(struct process *process);
/* Tell all watchers what changed. The kernel then frees the ends that all have seen. */
void watch_pump(struct daemon *daemon);
