/*
 * The subscriber of the stories. It has a struct of its own, with other field numbers. It
 * notes each attempt in the file `seen`. A message obeys its mood until the file `mended` exists.
 * One that hangs waits for the file `released`.
 */
#include <cell/cell.h>
#include <cell/context.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum mood { CALM, FAILS, CRASHES, HANGS, SLOW };

struct [[cell::message]] line {
	uint32_t count;
};

struct [[cell::message]] order {
	size_t n_items;
	const struct line *items;
	enum mood mood;
	uint64_t customer, id;
};

[[cell::service("billing")]];

static void note(struct cell_call *call, const char *what, const struct order *in)
{
	const uint8_t *trace = cell_call_trace(call);
	int fd = open("seen", O_WRONLY | O_CREAT | O_APPEND, 0644);
	static unsigned long long self;

	self = self ? self : (unsigned long long)cell_time_now();
	dprintf(fd, "%s %" PRIu64 " %" PRIu64 " %u %s %s %s %02x %llu\n", what, in->customer,
		in->id, in->n_items ? in->items[0].count : 0, cell_call_value(call, "cell-attempt"),
		cell_call_value(call, "cell-from") ?: "-", cell_call_value(call, "cell-user") ?: "-",
		trace ? trace[0] : 0, self);
	close(fd);
}

[[stream::subscribe("orders", group = "billing", parallel = 8, backoff = "10ms" BILLING)]]
static int bill(struct cell_call *call, const struct order *in)
{
	const enum mood mood = access("mended", F_OK) == 0 ? CALM : in->mood;

	note(call, "begin", in);
	if (mood == FAILS)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "no card for %" PRIu64, in->id);
	if (mood == CRASHES)
		abort();
	while (mood == HANGS && access("released", F_OK) != 0 && cell_sleep_ms(call, 20) == 0)
		continue;
	if (mood == SLOW)
		(void)cell_sleep_ms(call, 2);
	note(call, "end", in);
	return 0;
}
