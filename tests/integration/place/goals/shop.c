/* A service whose goals differ by -D options. */
#include <cell/cell.h>

struct [[cell::service("shop")]] shop {
	uint64_t last;
};

struct [[cell::message]] order {
	uint64_t id;
	const char *region;
};

#if defined(CHEAP)
[[place::prefer(cost), place::budget("250ms")]]
#elif defined(SPREAD)
[[place::spread(region, 3)]]
#elif defined(DATA)
struct [[db::table(replicate = "sharded", key = id, home = region)]] item {
	[[db::key]] uint64_t id;
	[[db::key]] const char *region;
};

[[place::near(data = "item:{id}")]]
#endif
[[cell::handler]] static int
add([[maybe_unused]] struct cell_call *call, struct shop *shop, const struct order *in)
{
	shop->last = in->id;
#ifdef DATA
	return item_put(call, &(struct item){ .id = in->id, .region = in->region });
#else
	return 0;
#endif
}

/* It has no deadline, so a slow machine fails no call. */
[[cell::handler]] static int clear(struct cell_call *, struct shop *shop)
{
	shop->last = 0;
	return 0;
}
