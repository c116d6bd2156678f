/* Deletes the topics and groups of removed programs: proto/ops_erase.proto. */
#pragma once

#include <stdbool.h>

struct cell_call;
struct stream;

int erase_serve(struct stream *self, struct cell_call *call);

/*
 * Whether the topic NAME has just been erased here. Other nodes announce it until their own
 * turn comes, so this one must not learn it again.
 */
bool erase_is_recent(const struct stream *self, const char *name);

/* At the end: hand what was erased back to the catalog, which frees it. */
void erase_deinit(struct stream *self);
