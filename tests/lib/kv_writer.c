/*
 * kv_writer PREFIX: puts the keys PREFIX0, PREFIX1 and so on until it is killed, and prints
 * each key whose put was acknowledged. Each put also overwrites the key "padding", so that
 * its entry spans several sectors.
 */
#include <stdio.h>
#include <string.h>

#include <cell/cell.h>

#include "kv.cell.h"

#define TASKS 4

static int put(struct cell_call *call, const char *key, unsigned n)
{
	uint8_t padding[8000];
	struct kv_operation puts[] = {
		{ .action = KV_ACTION_PUT,
		  .n_key = strlen(key),
		  .key = (const uint8_t *)key },
		{ .action = KV_ACTION_PUT,
		  .n_key = 7,
		  .key = (const uint8_t *)"padding",
		  .n_value = n * 997 % sizeof padding,
		  .value = padding },
	};
	struct kv_outcome outcome;

	memset(padding, (int)n, sizeof padding);
	return kv_key_value_commit(call,
				   &(struct kv_transaction){ .n_then = 2, .then = puts },
				   &outcome);
}

static void write_keys(struct cell_call *call, void *prefix)
{
	static unsigned next;
	struct cell_arena_mark mark = cell_mark(call);

	while (!cell_call_is_cancelled(call)) {
		unsigned n = next++;
		char key[64];

		(void)snprintf(key, sizeof key, "%s%u", (const char *)prefix, n);
		if (put(call, key, n) == 0)
			(void)dprintf(1, "%s\n", key);
		else
			(void)cell_sleep_ms(call, 20);
		cell_rewind(call, mark);
	}
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("kv_writer");
	int err = argc == 2 ? 0
			    : cell_refuse(call, CELL_INVALID_ARGUMENT,
					  "usage: kv_writer PREFIX");

	for (int i = 0; !err && i < TASKS; i++)
		err = cell_spawn_task(call, write_keys, argv[1]);
	while (!err)
		err = cell_sleep_ms(call, 1000);
	return cell_exit(call, err);
}
