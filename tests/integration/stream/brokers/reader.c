/* It logs each order of a topic that others own, and refuses those with a negative id. */
#include <cell/cell.h>
#include <stdio.h>

struct [[cell::message]] order {
	int64_t id;
	bool is_deleted;
};

[[cell::service("reader")]];

[[stream::subscribe("TOPIC", group = "billing", retries = 0)]] static int bill(
	struct cell_call *call, const struct order *in)
{
	if (in->is_deleted)
		fprintf(stderr, "got:deleted\n");
	else
		fprintf(stderr, "got:%lld\n", (long long)in->id);
	return in->id < 0 ? cell_refuse(call, CELL_OUT_OF_RANGE, "no such order") : 0;
}
