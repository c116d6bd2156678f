/* What a transaction and a db::query tell each other. */
#pragma once

#include "tables.h"

#include <query.cell.h>

/* The last write of each row in the tables of STATEMENT, for Request.joined. In ARENA. */
int txn_query_writes(struct cell_call *call, const struct cell_statement *statement,
		     struct cell_arena *arena, const struct table_commit_request **ret);

/* The commit will check the reads that ITEM has. CELL_ABORTED if it cannot succeed. */
int txn_query_reads(struct cell_call *call, const struct cell_statement *statement,
		    const struct query_item *item);
