/* Writes twice under one fence, and runs the shell command ARGV[1] in between. */
#include <cell/cell.h>
#include <cell/extend.h>

#include <stdlib.h>

struct [[sqlite::table]] note {
	[[sqlite::key]] int64_t id;
};

static bool is_held(const void *lock)
{
	return lock != NULL;
}

static const struct cell_table_fence_kind kind = {
	.store = "coord", .name = "mutex", .leap_advice = "", .is_held = is_held
};

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("shop");
	struct cell_table_fence *fence = cell_table_fence_new(call, &kind, "", "notes", 1);
	struct note note = { .id = 1 };
	int err;

	if (argc != 2 || !fence || cell_table_fence_enter(call, fence))
		return 2;
	err = note_put(call, &note);
	if (!err && system(argv[1]) != 0)
		err = cell_refuse(call, CELL_INTERNAL, "the command has failed");
	if (!err)
		err = note_put(call, &note);
	cell_table_fence_leave(call, fence);
	cell_table_fence_free(fence);
	return cell_exit(call, err);
}
