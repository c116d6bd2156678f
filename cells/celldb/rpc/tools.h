/* What people and tools ask of one whole database: admin.c hands it on. */
#pragma once

#include "../database.h"

struct celldb_compacted;

struct celldb_stats {
	struct cell_store_stat store;
	uint64_t tables, versions, rows;
	uint64_t version;          /* of the last commit */
	uint64_t log_entries;      /* changes that are kept */
	uint64_t log_from;         /* changes behind this commit are kept */
	uint64_t commits, refused; /* since the start */
	uint64_t batches;          /* transactions of the store that commits shared */
	uint64_t sync_ns;          /* that these took, all together */
	uint64_t gets, scans;
	uint32_t queued;   /* jobs that wait for the writing thread */
	uint32_t prepared; /* transactions over several cells that are not decided */
	uint32_t watches;
	uint32_t encrypted;  /* columns, of all tables */
	uint32_t seal_key;   /* number of the newest key for encrypted columns; 0 = none */
	const char *trouble; /* why it is unhealthy, "" = it is not; in CALL */
};

int celldb_stats(struct database *db, struct cell_call *call, struct celldb_stats *ret);

/*
 * Write a compacted copy of the store as it is now to FD (which stays the caller's), on a
 * thread of its own; waits, and others go on. One backup or verification runs at a time:
 * CELL_RESOURCE_EXHAUSTED. -errno if FD cannot be written.
 */
int celldb_backup(struct database *db, struct cell_call *call, int fd);

/* backup.c: the same to OUT, whose items are struct cell_bytes. */
int backup_stream(struct database *db, struct cell_call *call, struct sink *out);

/* Check every entry, in a process of its own; waits. CELL_DATA_LOSS names what is damaged. */
int celldb_verify(struct database *db, struct cell_call *call, uint64_t *ret_entries);

/* Give free pages back to the disk, and add the figures to SUM; waits. */
int celldb_compact(struct database *db, struct cell_call *call, struct celldb_compacted *sum);

/*
 * A new key for encrypted columns: all rows are sealed anew, then the older keys are
 * forgotten. Waits; writers wait with it. What was to be watched of such tables before is no
 * longer kept. *ret_rows were sealed anew.
 */
int celldb_rotate(struct database *db, struct cell_call *call, uint64_t *ret_rows);
