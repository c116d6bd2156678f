/* It publishes orders, and logs each one that the topic has. */
#include <cell/cell.h>
#include <stdio.h>

enum state { STATE_NEW, STATE_PAID };

struct [[cell::message]] item {
	const char *name;
	double price;
};

struct [[cell::message, stream::topic("TOPIC", key = id)]] order {
	uint64_t id;
	int64_t cents;
	enum state state;
	cell_time placed;
	const char *note;
	size_t n_items;
	const struct item *items;
	const struct item *gift;
};

[[cell::service("shop")]];

[[cell::handler]] static int place(struct cell_call *call, const struct order *in)
{
	return order_publish(call, in);
}

[[stream::subscribe("TOPIC", group = "billing", retries = 0)]] static int bill(
	struct cell_call *, const struct order *in)
{
	fprintf(stderr, "got:%" PRIu64 "/%" PRId64 "/%d/%" PRId64 "/%s/%zu;\n", in->id,
		in->cents, in->state, in->placed, in->note, in->n_items);
	return 0;
}
