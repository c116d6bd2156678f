/*
 * The replies to commits in another application's file. They are in a file of their own,
 * which cannot commit together with that one. So a reply is stored first, and confirmed
 * afterwards. If the cell dies between the two, a repeated commit learns that its outcome is
 * not known.
 * The rows that it wrote stay as long, for driver_written_translate().
 */
#pragma once

#include "store.h"

/* ---- on a worker, with the store's lock; DB is its writer ---- */

/* Store the reply to COMMIT, and set its version. CELL_ALREADY_EXISTS if its id has one. */
int replies_add(struct store *store, struct db *db, struct driver_commit *commit);
/* Commit DB's transaction, and confirm or remove that reply. */
int replies_commit(struct store *store, struct db *db);

/* ---- on the loop ---- */

/* As session_select(), on the tables `replies` and `written`. */
int replies_select(struct store *store, struct cell_call *call, const char *sql,
		   struct db_args args, struct db_result *ret);
/* As `replied` of struct driver_ops. CELL_UNAVAILABLE if the reply is not confirmed. */
int replies_find(struct store *store, struct cell_call *call, const uint8_t *id,
		 struct cell_bytes *ret_reply, uint64_t *ret_version);
