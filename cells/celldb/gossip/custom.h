/*
 * Between the versions of a row and its values: what columns.h is to a plain gossip table.
 * Pure. cell/internal/table/versions.h describes the hidden column.
 */
#pragma once

#include "../engine/draft.h"
#include "ledger.h"

#include <cell/internal/table/mode.h>

/*
 * A put may leave so many versions of a row, and so many bytes. A merge is never refused. So
 * a row has at most that much from each node, and must still fit into a message.
 */
#define CUSTOM_VERSIONS_MAX 16
#define CUSTOM_BYTES_MAX    (1u << 20)

static inline bool ledger_is_custom(const struct ledger *ledger)
{
	return table_is_custom(ledger->table->schema->told);
}

/* Whether a commit may put ROW. CELL_RESOURCE_EXHAUSTED: STATE would pass a limit. */
int custom_check(const struct ledger *ledger, const struct spread_row *state,
		 const struct draft_row *row, struct hybrid clock);
/* Apply a commit's change of ROW to its STATE, which will have PLACE in the ledger. */
int custom_stamp(const struct ledger *ledger, struct spread_row *state,
		 const struct draft_row *row, struct hybrid *clock, uint64_t place);

/* Write each version of STATE anew, so that no earlier put or delete has seen it. */
int custom_restore(const struct ledger *ledger, struct spread_row *state,
		   struct hybrid *clock, uint64_t place);

/* As columns_show(). */
int custom_show(const struct ledger *ledger, const struct spread_row *state,
		struct value *values);
