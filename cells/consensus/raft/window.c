#include "window.h"

static struct raft_window_slot *slot_at(struct raft_window *window, unsigned i)
{
	return &window->slots[(window->oldest + i) % RAFT_WINDOW_SLOTS];
}

void raft_window_add(struct raft_window *window, uint64_t index, size_t bytes)
{
	struct raft_window_slot *slot;

	if (window->n_slots < RAFT_WINDOW_SLOTS)
		*slot_at(window, window->n_slots++) = (struct raft_window_slot){ 0 };
	slot = slot_at(window, window->n_slots - 1);
	slot->index = index;
	slot->bytes += bytes;
	slot->messages++;
	window->bytes += bytes;
	window->messages++;
}

void raft_window_release(struct raft_window *window, uint64_t index)
{
	while (window->n_slots && slot_at(window, 0)->index <= index) {
		window->bytes -= slot_at(window, 0)->bytes;
		window->messages -= slot_at(window, 0)->messages;
		window->oldest = (window->oldest + 1) % RAFT_WINDOW_SLOTS;
		window->n_slots--;
	}
}
