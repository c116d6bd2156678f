/* The resolvers of schema.graphql. Their data is in memory. */
#include <cell/cell.h>
#include <errno.h>
#include <stdio.h>

#define USERS       100
#define ORDERS_EACH 3
#define PRODUCTS    (USERS * ORDERS_EACH)

/* clang-format off */
[[cell::service("shop")]];

struct [[cell::message]] page { int32_t first; };
struct [[cell::message]] user { int32_t id; const char *name; const char *email; };
struct [[cell::message]] order { int32_t id; int32_t quantity; bool paid; int32_t product_id; };
struct [[cell::message]] product { int32_t id; const char *title; double price; };

struct [[cell::message]] user_list { size_t n_users; const struct user *users; };
struct [[cell::message]] order_list { size_t n_orders; const struct order *orders; };
struct [[cell::message]] order_lists { size_t n_lists; const struct order_list *lists; };
struct [[cell::message]] product_list { size_t n_products; const struct product *products; };
/* clang-format on */

static struct user all_users[USERS];
static struct order all_orders[USERS][ORDERS_EACH];
static struct product all_products[PRODUCTS];

static __attribute__((constructor)) void data_fill(void)
{
	static char names[USERS][32], emails[USERS][32], titles[PRODUCTS][32];

	for (int i = 0; i < USERS; i++) {
		(void)snprintf(names[i], sizeof names[i], "Customer %d", i);
		(void)snprintf(emails[i], sizeof emails[i], "customer%d@example.com", i);
		all_users[i] = (struct user){ .id = i, .name = names[i], .email = emails[i] };
		for (int j = 0; j < ORDERS_EACH; j++) {
			const int n = i * ORDERS_EACH + j;

			(void)snprintf(titles[n], sizeof titles[n], "Product number %d", n);
			all_orders[i][j] = (struct order){ .id = 1000 + n,
							   .quantity = 1 + j,
							   .paid = j > 0,
							   .product_id = n };
			all_products[n] = (struct product){ .id = n,
							    .title = titles[n],
							    .price = (100 * n + 99) / 100.0 };
		}
	}
}

[[cell::handler, graphql::query(public = true)]]
static int users(struct cell_call *call, const struct page *in, struct user_list *out)
{
	if (in->first < 0 || in->first > USERS)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "there are %d users", USERS);
	*out = (struct user_list){ .n_users = (size_t)in->first, .users = all_users };
	return 0;
}

[[cell::handler, graphql::field(of = "user", public = true)]]
static int orders(struct cell_call *call, const struct user_list *in, struct order_lists *out)
{
	struct order_list *lists =
		cell_arena_alloc(cell_arena(call), in->n_users * sizeof *lists);

	if (!lists)
		return -ENOMEM;
	for (size_t i = 0; i < in->n_users; i++)
		lists[i] = (struct order_list){ .n_orders = ORDERS_EACH,
						.orders = all_orders[in->users[i].id] };
	*out = (struct order_lists){ .n_lists = in->n_users, .lists = lists };
	return 0;
}

[[cell::handler, graphql::field(of = "order", public = true)]]
static int product(struct cell_call *call, const struct order_list *in,
		   struct product_list *out)
{
	struct product *found =
		cell_arena_alloc(cell_arena(call), in->n_orders * sizeof *found);

	if (!found)
		return -ENOMEM;
	for (size_t i = 0; i < in->n_orders; i++)
		found[i] = all_products[in->orders[i].product_id];
	*out = (struct product_list){ .n_products = in->n_orders, .products = found };
	return 0;
}
