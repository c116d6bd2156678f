#include <cell/cell.h>

[[cell::service("club")]];

struct [[cell::message, db::table]] tally {
	[[db::key]] uint64_t id;
	uint64_t count;
};

struct [[cell::message]] visit {
	uint64_t id;
	bool fails;
	bool has_price;
	double price;
	int64_t time;
	const char *plan, *comment;
	char code[8];
	[[cell::secret]] uint32_t pin;
	[[security::pii]] uint32_t born;
};

/* The pause makes transactions conflict, and so run again. */
static int tally_raise(struct cell_call *call, const struct visit *in, struct tally *out)
{
	int err = tally_get(call, 1, out);

	if (err == CELL_NOT_FOUND)
		*out = (struct tally){ .id = 1 };
	else if (err)
		return err;
	out->count++;
	err = cell_sleep_ms(call, 20) ?: tally_put(call, out);
	if (!err && in->fails)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "as wished");
	return err;
}

[[cell::handler, analytics::track("left"), db::atomic]]
static int leave(struct cell_call *call, const struct visit *in, struct tally *out)
{
	return tally_raise(call, in, out);
}

[[cell::handler, db::atomic,
  analytics::track("joined", properties = [ "plan", "code", "count" ])]]
static int join(struct cell_call *call, const struct visit *in, struct tally *out)
{
	return tally_raise(call, in, out);
}

[[analytics::track("step")]] static int step(struct cell_call *call)
{
	return cell_sleep_ms(call, 0);
}

[[cell::handler, db::idempotent]]
static int walk(struct cell_call *call, const struct visit *in, struct tally *out)
{
	return step(call) ?: tally_raise(call, in, out);
}

[[cell::handler, auth::optional, analytics::track("looked")]]
static int look(struct cell_call *call, const struct visit *in)
{
	return in->fails ? cell_refuse(call, CELL_INVALID_ARGUMENT, "as wished") : 0;
}
