/*
 * kv_watcher COUNT: opens so many watches of the key "quiet". When each has begun or was
 * refused, it prints how many have begun. It keeps them until it is killed.
 */
#include <stdio.h>
#include <stdlib.h>

#include <cell/cell.h>

#include "kv.cell.h"

/* Opened at a time. */
#define BATCH 100

int main(int argc, char **argv)
{
	static const struct kv_watch_request request = { .n_key = 5,
							 .key = (const uint8_t *)"quiet" };
	struct cell_call *call = cell_open("kv_watcher");
	unsigned long n = 0, count = argc == 2 ? strtoul(argv[1], NULL, 10) : 0;

	while (count) {
		struct kv_key_value_watch_cursor cursors[BATCH];
		size_t batch = count < BATCH ? count : BATCH;

		for (size_t i = 0; i < batch; i++)
			cursors[i] = kv_key_value_watch(call, &request);
		for (size_t i = 0; i < batch; i++)
			if (kv_key_value_watch_next(&cursors[i]))
				n++;
			else if (kv_key_value_watch_end(&cursors[i]) !=
				 CELL_RESOURCE_EXHAUSTED)
				return cell_exit(call, cell_error(call)->code);
		count -= batch;
	}
	printf("%lu\n", n);
	(void)fflush(stdout);
	while (cell_sleep_ms(call, 1000) == 0)
		;
	return cell_exit(call, 0);
}
