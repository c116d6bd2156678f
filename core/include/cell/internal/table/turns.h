/*
 * Who may change a row that several race for: see Replicated.TakeTurn in table.proto. The
 * turns are in the memory of the cell that commits, and end with it. A zeroed struct is ready
 * for use.
 */
#pragma once

#include <cell/internal/condition.h>
#include <table.cell.h>

/* The longest turn. Its holder may have died. */
#define TURN_MS 1000
/* The same for a turn at a whole table. */
#define TURN_TABLE_MS 10000
/* Turns that are held or waited for. A process usually has one for a row. */
#define TURNS_MAX 1024

struct turns {
	struct list queue; /* of all rows, the oldest first */
	size_t n;
	struct condition changed;
};

void turns_deinit(struct turns *turns);

/* Returns 0 when the turn has come, CELL_RESOURCE_EXHAUSTED, or why CALL cannot wait. */
int turns_take(struct turns *turns, struct cell_call *call, const struct table_turn *turn);
/* End all turns of TICKET. */
void turns_leave(struct turns *turns, uint64_t ticket);

/*
 * Wait while another has the turn at a row that COMMIT has read, or at a table that it
 * writes. As turns_take().
 */
int turns_before_commit(struct turns *turns, struct cell_call *call,
			const struct table_commit_request *commit);
/* COMMIT has ended with STATUS, and readers see that. */
void turns_after_commit(struct turns *turns, const struct table_commit_request *commit,
			int status);
