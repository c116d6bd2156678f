/*
 * A folder that behaves like a disk of its own, in programs that include "disk.h". Files in
 *it are its switches, so another process can set them:
 *
 *	disk.stalls     writes and syncs wait while this file is there
 *	disk.full       no file can grow while this file is there
 *	disk.volatile   while this file is there, each sector that is overwritten is saved in
 *			FILE.unsynced until FILE is synced
 *
 * Only the contents of files can be lost: not their names or sizes, nor what write() wrote.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>
#include <sys/uio.h>

/* DIR is the volume of this process from now on. */
void volume_mount(const char *dir);
/* Create or remove the switch NAME. */
void volume_set(const char *name, bool on);
/*
 * The writer has died: make that a power loss. Each sector that was not synced goes back to
 * an earlier content or not, as SEED has it. Returns how many went back.
 */
unsigned volume_lose_power(unsigned seed);

/* For disk.c. Files outside the volume are left alone. */
void volume_wait(int fd);
bool volume_is_full(int fd);
/* Before a write. Returns a mark for volume_synced(), or -1 with ENOSPC. */
off_t volume_write(int fd, const struct iovec *parts, int n, off_t at);
/* The writes since MARK are durable; 0 = all. */
void volume_synced(int fd, off_t mark);
