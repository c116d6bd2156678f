/* The receiver. It counts what comes out of order. */
#include <cell/cell.h>

[[cell::service("ledger")]];

struct [[cell::message, db::table]] total {
	[[db::key]] uint64_t account;
	int64_t cents;
	uint64_t turn, disorder;
};

struct [[cell::message]] entry {
	uint64_t account, turn;
	int64_t cents;
};

struct [[cell::message]] entries {
	size_t n_items;
	const struct entry *items;
};

struct [[cell::message]] mood {
	int32_t status; /* that a credit of 13 cents gets */
	uint32_t sleep_ms;
};

struct [[cell::message]] counts {
	uint64_t runs;
	const char *value;
};

static struct mood mood;
static uint64_t runs;
static char value[64];

static int book(struct cell_call *call, const struct entry *in, struct total *out)
{
	int err = total_get(call, in->account, out);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (in->cents == 13 && mood.status)
		return cell_refuse(call, mood.status, "not on a Friday");
	out->account = in->account;
	out->cents += in->cents;
	out->disorder += in->turn != out->turn + 1;
	out->turn = in->turn;
	return total_put(call, out);
}

[[cell::handler, db::idempotent]]
static int credit(struct cell_call *call, const struct entry *in, struct total *out)
{
	runs++;
	__builtin_strncpy(value, cell_call_value(call, "tenant") ?: "", sizeof value - 1);
	return (mood.sleep_ms ? cell_sleep_ms(call, mood.sleep_ms) : 0) ?: book(call, in, out);
}

/* A joined call has no key. Here the turn tells a repeat. */
[[cell::handler, db::atomic]]
static int credit_all(struct cell_call *call, const struct entries *in)
{
	int err = 0;

	runs++;
	for (size_t i = 0; !err && i < in->n_items; i++) {
		struct total total = { 0 };

		err = total_get(call, in->items[i].account, &total);
		if (err == CELL_NOT_FOUND || (!err && in->items[i].turn > total.turn))
			err = book(call, &in->items[i], &total);
	}
	return err;
}

[[cell::handler]]
static int set_mood(struct cell_call *, const struct mood *in)
{
	mood = (struct mood){ in->status ? cell_status_from_wire((uint32_t)in->status) : 0,
			      in->sleep_ms };
	return 0;
}

[[cell::handler]]
static int count(struct cell_call *, struct counts *out)
{
	*out = (struct counts){ runs, value };
	return 0;
}

/* Of all accounts together. */
[[cell::handler]]
static int sum(struct cell_call *call, struct total *out)
{
	struct total_cursor cursor = total_each(call);

	for (const struct total *row; (row = total_next(&cursor));) {
		out->cents += row->cents;
		out->disorder += row->disorder;
	}
	return total_end(&cursor);
}
