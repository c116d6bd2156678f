/* The file by which the restore of a node binds its tables together. See restored.c. */
#pragma once

/*
 * In the state folder: a random number, and a line end. The raft and sharded tables of the
 * folder must go into a cluster all together, or not at all.
 */
#define RESTORED_ID_FILE "restored-id"
