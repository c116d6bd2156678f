/* The table of backfill.sh, in the version STEP. It migrates the table, and puts N rows. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>

#define BATCH 2000

#if STEP < 3
struct [[db::table(replicate = "raft")]] item {
#else
struct [[db::table(replicate = "raft"), db::dropped("stock", "token")]] item {
#endif
	[[db::key]] int64_t id;
#if STEP == 1 || STEP == 2
	[[db::unique]]
#endif
	const char *name;
#if STEP == 2
	[[db::default(1), db::index]] int32_t stock;
	[[db::default(uuid()), db::unique]] uint8_t token[16];
#endif
};

/* The names are in no order, so that each slice writes all over their index. */
static int batch_put(struct cell_call *call, int64_t first, size_t n)
{
	static struct item rows[BATCH];
	static char names[BATCH][17];

	for (size_t i = 0; i < n; i++) {
		rows[i] = (struct item){ .id = first + (int64_t)i, .name = names[i] };
		(void)snprintf(names[i], sizeof names[i], "%016llx",
			       (unsigned long long)rows[i].id * 0x9e3779b97f4a7c15ull);
	}
	return item_put_all(call, rows, n);
}

int main(int argc, char **argv)
{
	const int64_t n = argc > 1 ? atoll(argv[1]) : 0;
	struct cell_call *root = cell_open("items");
	struct item row;
	int err = 0;

	for (int64_t first = 0; !err && first < n; first += BATCH) {
		const struct cell_arena_mark mark = cell_mark(root);

		err = batch_put(root, first, n - first < BATCH ? (size_t)(n - first) : BATCH);
		cell_rewind(root, mark);
	}
	if (err)
		return cell_exit(root, err);
	/* A long migration goes on after the deadline. */
	do
		err = item_get(root, 0, &row);
	while (err == CELL_DEADLINE_EXCEEDED);
	return cell_exit(root, err);
}
