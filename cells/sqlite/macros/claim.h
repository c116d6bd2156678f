/*
 * A file has either external tables or those of Cell. Its first declaration decides that. The
 * file LAYOUT_EXTERNAL then keeps Cell's tables out.
 */
#pragma once

#include "../file/store.h"

#include <cell/internal/driver/provision.h>

/* Refuse the declaration P, one of the N in ALL, if the file of its store is not for it. */
int claim_check(struct driver_provision *p, struct driver_provision *all, size_t n);
/* With the store's lock: keep its file for external tables. */
int claim_store(struct store *store, struct cell_call *call, bool is_shared);
