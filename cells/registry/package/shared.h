/* Indexes and sources as messages, for nodes that share them. Pure. */
#pragma once

#include "../git/tree.h"
#include "../index/index.h"

#include "registry.cell.h"

/* Each travels in one message. */
#define SHARED_MAX_BYTES ((size_t)15 << 20)

struct registry_indexes shared_of_indexes(const struct indexes *indexes);
struct registry_source shared_of_source(const char *tag, const struct tree *tree);

/* The results point into MESSAGE. Returns 0 or CELL_DATA_LOSS. */
int shared_to_indexes(const struct registry_indexes *message, struct indexes *ret_indexes,
		      struct cell_error *err);

/* Check that MESSAGE is RELEASE. Returns as release_verify(), or CELL_DATA_LOSS. */
int shared_to_source(const struct registry_source *message, const struct release *release,
		     struct tag *ret_tag, struct tree *ret_tree, struct cell_error *err);
