/* Runs the steps that its arguments name. Those behind "begin" are one transaction. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table]] item {
	[[db::key]] int64_t id;
	[[db::unique]] const char *name;
	int64_t n;
	size_t n_marks;
	const double *marks;
};

struct [[db::table]] part {
	[[db::key]] int64_t id;
	[[db::ref("item", on_delete = cascade)]] int64_t item;
};

[[db::exec("UPDATE item SET n = n + 1")]] int add_all(struct cell_call *call);
[[db::exec("UPDATE item SET n = n + 1 WHERE id = 1")]] int add_one(struct cell_call *call);
[[db::exec("UPDATE item SET n = 0 WHERE id = 0")]] int add_none(struct cell_call *call);
[[db::exec("DELETE FROM item WHERE id > 0")]] int delete_all(struct cell_call *call);
[[db::exec(
	"INSERT INTO item (id, name, n, marks) SELECT -id, name || '$1', n, marks FROM item")]] int
copy_all(struct cell_call *call);
[[db::exec(
	"INSERT INTO item (id, name, n) VALUES (7, 'x', 7), (1, 'a', 5), (8, 'y', 8) ON CONFLICT (id) DO UPDATE SET n = excluded.n")]] int
upsert(struct cell_call *call);

static int put(struct cell_call *call, int64_t id, const char *name)
{
	return item_put(call, &(struct item){ .id = id, .name = name, .n = 9 });
}

static int fill(struct cell_call *call)
{
	return put(call, 1, "a") ?: put(call, 2, "b");
}

/* Swaps by a free value, as a refusal advises. */
static int detour(struct cell_call *call)
{
	return put(call, 1, "free") ?: put(call, 2, "a") ?: put(call, 1, "b");
}

static int swap(struct cell_call *call)
{
	return put(call, 1, "b") ?: put(call, 2, "a");
}

static int renew(struct cell_call *call)
{
	return item_delete(call, 1) ?: put(call, 1, "a");
}

static int show(struct cell_call *call)
{
	struct item row;
	const int err = item_delete(call, 2) ?: put(call, 1, "a") ?: item_get(call, 1, &row);

	if (!err)
		printf("%lld\n", (long long)row.n);
	return err;
}

static int insert(struct cell_call *call)
{
	struct item row = { .id = 3, .name = "c", .n = 9 };
	const int err = item_insert(call, &row);

	if (!err)
		printf("%lld\n", (long long)row.n);
	return err;
}

/* Refuses unless a trigger has changed the row. */
static int expect(struct cell_call *call)
{
	struct item row;
	const int err = put(call, 1, "a") ?: item_get(call, 1, &row);

	return err || row.n != 9 ? err : CELL_OUT_OF_RANGE;
}

#ifndef EXTERNAL
static int attach(struct cell_call *call)
{
	struct part row = { .id = 1, .item = 1 };

	return part_put(call, &row) ?: part_get(call, 1, &row);
}
#endif

static int other(struct cell_call *)
{
	return system(getenv("OTHER")) ? CELL_INTERNAL : 0;
}

static const struct {
	const char *name;
	int (*run)(struct cell_call *call);
} steps[] = {
	{ "add_all", add_all },   { "add_one", add_one },
	{ "add_none", add_none }, { "delete_all", delete_all },
	{ "copy_all", copy_all }, { "upsert", upsert },
	{ "swap", swap },         { "renew", renew },
	{ "show", show },         { "other", other },
	{ "fill", fill },         { "detour", detour },
	{ "insert", insert },     { "expect", expect },
#ifndef EXTERNAL
	{ "attach", attach },
#endif
};

static int step_run(struct cell_call *call, const char *name)
{
	for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
		if (strcmp(steps[i].name, name) == 0)
			return steps[i].run(call);
	return CELL_INVALID_ARGUMENT;
}

[[db::atomic]] static int together(struct cell_call *call, char **names)
{
	int err = 0;

	while (!err && *names)
		err = step_run(call, *names++);
	return err;
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");
	int err = 0;

	while (!err && *++argv) {
		if (strcmp(*argv, "begin") == 0)
			return cell_exit(call, together(call, argv + 1));
		err = step_run(call, *argv);
	}
	return cell_exit(call, err);
}
