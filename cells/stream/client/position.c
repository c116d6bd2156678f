#include "position.h"

#include <cell/arena.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PARTITIONS_MAX 1024 /* as the cell has it */

char *cell_position_write(const struct stream_position *position, char *out)
{
	char *at = out;

	at += sprintf(at, "%" PRIx32 "-%" PRIx64, position->log, (uint64_t)position->time_ms);
	for (size_t i = 0; i < position->n_offsets; i++)
		at += sprintf(at, "-%" PRIx64, position->offsets[i]);
	return out;
}

int cell_position_read(const char *id, struct cell_arena *arena,
		       struct stream_position *ret_position)
{
	uint64_t *numbers;
	size_t n = 1;

	for (const char *at = id; *at; at++)
		n += *at == '-';
	if (n < 3 || n - 2 > PARTITIONS_MAX)
		return -EINVAL;
	numbers = cell_arena_calloc(arena, n, sizeof *numbers);
	if (!numbers)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const size_t len = strcspn(id, "-");

		if (len == 0 || len > 16 || strspn(id, "0123456789abcdef") != len)
			return -EINVAL;
		numbers[i] = strtoull(id, NULL, 16);
		id += len + 1;
	}
	if (numbers[0] > UINT32_MAX)
		return -EINVAL;
	*ret_position = (struct stream_position){ .log = (uint32_t)numbers[0],
						  .time_ms = (int64_t)numbers[1],
						  .n_offsets = n - 2,
						  .offsets = numbers + 2 };
	return 0;
}
