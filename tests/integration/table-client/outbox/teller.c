/*
 *	teller transfers NAME N [joined]   N transfers of a cent, each until it is confirmed;
 *	                                   every tenth is followed by one that rolls back
 *	teller same INSTANCE...            100 credits with one key; prints each balance
 *	teller post                        a credit through this program's own outbox
 */
#include <cell/cell.h>
#include <cell/outbox.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

[[cell::remote(bank = "bank", ledger = "ledger")]];

#define TASKS     32
#define TRIES_MAX 2000

static char **args;
static long next, running;
static struct cell_event done;

static void transfers_task(struct cell_call *call, void *)
{
	const struct cell_arena_mark mark = cell_mark(call);

	for (long i; (i = next++) < atol(args[3]); cell_rewind(call, mark)) {
		struct bank_order order = { .account = (uint64_t)i % 50,
					    .cents = atol(getenv("CENTS") ?: "1"),
					    .joins = args[4] != NULL };
		const char *key = cell_arena_printf(cell_arena(call), "%s-%ld", args[2], i);

		for (int tries = 0; bank_transfer(cell_with_key(call, key, strlen(key)), &order);)
			if (++tries == TRIES_MAX || cell_sleep_ms(call, 20))
				errx(1, "%s", cell_error(call)->text);
		order.fails = true;
		order.cents = 1000000;
		if (i % 10 == 0)
			(void)bank_transfer(call, &order);
	}
	if (--running == 0)
		cell_event_set(&done);
}

static void same_task(struct cell_call *call, void *instance)
{
	struct cell_call *to = cell_to(call, "ledger", strtoull(instance, NULL, 10));
	struct ledger_total total;

	if (ledger_credit(cell_with_key(to, "one", 3), &(struct ledger_entry){ 1, 1, 7 }, &total))
		puts(cell_error(call)->text);
	else
		printf("%" PRId64 "\n", total.cents);
	if (--running == 0)
		cell_event_set(&done);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("teller");
	bool is_same = strcmp(argv[1], "same") == 0;
	int err = 0;

	args = argv;
	if (strcmp(argv[1], "post") == 0)
		return cell_exit(call, ledger_credit(cell_after_commit(call),
						     &(struct ledger_entry){ 9, 1, 5 },
						     &(struct ledger_total){ 0 }));
	for (; !err && running < (is_same ? 100 : TASKS); running++)
		err = is_same ? cell_spawn_task(call, same_task, argv[2 + running % (argc - 2)])
			      : cell_spawn_task(call, transfers_task, NULL);
	return cell_exit(call, err ?: cell_event_wait(call, &done));
}
