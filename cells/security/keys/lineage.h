/*
 * A lineage is the keys of one node or mesh over time. A restored copy has the original's
 * keys, but begins a new lineage. So it saves them in another file.
 *
 * The lineage is a record, so that all servers share it. Its kind is RECORD_WAIVED, which
 * older releases copy and ignore. Nodes without such a record are of the first lineage.
 */
#pragma once

#include "history.h"

/* Of those records. It names no subject and no store. */
#define LINEAGE_NAME ":lineage"
/* Records of the same kind. Each has the id of a lineage whose original is gone. */
#define TAKEOVER_NAME ":takeover"

struct lineage {
	uint64_t origin_ms; /* of the oldest key, so copies share it; 0: there is none */
	uint64_t id;        /* 0 for the first; else when it began, in milliseconds */
};

/* All functions are pure. HISTORY is that of LINEAGE_NAME. */

/* The highest generation counts. Within it, the oldest lineage does. NULL: there is none. */
const struct record *lineage_current(const struct history *history);
uint64_t lineage_id(const struct history *history);

/* The record that makes ID the lineage. */
struct record lineage_record(const struct history *history, uint64_t id);
