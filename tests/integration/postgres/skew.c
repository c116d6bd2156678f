/* A commit that has read x and writes y is slow. Another one changes x. Then y is scanned. */
#include <cell/cell.h>

#include <stdio.h>

struct [[postgres::table]] x {
	[[postgres::key]] int64_t id;
};

struct [[postgres::table]] y {
	[[postgres::key]] int64_t id;
};

[[postgres::query("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")]] int
sleepers(struct cell_call *call, int64_t *ret);

static struct cell_event slow_done;
static uint64_t n_x, n_y;

[[postgres::atomic]] static int slow(struct cell_call *call)
{
	return x_count(call, &n_x) ?: y_put(call, &(struct y){ 1 });
}

[[postgres::atomic]] static int look(struct cell_call *call)
{
	return y_count(call, &n_y);
}

static void slow_run(struct cell_call *call, void *ret)
{
	*(int *)ret = slow(call);
	cell_event_set(&slow_done);
}

int main(void)
{
	struct cell_call *call = cell_open("skew");
	int r, slow_result = 1;
	int64_t n = 0;

	r = cell_spawn_task(call, slow_run, &slow_result);
	while (r == 0 && !n && slow_result == 1)
		r = sleepers(call, &n);
	if (r == 0)
		r = x_put(call, &(struct x){ 1 }) ?: look(call) ?: cell_event_wait(call, &slow_done);
	printf("x=%d y=%d\n", (int)n_x, (int)n_y);
	return cell_exit(call, r ?: slow_result);
}
