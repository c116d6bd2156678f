/* continuous.bats adds this to shop.c: an order with a file and personal data. */
#include <cell/blob.h>
#include <cell/security.h>
#include <string.h>

[[blob::bucket("invoices", database = "raft")]];

struct [[db::table(replicate = "raft"), security::subject(id)]] customer {
	[[db::key]] uint64_t id;
	[[security::pii]] const char *email;
};

[[cell::handler, db::atomic, http::post("/sales", public = true)]]
static int sell(struct cell_call *call, const struct ordered *in)
{
	const char *name = cell_arena_printf(cell_arena(call), "%" PRId64, in->id);
	const char *email = cell_arena_printf(cell_arena(call), "%s@example.org", name);
	int err = customer_insert(call, &(struct customer){ (uint64_t)in->id, email });

	err = err ?: invoices_put(call, name, email, strlen(email), "text/plain");
	err = err ?: purchase_insert(call, &(struct purchase){ in->id });
	err = err ?: parcel_insert(call, &(struct parcel){ in->id });
	return err ?: placed_publish(call, &(struct placed){ in->id });
}

[[cell::handler]]
static int leave(struct cell_call *call, const struct ordered *in)
{
	return cell_security_forget(call, cell_arena_printf(cell_arena(call), "shop/customer:%" PRId64, in->id));
}
