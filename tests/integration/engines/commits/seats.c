/* A query that stays outside the transaction around it. */
#include <cell/cell.h>

struct [[postgres::table]] seat {
	[[postgres::key]] int64_t id;
};

[[postgres::query("SELECT count(*) FROM seat")]]
int taken(struct cell_call *call, int64_t *ret);
[[postgres::query("SELECT count(id) FROM seat", atomic = true)]]
int taken_now(struct cell_call *call, int64_t *ret);

[[postgres::atomic]] static int look(struct cell_call *call, bool is_outside)
{
	int64_t n;

	return is_outside ? taken(call, &n) : taken_now(call, &n);
}

int main(int argc, char **)
{
	struct cell_call *call = cell_open("seats");
	int64_t n;

	return cell_exit(call, taken(call, &n) ?: look(call, argc > 1) ?: look(call, argc > 1));
}
