/* The real cell that mocks and recordings replace. */
#include <cell/auth.h>
#include <cell/cell.h>

struct [[cell::message]] item { const char *name; int32_t pieces; };
struct [[cell::message]] order {
	int64_t cents;
	[[cell::secret]] const char *card;
	size_t n_items;
	const struct item *items;
};
struct [[cell::message]] receipt { const char *text; [[cell::secret]] uint32_t pin; };
struct [[cell::message]] moment { int64_t us; };

[[cell::service("payment")]];
[[auth::role("admin")]];

[[cell::handler]]
static int charge(struct cell_call *call, const struct order *in, struct receipt *out)
{
	*out = (struct receipt){ "really paid", 987654 };
	(void)cell_set_header(call, "set-cookie", "sesame");
	return in->cents > 0 ? 0 : cell_refuse(call, CELL_OUT_OF_RANGE, "too little");
}

[[cell::handler]]
static int now(struct cell_call *call, struct moment *out)
{
	out->us = cell_time_now();
	return !call;
}

[[cell::handler]]
static int history(struct cell_call *call, struct receipt_sink *out)
{
	return !call + !out;
}

[[cell::handler, auth::require("admin")]]
static int refund(struct cell_call *call, struct receipt *out)
{
	out->text = auth_user(call);
	return 0;
}
