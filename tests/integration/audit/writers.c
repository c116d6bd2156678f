/*
 *	writers METHOD TASKS FIRST N [PAUSE-MS]
 *
 * Calls that method of the vault once for each of N ids. Prints how many calls succeeded.
 */
#include <cell/cell.h>
#include <cell/codec.h>
#include <stdio.h>
#include <stdlib.h>

static char method[64];
static long next, end, pause_ms, running, succeeded;
static struct cell_event done;

static void write_task(struct cell_call *call, void *)
{
	static struct cell_ref vault = CELL_REF("vault");
	const struct cell_arena_mark mark = cell_mark(call);

	for (; next < end; cell_rewind(call, mark)) {
		uint8_t order[11] = { 1 << 3 };
		size_t len = (size_t)(cell_encode_varint(order + 1, (uint64_t)next++) - order);
		const uint8_t *reply;

		succeeded += cell_invoke_bytes(call, &vault, 0, method, order, len, &reply, &len) == 0;
		if (pause_ms)
			(void)cell_sleep_ms(call, (uint64_t)pause_ms);
	}
	if (--running == 0)
		cell_event_set(&done);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("writers");
	int err = 0;

	snprintf(method, sizeof method, "cell.vault.v1.Vault/%s", argv[1]);
	next = atol(argv[3]);
	end = next + atol(argv[4]);
	pause_ms = argc > 5 ? atol(argv[5]) : 0;
	for (; !err && running < atol(argv[2]); running++)
		err = cell_spawn_task(call, write_task, NULL);
	err = err ?: cell_event_wait(call, &done);
	printf("%ld\n", succeeded);
	return cell_exit(call, err);
}
