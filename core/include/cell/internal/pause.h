/*
 * Keeps a cell from starting while a backup copies its state folder.
 *
 * `cell backup` has an exclusive flock(2) on a file beside that folder, and cell-sandbox
 * waits for a shared one. To cellcore, that is a slow start, so callers wait. The kernel
 * ends the pause if the backup dies.
 */
#pragma once

/* The file's path is that of the state folder, and this. */
#define PAUSE_SUFFIX ".paused"
