/* The publisher of the stories. */
#include "orders.h"

#include <cell/time.h>

struct [[cell::message]] many {
	uint64_t first, count, customers;
	enum mood mood;
};

struct [[cell::message]] note {
	const char *text;
};

[[cell::service("shop")]];

[[cell::handler]]
static int place(struct cell_call *call, const struct many *in)
{
	const struct item item = { "tea", 2 };
	int err = 0;

	for (uint64_t id = in->first; !err && id < in->first + in->count; id++)
		err = placed_publish(call, &(struct placed){ id, id % in->customers, in->mood, 1,
							     &item, cell_time_now() });
	return err;
}

[[cell::handler, stream::publish("notes", key = text)]]
static int echo(struct cell_call *call, const struct note *in, struct note *out)
{
	*out = *in;
	return *in->text ? 0 : cell_refuse(call, CELL_INVALID_ARGUMENT, "no text");
}
