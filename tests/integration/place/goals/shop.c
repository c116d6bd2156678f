/* A service whose goals differ by -D options. */
#include <cell/cell.h>

struct [[cell::service("shop")]] shop {
	uint64_t last;
};

struct [[cell::message]] order {
	uint64_t id;
};

#if defined(CHEAP)
[[place::prefer(cost), place::budget("250ms")]]
#elif defined(SPREAD)
[[place::spread(region, 3)]]
#elif defined(DATA)
struct [[db::table(replicate = "sharded", key = id, regions = ["us"])]] item {
	[[db::key]] uint64_t id;
};

[[place::near(data = "item:{id}")]]
#endif
[[cell::handler]] static int
add(struct cell_call *, struct shop *shop, const struct order *in)
{
	shop->last = in->id;
	return 0;
}

/* It has no deadline, so a slow machine fails no call. */
[[cell::handler]] static int clear(struct cell_call *, struct shop *shop)
{
	shop->last = 0;
	return 0;
}
