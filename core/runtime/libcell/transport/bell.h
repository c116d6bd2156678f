/*
 * A ring's doorbell: an eventfd that both sides share, with its counter and its flags. The
 * peer can fill it and clear O_NONBLOCK, and then a write blocks. A read with RWF_NOWAIT
 * never does. So we ring by a read where the peer allows that, and else by a write with a
 * time limit.
 */
#pragma once

#include <stdbool.h>

/* Returns a new bell, or -1 with errno. */
int bell_create(void);

/*
 * Give our own BELL a count that reads never use up. It is then always ready, so wait for
 * EPOLLIN | EPOLLOUT | EPOLLET. Returns false if the bell or the kernel is too old for that.
 */
bool bell_prepare_for_reads(int bell);

/* Wake a peer that has prepared BELL for reads. Returns false if we lack preadv2(). */
bool bell_ring_by_read(int bell);

/* Wake any peer. Returns false, after 10 ms, if the peer made the write block. */
bool bell_ring_by_write(int bell);

/* Let another process finish a blocked write to BELL. Returns whether the bell was full. */
bool bell_unblock(int bell);
