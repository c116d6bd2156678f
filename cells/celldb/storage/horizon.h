/*
 * How far back in time the log of changes is complete.
 *
 * Its first change tells that, unless a long pause came before it. Only then does the engine
 * note the last change that it has deleted: that commit's version and time, each in 8 bytes,
 * little-endian. The note counts while that version is the store's `log_from`.
 */
#pragma once

#include "record.h"

/* A shorter pause gets no note, so a busy database writes none. */
#define HORIZON_GAP_US 1000000

int horizon_write(struct cell_store_txn *txn, uint64_t version, uint64_t at_us,
		  struct cell_error *err);

/* The log has all changes after *RET_US. That is NOW_US if nothing tells more. */
int horizon_read(struct cell_store_txn *txn, const struct record_meta *meta, uint64_t now_us,
		 uint64_t *ret_us, struct cell_error *err);
