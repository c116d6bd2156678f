/* What a database keeps beside its rows, and in step with them: the stamps of gossip tables.
 */
#pragma once

#include "../storage/catalog.h"

struct draft;
struct engine;

/* Each returns 0 or an error, unless it says more. */
struct rider {
	/*
	 * A commit has read the row KEY at VERSION, and it has changed since. 1: the commit
	 * may go on, and the draft's row has `read`.
	 */
	int (*forgives)(struct rider *rider, struct draft *draft,
			const struct catalog_version *declared, struct cell_store_bytes key,
			uint64_t version, struct cell_error *err);
	/* It may refuse DRAFT, and writes nothing. A failed `stamp` costs the whole batch. */
	int (*check)(struct rider *rider, struct engine *engine, struct draft *draft,
		     struct cell_error *err);
	/* DRAFT has passed all checks, and will be the next version. It may change `after`.
	 */
	int (*stamp)(struct rider *rider, struct engine *engine, struct draft *draft,
		     struct cell_error *err);
	/* The transaction is about to end. It has made, changed, resealed or dropped TABLE.
	 */
	int (*altered)(struct rider *rider, struct engine *engine, uint32_t table,
		       struct cell_error *err);
};
