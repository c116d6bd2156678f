#include <cell/cell.h>

struct [[cell::message, db::table]] buyer {
	[[db::key]] uint64_t id;
	[[db::encrypted, validate::email]] const char *mail;
};

struct order {
	size_t n_buyers;
	const struct buyer *buyers;
};

[[validate::checked]]
int order_take(struct cell_call *call, const struct order *order)
{
	return call && order ? 0 : CELL_INTERNAL;
}
