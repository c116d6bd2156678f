/*
 * The engine's rider in the gossip database: it stamps each commit, and keeps rows and states
 * in step. It belongs to the writing thread. Pure.
 */
#pragma once

#include "../engine/engine.h"
#include "ledger.h"

/* A call may have read a row about so many merged changes ago. */
#define STAMPER_REPLACED 16384

struct stamper {
	struct rider rider; /* first */
	/*
	 * Random, and new at each start. Nothing on a disk can prove that it is no copy, and
	 * was not set back. So no run writes as an earlier one.
	 */
	uint64_t identity;
	struct hybrid clock;
	/* Which change of the log replaced a version of a row by a merge. */
	struct replaced {
		uint64_t hash, version;
		uint32_t n;
	} replaced[STAMPER_REPLACED];
};

/* STAMPER is zeroed, and rides on ENGINE from now on. */
void stamper_init(struct stamper *stamper, struct engine *engine, uint64_t identity);

/* The ledger of TABLE in VIEW. Any thread may ask. */
struct ledger stamper_ledger(const struct stamper *stamper, const struct view *view,
			     const struct catalog_table *table, uint64_t now_us,
			     struct cell_arena *arena, struct cell_error *err);

/* How far stamper_restore() has come. A zeroed one is at the start. */
struct restore_cursor {
	uint32_t table;
	struct layout_key from;
	bool is_done;
};

/*
 * Stamp the next rows as restored now, within a transaction of ENGINE. No earlier delete
 * beats such a row, and it is news to all other nodes.
 */
int stamper_restore(struct stamper *stamper, struct engine *engine,
		    struct restore_cursor *cursor, struct cell_arena *arena,
		    struct cell_error *err);

/* Changes that no program here has made, within a transaction of the engine. */
struct intake {
	struct stamper *stamper;
	struct engine *engine;
	struct ledger ledger;
	struct draft draft;
	uint64_t n_unfit; /* see COLUMNS_UNFIT */
};

int intake_begin(struct intake *intake, struct stamper *stamper, struct engine *engine,
		 const struct catalog_table *table, struct cell_arena *arena,
		 struct cell_error *err);
/* ROW becomes the state in place of WAS. Without a tag it gets one. NULL: forget the row. */
int intake_put(struct intake *intake, const struct spread_record *was,
	       const struct spread_row *row);
/* Write the rows as one commit, if R is no error. Else the whole transaction is lost. */
int intake_end(struct intake *intake, int r);
