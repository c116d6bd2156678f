/* A seller. The story sets PRICE, and tells it how to misbehave. */
#include "messages.h"

#include <cell/auth.h>
#include <cell/context.h>
#include <string.h>

enum mode { HONEST, WRONG, SILENT, BROKEN };

struct [[cell::service]] math {
	enum mode mode;
	int64_t n_calls;
};

[[cell::handler, market::offer(price = PRICE, capability = "exact")]]
static int square(struct cell_call *call, struct math *self, const struct number *in,
		  struct number *out)
{
	self->n_calls++;
	if (self->mode == SILENT)
		return cell_sleep_ms(call, 600000);
	if (self->mode == BROKEN)
		return cell_refuse(call, CELL_INTERNAL, "out of order");
	if (in->value < 0)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "no negative numbers");
	out->value = in->value * in->value + (self->mode == WRONG);
	return 0;
}

[[cell::handler, market::offer(price = 0, hours = "00-24")]]
static int look(struct cell_call *call, struct math *, const struct text *, struct text *out)
{
	out->text = cell_arena_printf(cell_arena(call), "user '%s', %zu values",
				      auth_user(call) ?: "", cell_call_values(call).n);
	return 0;
}

/* Returns the calls since the last change. */
[[cell::handler]]
static int behave(struct cell_call *, struct math *self, const struct text *in,
		  struct number *out)
{
	static const char *const names[] = { "honest", "wrong", "silent", "broken" };

	out->value = self->n_calls;
	for (enum mode mode = HONEST; mode <= BROKEN; mode++)
		if (strcmp(in->text, names[mode]) == 0)
			*self = (struct math){ .mode = mode };
	return 0;
}
