/* For celldb/diary_far.bats: broken rules and times in tables of each mode, or in two cells. */
#include <cell/cell.h>
#include <stdio.h>

struct [[db::table]] near {
	[[db::key]] int32_t id;
	[[db::unique]] cell_time at;
};

#ifdef POSTGRES
struct [[postgres::table]] far {
	[[postgres::key]] int32_t id;
	[[postgres::unique]] cell_time at;
};
#else
struct [[db::table(replicate = "raft")]] far
{
	[[db::key]] int32_t id;
	[[db::unique]] cell_time at;
};

struct [[db::table(replicate = "sharded", key = at), db::unique(at, title)]] spread
{
	[[db::key]] cell_time at;
	[[db::key]] int32_t id;
	const char *title;
};

struct [[db::table(replicate = "gossip")]] seen
{
	[[db::key]] int32_t id;
	[[db::merge(max)]] cell_time at;
};
#endif

/* A row in both tables, with the same id. */
[[db::atomic]] static int both(struct cell_call *call, int32_t id, cell_time near,
			       cell_time far)
{
	return near_insert(call, &(struct near){ id, near })
		       ?: far_insert(call, &(struct far){ id, far });
}

static void say(struct cell_call *call, int err)
{
	static const char *const rules[][2] = { { "near", "at" },
						{ "far", "id" },
						{ "far", "at" },
						{ "spread", "at, title" },
						{ "seen", "id" } };

	for (size_t i = 0; err && i < sizeof rules / sizeof *rules; i++)
		if (cell_error_violates(call, rules[i][0], rules[i][1])) {
			printf("%s(%s)\n", rules[i][0], rules[i][1]);
			return;
		}
	puts(err ? cell_error_text(call) : "ok");
}

/* With an argument it only makes its tables known to the node. */
int main(int argc, char **)
{
	struct cell_call *call = cell_open("far");

	if (argc > 1)
		return cell_exit(call, near_count(call, &(uint64_t){ 0 }));
	say(call, both(call, 1, 1, 1));
	say(call, far_insert(call, &(struct far){ 1, 2 }));
	say(call, far_insert(call, &(struct far){ 2, 1 }));
	say(call, both(call, 2, 2, 1));
	say(call, both(call, 2, 1, 1));
#ifndef POSTGRES
	for (int32_t id = 1; id <= 2; id++)
		say(call, spread_insert(call, &(struct spread){ CELL_TIME_MAX, id, "same" }));
	for (int i = 0; i < 2; i++)
		say(call, seen_insert(call, &(struct seen){ 1, CELL_TIME_MAX }));
#endif
	return cell_exit(call, 0);
}
