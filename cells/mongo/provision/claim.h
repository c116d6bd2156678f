/*
 * A collection gets its indexes before the catalog knows its table. Meanwhile a document of
 * cell-claims names it, so that an interrupted adoption is noticed.
 */
#pragma once

#include "../mongo.h"

/* Outside of a transaction. Instances see a claim once the catalog has a new generation. */
int claim_add(struct link *link, const char *collection);
int claim_remove(struct link *link, const char *collection);

/* A text for health, in CALL, if an old claim has left indexes behind; or NULL. */
const char *claim_trouble(struct cell_call *call, struct mongo *mongo);
