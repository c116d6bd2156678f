/* A service whose versions differ by -D options. */
#include <cell/cell.h>

#ifdef POLICY
[[deploy::rollout(strategy = "blue-green", wait = "10ms")]];
struct [[deploy::autoscale(min = 2, max = 3)]] policy
{
	int unused;
};
#endif

struct [[cell::service("shop")]] shop
{
	bool is_closed;
};

struct [[cell::message]] order {
	uint64_t id;
#ifdef RETYPED
	[[cell::field(3)]] const char *amount;
#else
	[[cell::field(2)]] int64_t amount;
#endif
};

#ifdef NARROWED
struct [[db::table]] item {
	[[db::key]] uint64_t id;
	int32_t price;
};
#else
struct [[db::table]] item {
	[[db::key]] uint64_t id;
	int64_t price;
#ifdef ADDED
	bool has_stock;
	int64_t stock;
#endif
};
#endif

[[cell::handler]] static int add(struct cell_call *call, const struct order *in)
{
	return item_insert(call, &(struct item){ .id = in->id });
}

#ifndef RETYPED
[[cell::handler]] static int toggle(struct cell_call *, struct shop *shop)
{
	shop->is_closed = !shop->is_closed;
	return 0;
}
#endif

[[deploy::health_check]] static int is_open(struct cell_call *call, struct shop *shop)
{
	return shop->is_closed ? cell_refuse(call, CELL_UNAVAILABLE, "the shop is closed")
			       : 0;
}
