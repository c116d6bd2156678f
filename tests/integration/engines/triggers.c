/* Transactions on tables whose triggers write other rows. SQL runs as another client. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table(external = true)]] item {
	[[db::key]] int64_t id;
	int64_t n;
	int64_t price;
	int64_t noise;
};

struct [[db::table(external = true)]] tag {
	[[db::key]] int64_t id;
	const char *name;
};

[[db::exec("DELETE FROM item WHERE id = $1")]]
int item_drop(struct cell_call *call, int64_t id, uint64_t *ret_n);
[[db::exec("DELETE FROM item WHERE id = 1 RETURNING id")]]
int item_take(struct cell_call *call, int64_t *ret);
[[db::exec("INSERT INTO tag VALUES (2, 'A'), (3, 'b'), (4, 'B') ON CONFLICT DO NOTHING")]]
int tags_add(struct cell_call *call, uint64_t *ret_n);

static unsigned n_runs;

/* The other client comes once, just before the first commit. */
static int disturb(void)
{
	return n_runs++ == 0 && system(getenv("OTHER")) != 0 ? CELL_INTERNAL : 0;
}

[[db::atomic]] static int loop(struct cell_call *call, int64_t last)
{
	struct item row;
	int err = 0;

	n_runs++;
	for (int64_t id = 1; !err && id <= last; id++) {
		err = item_get(call, id, &row);
		row.n++;
		if (!err)
			err = item_update(call, &row);
	}
	return err;
}

[[db::atomic]] static int priced(struct cell_call *call, struct item *ret)
{
	return item_update(call, &(struct item){ .id = 1, .n = 3 }) ?: item_get(call, 1, ret)
		       ?: disturb();
}

[[db::atomic]] static int skipped(struct cell_call *call, uint64_t *ret_n)
{
	return tags_add(call, ret_n) ?: disturb();
}

[[db::atomic]] static int neighbour(struct cell_call *call, struct item *ret)
{
	return item_update(call, &(struct item){ .id = 1, .n = n_runs + 5 })
		       ?: item_get(call, 2, ret);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");
	struct item row = { 0 };
	uint64_t n = 0;
	int err;

	if (strcmp(argv[1], "loop") == 0) {
		err = loop(call, atoi(argv[2]));
		n = n_runs;
	} else if (strcmp(argv[1], "delete") == 0) {
		puts(cell_status_name(item_drop(call, 1, &n)));
		puts(cell_status_name(item_take(call, &row.id)));
		err = item_drop(call, 1, NULL) ?: item_drop(call, 2, &n);
	} else if (strcmp(argv[1], "skipped") == 0) {
		err = skipped(call, &n);
	} else if (strcmp(argv[1], "priced") == 0) {
		err = priced(call, &row);
		n = (uint64_t)row.price;
	} else {
		err = neighbour(call, &row) ?: disturb() ?: neighbour(call, &row);
		n = (uint64_t)row.n;
	}
	printf("%d\n", (int)n);
	return cell_exit(call, err);
}
