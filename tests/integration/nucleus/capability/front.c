/* Calls shop_cell.c by whichever name it is given. */
#include <cell/cell.h>

struct [[cell::service("front")]] front {
	int unused;
};

struct [[cell::message]] target {
	const char *name;
};

[[cell::handler]] static int pass(struct cell_call *call, const struct target *in)
{
	static struct cell_ref shop = CELL_REF("shop");
	const uint8_t *reply;
	size_t len;

	return cell_invoke_bytes(cell_to(call, in->name, 0), &shop, CELL_CHANNEL_APP,
				 "cell.tally.v1.Tally/Add", (const uint8_t *)"", 0, &reply,
				 &len);
}
