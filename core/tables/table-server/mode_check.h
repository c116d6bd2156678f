/* What a mode of replication cannot do. The compiler and the database ask the same rules. */
#pragma once

#include <cell/internal/table/schema.h>

/* The compiler finds these two before it has a schema. */
#define MODE_MERGE_TEXT   "only a gossip table merges writes, and this one is %s"
#define MODE_MERGE_NOTE   "leave db::merge out, or write replicate = \"gossip\" at the table"
#define MODE_ONE_ROW_TEXT "a persistent state is one row: it cannot be sharded"
#define MODE_ONE_ROW_NOTE "write replicate = \"raft\" or \"gossip\""

struct mode_fault {
	const char *member; /* the column that is at fault; "" = the table */
	const char *macro;  /* its attribute, such as "ref" or "unique"; "home"; or "" */
	size_t index;  /* of "unique": in schema->keys; of "check": in schema->checks */
	char text[256];
	char note[256]; /* the way out */
};

typedef void mode_fault_fn(void *userdata, const struct mode_fault *fault);

/* Call FOUND for each fault of SCHEMA. Returns how many there are. */
size_t mode_check(const struct schema *schema, mode_fault_fn *found, void *userdata);

/* Whether NAME may be a region: the value of a node's label. */
bool mode_region_is_valid(const char *name);

/* Why column I cannot be incremented, such as "is computed"; or NULL. */
const char *mode_counter_obstacle(const struct schema *schema, size_t i);

/* Whether errors must not show the values of column I. A caller in any region may log them.
 */
bool mode_hides_column(const struct schema *schema, size_t i);
