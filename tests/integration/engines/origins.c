/* Transactions that read behind triggers. Each prints what it has seen, for SQL to compare.
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table(external = true)]] item {
	[[db::key]] int64_t id;
	int64_t n;
	int64_t noise;
	const char *at;
	const char *due;
};

struct [[db::table(external = true)]] copy {
	[[db::key]] int64_t id;
	int64_t noise;
	const char *at;
};

[[db::exec("INSERT INTO copy SELECT id, noise, at FROM item WHERE id = 1")]]
int item_copy(struct cell_call *call);
[[db::exec("UPDATE item SET n = 4 WHERE id = 4 RETURNING noise")]]
int item_touch(struct cell_call *call, int64_t *ret);

static char seen[1000];
static unsigned n_runs;

static int row_see(const struct item *row)
{
	const size_t len = strlen(seen);

	snprintf(seen + len, sizeof seen - len, "%lld|%lld|%s|%s\n", (long long)row->n,
		 (long long)row->noise, row->at, row->due);
	return 0;
}

static int see(struct cell_call *call, int64_t id)
{
	struct item row;

	return item_get(call, id, &row) ?: row_see(&row);
}

static int see_all(struct cell_call *call)
{
	struct item_cursor all = item_each(call);

	for (const struct item *row; (row = item_next(&all));)
		row_see(row);
	return item_end(&all);
}

static int set(struct cell_call *call, int64_t id, int64_t n)
{
	return item_update(call, &(struct item){ .id = id, .n = n, .at = "", .due = "" });
}

/* The other client comes once, just before the first commit. */
static int disturb(void)
{
	return n_runs == 1 && system(getenv("OTHER")) != 0 ? CELL_INTERNAL : 0;
}

[[db::atomic]] static int taken_back(struct cell_call *call)
{
	struct item row;

	return set(call, 3, 9) ?: item_get(call, 3, &row) ?: CELL_CANCELLED;
}

static int values(struct cell_call *call)
{
	int64_t noise;
	int err = set(call, 1, 1) ?: see(call, 1) ?: set(call, 2, 2);

	if (!err && taken_back(call) != CELL_CANCELLED)
		return CELL_INTERNAL;
	if (!err)
		err = see(call, 2) ?: item_copy(call) ?: see(call, 3) ?: item_touch(call, &noise);
	if (!err)
		sprintf(seen + strlen(seen), "%lld\n", (long long)noise);
	return err;
}

/* The check refuses -5. */
static int broken(struct cell_call *call)
{
	uint64_t n = 0;
	int err = set(call, 1, 5) ?: set(call, 2, -5) ?: see(call, 1) ?: item_count(call, &n);
	struct item row;

	if (!err)
		err = item_get(call, 2, &row);
	if (!err && (row.n != -5 || n != 4))
		return CELL_INTERNAL;
	return err ?: set(call, 2, 6);
}

/* The cursor began before the first write, and ends behind the last read. */
static int each(struct cell_call *call)
{
	struct item_cursor all = item_each(call);
	int err = 0;

	for (const struct item *row; !err && (row = item_next(&all));)
		err = set(call, row->id, row->n + 1) ?: see(call, row->id);
	return item_end(&all) ?: err;
}

static int run(struct cell_call *call, void *mode)
{
	n_runs++;
	*seen = '\0';
	if (strcmp(mode, "values") == 0)
		return values(call);
	if (strcmp(mode, "broken") == 0)
		return broken(call);
	if (strcmp(mode, "each") == 0)
		return each(call);
	return set(call, 1, atoi(mode)) ?: see_all(call) ?: disturb();
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");
	const int err = cell_atomically(call, run, argv[1]);

	fputs(seen, stdout);
	return cell_exit(call, err);
}
