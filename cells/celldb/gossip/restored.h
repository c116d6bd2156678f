/* The rows of a database that `cell db restore --only gossip` has installed. */
#pragma once

/* The command leaves this empty file in the database's folder. */
#define RESTORED_FILE "restored"

struct cell_call;
struct database;

/*
 * If DB has that file, make its rows outlive all deletes so far, and remove the file. Call it
 * before the first pull. It waits for the writing thread, and may be repeated after an error.
 */
int restored_stamp(struct database *db, struct cell_call *call);
