/* The id of a position in a topic: "LOG-TIME-OFFSET", in hex, with an offset a partition.
 * Pure. */
#pragma once

#include "stream.cell.h"

#define POSITION_ID_SIZE(n_offsets) (((n_offsets) + 2) * sizeof "0123456789abcdef")

/* OUT has POSITION_ID_SIZE() bytes. Returns OUT. */
char *cell_position_write(const struct stream_position *position, char *out);

/* The offsets live in ARENA. Returns 0, -ENOMEM, or -EINVAL if ID is no such id. */
int cell_position_read(const char *id, struct cell_arena *arena,
		       struct stream_position *ret_position);
