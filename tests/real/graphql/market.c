/* The application that the judges query. judges/market.ts has the same resolvers. */
#include <cell/cell.h>
#include <cell/issue.h>
#include <math.h>

[[cell::service("market"), http::files("/page", dir = "page")]];

#define LIST_MAX 5

enum level { BRONZE, SILVER, GOLD };

struct [[cell::message]] place {
	const char *city;
	double height;
};

/* Somebody who "buys". */
struct [[cell::message]] user {
	int32_t id;
	/* The name on parcels. */
	const char *full_name;
	enum level level;
	int64_t balance;
	double score;
	bool has_nick;
	const char *nick;
	const struct place *home;
	size_t n_visits;
	const struct place *visits;
};

struct [[cell::message]] order {
	int32_t id;
	double price;
};

/* ---- queries ---- */

struct [[cell::message]] user_id {
	int32_t id;
};
struct [[cell::message]] range {
	int32_t first;
	int32_t count;
};
struct [[cell::message]] user_list {
	size_t n_users;
	const struct user *users;
};

static void *items_new(struct cell_call *call, size_t n, size_t size)
{
	void *items = cell_arena_calloc(cell_arena(call), n + 1, size);

	cell_assert(items);
	return items;
}

/* GraphQL has no NaN and no level 9. These errors make nulls bubble. */
static struct user user_make(struct cell_call *call, int32_t id)
{
	static const struct place places[] = {
		{ "Zürich", 408.5 }, { "", 0 }, { "Baku", -28 }, { "Atlantis", NAN },
	};

	return (struct user){
		.id = id,
		.full_name = cell_arena_printf(cell_arena(call), "\"User\"\n%d", id),
		.level = id % 13 == 12 ? 9 : id % 3,
		.balance = INT64_MAX - id,
		.score = id % 7 == 6 ? NAN : id / 10.0,
		.has_nick = id % 2,
		.nick = "",
		.home = id % 5 < 4 ? &places[id % 5] : NULL,
		.n_visits = id % 11 % 5,
		.visits = places,
	};
}

static int user_find(struct cell_call *call, int64_t id, struct user *out)
{
	if (id < 0 || id > 1000 || id % 10 == 9)
		return cell_refuse(call, CELL_NOT_FOUND, "no such user");
	*out = user_make(call, (int32_t)id);
	return 0;
}

/* Finds one user. */
[[cell::handler, graphql::query(public = true)]]
static int user(struct cell_call *call, const struct user_id *in, struct user *out)
{
	return user_find(call, in->id, out);
}

[[cell::handler, graphql::query(public = true)]]
static int users(struct cell_call *call, const struct range *in, struct user_list *out)
{
	struct user *items = items_new(call, LIST_MAX, sizeof *items);

	if (in->first < 0 || in->first > 1000)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "no such users");
	for (int32_t i = 0; i < in->count && i < LIST_MAX; i++)
		items[out->n_users++] = user_make(call, in->first + i);
	out->users = items;
	return 0;
}

struct [[cell::message]] sample {
	int32_t number;
	int64_t big;
	double real;
	bool flag;
	const char *text;
	enum level level;
	bool has_maybe;
	int32_t maybe;
	size_t n_numbers;
	const int32_t *numbers;
	size_t n_texts;
	const char *const *texts;
	size_t n_levels;
	const enum level *levels;
	const struct place *place;
	size_t n_places;
	const struct place *places;
};

[[cell::handler, graphql::query(public = true)]]
static int echo(struct cell_call *, const struct sample *in, struct sample *out)
{
	*out = *in;
	return 0;
}

/* ---- fields ---- */

struct [[cell::message]] neighbour_request {
	const struct user *user;
	int32_t step;
};

[[cell::handler, graphql::field(of = "user", public = true)]]
static int neighbour(struct cell_call *call, const struct neighbour_request *in,
		     struct user *out)
{
	return user_find(call, (int64_t)in->user->id + in->step + 1, out);
}

struct [[cell::message]] orders_request {
	size_t n_users;
	const struct user *users;
	int32_t above;
};
struct [[cell::message]] order_list {
	size_t n_orders;
	const struct order *orders;
};
struct [[cell::message]] order_lists {
	size_t n_lists;
	const struct order_list *lists;
};

[[cell::handler, graphql::field(of = "user", public = true)]]
static int orders(struct cell_call *call, const struct orders_request *in,
		  struct order_lists *out)
{
	struct order_list *lists = items_new(call, in->n_users, sizeof *lists);

	if (in->above < 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no such orders");
	for (size_t i = 0; i < in->n_users; i++) {
		struct order *items = items_new(call, LIST_MAX, sizeof *items);
		int32_t first = in->users[i].id;

		for (int32_t id = first; id < first + (first + 2) % 4; id++)
			if (id > in->above)
				items[lists[i].n_orders++] = (struct order){
					.id = id,
					.price = id % 8 == 7 ? INFINITY : id / 3.0,
				};
		lists[i].orders = items;
	}
	*out = (struct order_lists){ .n_lists = in->n_users, .lists = lists };
	return 0;
}

[[cell::handler, graphql::field(of = "order", public = true)]]
static int seller(struct cell_call *call, const struct order_list *in, struct user_list *out)
{
	struct user *items = items_new(call, in->n_orders, sizeof *items);

	for (size_t i = 0; i < in->n_orders; i++)
		items[i] = user_make(call, in->orders[i].id + 3);
	*out = (struct user_list){ .n_users = in->n_orders, .users = items };
	return 0;
}

/* ---- a mutation and subscriptions ---- */

static int64_t current;

/* Its result depends on all earlier calls, and on their order. */
[[cell::handler, graphql::mutation(public = true)]]
static int advance(struct cell_call *call, const struct user_id *in, struct user *out)
{
	if (in->id < 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no way back");
	current = (current * 3 + in->id + 1) % 101;
	return user_find(call, current, out);
}

[[cell::handler, graphql::subscription(public = true)]]
static int arrivals(struct cell_call *call, const struct range *in, struct user_sink *out)
{
	for (int32_t i = 0; i < in->count && i < LIST_MAX; i++) {
		struct user item;
		int r = user_find(call, (int64_t)in->first + i, &item) ?: user_send(out, &item);

		if (r < 0)
			return r;
	}
	return 0;
}

/* Sends one user, and stays open. */
[[cell::handler, graphql::subscription, auth::protected]]
static int watch(struct cell_call *call, const struct user_id *in, struct user_sink *out)
{
	struct user item;
	int r = user_find(call, in->id, &item) ?: user_send(out, &item);

	while (r == 0)
		r = cell_sleep_ms(call, 60000);
	return r;
}

struct [[cell::message]] token {
	const char *text;
};

[[cell::handler, http::post("/token", public = true)]]
static int token(struct cell_call *call, struct token *out)
{
	return cell_issue_token(call, "ada", NULL, 0, &out->text);
}
