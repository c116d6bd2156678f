/* The files by which a restore tells a cell of itself. The cell acts, and removes the file.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stdint.h>

/*
 * In the state folder of a ticket-issuer: when the backup began, in milliseconds since 1970.
 * The tokens that were issued since then must end. 0 if the time is not known.
 */
#define RESTORED_TIME_FILE "restored-time"

/* In that of a cell with `[backup] notice`: its tables may be older than what it has done. */
#define RESTORED_NOTICE_FILE "restored"

/* In that of a cell with `[copy] own = state`: its folder from before the restore. */
#define RESTORED_FORMER "former"

/* In that of the cell `backup`, while a mesh is restored. The restore removes it. */
#define RESTORING_FILE "restoring"

/* In the state directory: a restore's work in progress. */
#define RESTORE_STAGE ".restoring"
/* In that, while the cells' folders move into place. No node may start with only some. */
#define RESTORE_MOVING "moving"

/* Room for the text of such a file: a decimal number and a line end. */
#define RESTORED_TEXT_SIZE 32

/* ---- for the commands; these block ---- */

/* Nothing in a backup says who has added a factor since, so each restore tells the owner. */
#define RESTORED_LOGINS_NOTE                                                                 \
	"passwords, addresses and second factors of users are as in the backup; see cell-factor(7)"

/*
 * Make the node in STATEDIR end the tokens that were issued from SINCE_MS on; with 0, all of
 * them. An issuer that has run there does so at the node's start, any other at its own.
 */
int restored_end_tokens(const char *statedir, int64_t since_ms, struct cell_error *err);

/* Leave RESTORED_NOTICE_FILE for each cell of the node in STATEDIR that wants it. */
int restored_notify(const char *statedir, struct cell_error *err);

/* Whether the folder of an issuer in STATEDIR has the file NAME; "." is the folder itself. */
bool restored_issuer_has(const char *statedir, const char *name);
