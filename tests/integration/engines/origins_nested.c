/*
 * shop ID DEPTH: each level writes a row of its own and reads it behind the
 * trigger. Then it runs the next level as another transaction. The first run of the first
 * level waits for the command in OTHER.
 */
#include <cell/cell.h>
#include <cell/extend.h>
#include <stdlib.h>

struct [[db::table(external = true)]] item {
	[[db::key]] int64_t id;
	int64_t n;
	const char *at;
	const char *due;
};

struct level {
	int64_t id;
	int depth;
};

static int level_run(struct cell_call *call, void *level);

static int level_body(struct cell_call *call, void *arg)
{
	static bool has_waited;
	const struct level *level = arg;
	struct item row = { .id = level->id, .n = 1, .at = "", .due = "" };
	const int err = item_update(call, &row) ?: item_get(call, level->id, &row);

	if (err || level->depth == 1)
		return err;
	if (!has_waited && system(getenv("OTHER")) != 0)
		return CELL_INTERNAL;
	has_waited = true;
	return cell_call_apart(call, level_run,
			       &(struct level){ level->id + 1, level->depth - 1 });
}

static int level_run(struct cell_call *call, void *level)
{
	return cell_atomically(call, level_body, level);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");

	return cell_exit(call,
			 level_run(call, &(struct level){ atoi(argv[1]), atoi(argv[2]) }));
}
