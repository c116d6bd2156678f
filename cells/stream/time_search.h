/* The first record of a time. Moved records keep their times, so those may not rise. */
#pragma once

#include "log.h"

struct stream;

/* As `find` of LOG, but also exact among moved records. It may read all of those. */
int time_search(struct stream *self, struct cell_call *call, struct log *log,
		const char *topic, uint32_t partition, int64_t time_ms, uint64_t *ret_offset);
