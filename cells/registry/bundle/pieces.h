/* Reads the pieces that another program asks for. Blocks. */
#pragma once

#include "inventory.h"

/* In one request. Together they have at most PIECE_BYTES. */
#define PIECES_MAX 256

/*
 * Read the WANTED pieces of the files below FOLDER, following no link there. What cannot be
 * read becomes zeros. Returns 0, CELL_NOT_FOUND without FOLDER, or CELL_INVALID_ARGUMENT.
 */
int pieces_read(const char *folder, const struct registry_wanted *wanted,
		struct registry_data *ret_data, struct cell_error *err);

/* Whether the file PATH had all of PIECE. It goes to BYTES. */
bool piece_read(const char *path, const struct registry_piece *piece, void *bytes);
