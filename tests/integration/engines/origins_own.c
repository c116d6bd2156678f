/* A transaction reads behind a trigger while it breaks the rules of Cell's own tables. */
#include <cell/cell.h>
#include <stdio.h>

struct [[db::table]] item {
	[[db::key]] int64_t id;
	int64_t n;
	int64_t noise;
	const char *at;
	const char *due;
};

struct [[db::table]] guest {
	[[db::key]] int64_t id;
	[[db::unique]] int64_t seat;
};

struct [[db::table]] bag {
	[[db::key]] int64_t id;
	[[db::ref("guest", on_delete = cascade)]] int64_t guest;
};

static int64_t seen[4];

static int touch(struct cell_call *call, int64_t id)
{
	struct item row = { .id = id, .n = 1, .at = "", .due = "" };
	const int err = item_update(call, &row) ?: item_get(call, id, &row);

	seen[id - 1] = row.noise;
	return err;
}

static int seat(struct cell_call *call, int64_t id, int64_t number)
{
	return guest_put(call, &(struct guest){ .id = id, .seat = number });
}

/* Both guests have the seat 2. */
static int seats_check(struct cell_call *call)
{
	struct guest_cursor all = guest_each(call);
	int64_t sum = 0;
	struct guest first;
	int err;

	for (const struct guest *row; (row = guest_next(&all));)
		sum += row->seat;
	err = guest_end(&all) ?: guest_get(call, 1, &first);
	return !err && (sum != 4 || first.seat != 2) ? CELL_INTERNAL : err;
}

[[db::atomic]] static int change(struct cell_call *call)
{
	int err = touch(call, 1);

	if (!err)
		err = seat(call, 1, 2) ?: touch(call, 2) ?: seats_check(call) ?: seat(call, 2, 1);
	if (!err)
		err = bag_put(call, &(struct bag){ .id = 2, .guest = 3 }) ?: touch(call, 3);
	if (!err)
		err = guest_delete(call, 1) ?: touch(call, 4);
	return err ?: seat(call, 1, 2) ?: seat(call, 3, 3);
}

int main(void)
{
	struct cell_call *call = cell_open("shop");
	int err = seat(call, 1, 1) ?: seat(call, 2, 2);

	if (!err)
		err = bag_put(call, &(struct bag){ .id = 1, .guest = 1 }) ?: change(call);
	for (int i = 0; i < 4; i++)
		printf("%lld\n", (long long)seen[i]);
	return cell_exit(call, err);
}
