/* A cell that fails, hangs or is slow as each request says. */
#include <cell/cell.h>

struct [[cell::message]] wish {
	uint32_t fails;   /* the first so many calls since `reset` fail, */
	int32_t status;   /* with this, or UNAVAILABLE */
	uint32_t hangs;   /* the first so many wait until they are cancelled */
	const char *hint; /* the header retry-after */
};
struct [[cell::message]] tally { uint32_t calls, cancelled; const char *text; };
struct [[cell::message]] delay { uint32_t ms; };

struct [[cell::service("flaky")]] flaky { struct tally tally; uint32_t delay_ms; };

static int serve(struct cell_call *call, struct flaky *self, const struct wish *in, struct tally *out)
{
	uint32_t n = ++self->tally.calls;
	int err = n <= in->hangs ? cell_sleep_ms(call, 3600000) : 0;

	if (!err && self->delay_ms)
		err = cell_sleep_ms(call, self->delay_ms);
	self->tally.cancelled += err != 0;
	if (*in->hint)
		(void)cell_set_header(call, "retry-after", in->hint);
	if (!err && n <= in->fails)
		err = cell_refuse(call, in->status ?: CELL_UNAVAILABLE, "call %u fails", n);
	*out = (struct tally){ n, .text = cell_arena_printf(cell_arena(call), "call %u", n) };
	return err;
}

[[cell::handler(idempotent = true)]]
static int get(struct cell_call *call, struct flaky *self, const struct wish *in, struct tally *out)
{
	return serve(call, self, in, out);
}

[[cell::handler]]
static int put(struct cell_call *call, struct flaky *self, const struct wish *in, struct tally *out)
{
	return serve(call, self, in, out);
}

/* Says what has happened, and begins anew. */
[[cell::handler(idempotent = true)]]
static int reset(struct cell_call *call, struct flaky *self, struct tally *out)
{
	*out = self->tally;
	self->tally = (struct tally){ 0 };
	return !call;
}

[[cell::handler]]
static int slow(struct cell_call *call, struct flaky *self, const struct delay *in)
{
	self->delay_ms = in->ms;
	return !call;
}
