/* Puts a new item into cart 1, or prints its item and writes it back. The story edits the
 * members. */
#include "check.h"

struct item {
	const char *name;
	int64_t cost;
};

struct [[db::table]] cart {
	[[db::key]] int64_t id;
	size_t n_items;
	const struct item *items;
};

int main(int argc, char **argv)
{
	const struct item *item = &(struct item){ .name = argv[1], .cost = 7 };
	struct cart cart = { .id = 1, .n_items = 1, .items = item };

	call = cell_open("columns");
	if (argc == 1) {
		CHECK(cart_get(call, 1, &cart) == 0);
		item = cart.items;
		printf("%s %d\n", item->name, (int)item->cost);
	}
	CHECK(cart_put(call, &cart) == 0);
	cell_close(call);
	return 0;
}
