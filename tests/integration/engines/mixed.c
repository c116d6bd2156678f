/* A transaction over two engines. With HIDDEN, the compiler cannot see that. */
#include <cell/cell.h>

struct [[db::table]] near { [[db::key]] int64_t id; };
struct [[sqlite::table(prefix = "far")]] distant { [[sqlite::key]] int64_t id; };

static int second_put(struct cell_call *call)
{
	return far_put(call, &(struct distant){ 1 });
}

#ifndef HIDDEN
[[db::atomic]]
#endif
static int both_put(struct cell_call *call, [[maybe_unused]] void *userdata)
{
	return near_put(call, &(struct near){ 1 }) ?: second_put(call);
}

int main(int argc, char **)
{
	struct cell_call *call = cell_open("mixed");

	if (argc > 1)
		return cell_exit(call, both_put(call, NULL));
	return cell_exit(call, cell_atomically(call, both_put, NULL));
}
