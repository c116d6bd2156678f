/* Counts the messages and bytes that are not acknowledged yet, in constant memory. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* With more messages than slots, the newest share a slot and are released together. */
#define RAFT_WINDOW_SLOTS 16

struct raft_window {
	size_t bytes;
	size_t messages;
	unsigned oldest;
	unsigned n_slots;
	struct raft_window_slot {
		uint64_t index;
		size_t bytes;
		size_t messages;
	} slots[RAFT_WINDOW_SLOTS];
};

/* Count a message of BYTES whose last entry is INDEX. Indices must rise. */
void raft_window_add(struct raft_window *window, uint64_t index, size_t bytes);
/* All entries up to INDEX are acknowledged. */
void raft_window_release(struct raft_window *window, uint64_t index);
