/* Transactions that keep one of the database open. OTHER runs at each pause of the first run.
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table(external = true)]] item {
	[[db::key]] int64_t id;
	int64_t n;
};

struct [[db::table(external = true)]] toss {
	[[db::key]] int64_t id;
	int64_t side; /* generated from the coin */
};

[[db::query("SELECT coin FROM toss WHERE id = $1", atomic = true)]]
int coin_of(struct cell_call *call, int64_t id, int64_t *ret);

static unsigned n_runs;

static int pause_once(void)
{
	return n_runs == 1 && system(getenv("OTHER")) != 0 ? CELL_INTERNAL : 0;
}

static int touch(struct cell_call *call)
{
	struct item row = { .id = 1, .n = -1 };

	return item_update(call, &row) ?: item_get(call, 1, &row);
}

[[db::atomic]] static int count(struct cell_call *call, int64_t *ret)
{
	struct item_cursor all = item_each(call);
	int err = 0;

	n_runs++;
	for (*ret = 0; !err && item_next(&all);)
		if (++*ret == 1)
			err = pause_once() ?: touch(call) ?: pause_once();
	return item_end(&all) ?: err;
}

[[db::atomic]] static int toss(struct cell_call *call, int64_t id, int64_t *ret)
{
	struct toss row = { .id = id };
	int err = toss_insert(call, &row);

	if (err || id % 2)
		return err ?: coin_of(call, id, ret);
	err = toss_get(call, id, &row);
	*ret = row.side;
	return err;
}

[[db::atomic]] static int stall(struct cell_call *call)
{
	n_runs++;
	return touch(call) ?: pause_once();
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");
	int64_t n = 0;
	int err = 0;

	if (strcmp(argv[1], "stall") == 0) {
		err = stall(argv[2] ? cell_within_ms(call, (uint64_t)atoi(argv[2])) : call);
	} else if (strcmp(argv[1], "count") == 0) {
		err = count(call, &n);
		printf("%d\n", (int)n);
	} else {
		for (int64_t id = 1; !err && id <= 40; id++) {
			err = toss(call, id, &n);
			printf("%d\n", (int)n);
		}
	}
	return cell_exit(call, err);
}
