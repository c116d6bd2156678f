/*
 * skew slow: a transaction counts x, prints that, and writes y.
 * skew READ: put a row into x, and then print how many rows that READ of y gives.
 * skew plain: do both at once, with a plain query for the put. Print both counts.
 */
#include <cell/cell.h>

#include <stdio.h>
#include <string.h>

struct [[postgres::table]] x {
	[[postgres::key]] int64_t id;
};

struct [[postgres::table]] y {
	[[postgres::key]] int64_t id;
};

[[postgres::query("SELECT count(*) FROM y", atomic = true)]] int y_ask(struct cell_call *call,
								       uint64_t *ret);

[[postgres::atomic]] static int slow(struct cell_call *call, uint64_t *ret)
{
	return x_count(call, ret) ?: y_put(call, &(struct y){ 1 });
}

static int y_read(struct cell_call *call, const char *how, uint64_t *ret)
{
	struct y_cursor cursor;
	struct y row;
	int r;

	if (strcmp(how, "count") == 0)
		return y_count(call, ret);
	if (strcmp(how, "query") == 0)
		return y_ask(call, ret);
	if (strcmp(how, "get") == 0) {
		r = y_get(call, 1, &row);
		*ret = r == 0;
		return r == CELL_NOT_FOUND ? 0 : r;
	}
	cursor = y_each(call);
	if (strcmp(how, "first") == 0) {
		const struct y *first = y_next(&cursor);

		*ret = first && first->id == 1;
		return y_end(&cursor);
	}
	for (*ret = 0; y_next(&cursor);)
		++*ret;
	return y_end(&cursor);
}

[[postgres::atomic]] static int y_read_atomic(struct cell_call *call, const char *how,
					      uint64_t *ret)
{
	return y_read(call, how, ret);
}

static struct {
	struct cell_event done;
	uint64_t n_x;
	int result;
} beside = { .result = 1 };

[[postgres::query("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")]] int
sleepers(struct cell_call *call, int64_t *ret);
[[postgres::query("INSERT INTO x VALUES (1)")]] int x_add(struct cell_call *call);

static void slow_run(struct cell_call *call, void *)
{
	beside.result = slow(call, &beside.n_x);
	cell_event_set(&beside.done);
}

static int plain(struct cell_call *call, uint64_t *ret)
{
	int r = cell_spawn_task(call, slow_run, NULL);

	for (int64_t n = 0; !r && !n && beside.result == 1;)
		r = sleepers(call, &n);
	if (!r)
		r = x_add(call) ?: y_read_atomic(call, "count", ret);
	if (!r)
		r = cell_event_wait(call, &beside.done);
	printf("%d ", (int)beside.n_x);
	return r ?: beside.result;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("skew");
	uint64_t n = 0;
	int r;

	if (strcmp(argv[1], "slow") == 0)
		r = slow(call, &n);
	else if (strcmp(argv[1], "plain") == 0)
		r = plain(call, &n);
	else if (argc > 2)
		r = x_put(call, &(struct x){ 1 }) ?: y_read_atomic(call, argv[1], &n);
	else
		r = x_put(call, &(struct x){ 1 }) ?: y_read(call, argv[1], &n);
	printf("%d\n", (int)n);
	return cell_exit(call, r);
}
