#include <cell/cell.h>

#define USERS      1000
#define CART_ITEMS 3
#define PRODUCTS   100

struct [[cell::message]] user {
	uint32_t id;
};

struct [[cell::message]] item {
	uint32_t product;
	uint32_t count;
};

struct [[cell::message]] cart {
	size_t n_items;
	const struct item *items;
};

struct [[cell::service("carts")]] carts
{
	struct item items[USERS][CART_ITEMS];
};

[[cell::start]] static int fill(struct cell_call *, struct carts *carts)
{
	for (uint32_t user = 0; user < USERS; user++)
		for (uint32_t i = 0; i < CART_ITEMS; i++)
			carts->items[user][i] = (struct item){
				.product = 1 + (user * 7 + i * 31) % PRODUCTS,
				.count = 1 + (user + i) % 4,
			};
	return 0;
}

[[cell::handler]] static int get(struct cell_call *call, struct carts *carts,
				 const struct user *in, struct cart *out)
{
	if (in->id >= USERS)
		return cell_refuse(call, CELL_NOT_FOUND, "no user %u", in->id);
	*out = (struct cart){ .n_items = CART_ITEMS, .items = carts->items[in->id] };
	return 0;
}
