/* backup_load.bats adds this to the shop: old data, and a receipt for each order. */

#define FILL_ROWS 500

struct [[db::table(replicate = "raft")]] note { [[db::key]] int64_t id; const char *text; };
struct [[db::table(replicate = "sharded", key = id)]] label { [[db::key]] int64_t id; const char *text; };
struct [[cell::message, stream::topic("visits", replicate = "raft")]] visit { const char *text; };
struct [[db::table(replicate = "raft")]] receipt { [[db::key]] int64_t id; };

/* Each call adds 2 MB: to two tables, to a topic and as an object. */
[[cell::handler, http::post("/fill", public = true)]]
static int fill(struct cell_call *call, const struct ordered *in)
{
	const char *text = cell_arena_printf(cell_arena(call), "%01000" PRId64, in->id);
	const char *file = cell_arena_printf(cell_arena(call), "%0500000" PRId64, in->id);
	struct cell_atomic atomic = cell_atomic_begin(call);
	int err;

	do {
		err = 0;
		for (int64_t id = in->id * FILL_ROWS; !err && id < (in->id + 1) * FILL_ROWS; id++)
			err = note_put(call, &(struct note){ id, text })
				      ?: label_put(call, &(struct label){ id, text })
				      ?: visit_publish(call, &(struct visit){ text });
	} while (cell_atomic_again(&atomic, &err));
	return err ?: invoices_put(call, text + 990, file, strlen(file), "text/plain");
}

[[stream::subscribe("orders", group = "receipts")]]
static int confirm(struct cell_call *call, const struct placed *in)
{
	return receipt_put(call, &(struct receipt){ in->id });
}

[[cell::handler, http::post("/receipts", public = true)]]
static int await_receipt(struct cell_call *call, const struct ordered *in)
{
	struct receipt receipt;
	int err;

	while ((err = receipt_get(call, in->id, &receipt)) == CELL_NOT_FOUND)
		if (cell_sleep_ms(call, 10) < 0)
			break;
	return err;
}
