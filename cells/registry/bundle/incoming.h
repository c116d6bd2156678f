/*
 * A bundle on its way to the shelf. Its files are the only record of how far it has come, so
 * it goes on after any crash. A whole bundle is checked and repaired in the same way. Each
 * function blocks, and returns 0 or an error; a full disk is CELL_RESOURCE_EXHAUSTED.
 */
#pragma once

#include "inventory.h"

struct incoming {
	const char *state;
	struct inventory inventory;
	const char *folder;
	bool *has;       /* for each piece */
	bool is_durable; /* it was whole, and nothing had to be repaired */
};

/* Make its folders, links and files, and find the pieces that are there. */
int incoming_open(struct incoming *incoming, struct cell_error *err);

/* Write a piece that the caller has checked. Threads may do this at the same time. */
int incoming_write(const struct incoming *incoming, const struct registry_piece *piece,
		   const void *bytes, struct cell_error *err);

/* All pieces are written: make it a whole bundle, durably. */
int incoming_finish(const struct incoming *incoming, struct cell_error *err);
