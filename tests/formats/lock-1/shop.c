#include <cell/cell.h>

struct [[cell::message]] order {
	[[validate::range(1, 9)]] int32_t amount;
	const char *note;
};

struct [[db::table]] item {
	[[db::key]] uint64_t id;
	bool has_name;
	const char *name;
};

int order_take(struct cell_call *call, const struct order *order)
{
	return order_check(call, order);
}
