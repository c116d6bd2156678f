/* For deploy.bats, which also builds it with a raft table. */
#include <cell/cell.h>

[[cell::service("marks")]];

struct [[cell::message, sqlite::table, sqlite::crud]] mark {
	[[sqlite::key]] int64_t id;
	int32_t stars;
};

[[sqlite::migration(1)]] int double_first(struct cell_call *call)
{
	struct mark mark;
	int err = mark_get(call, 1, &mark);

	if (err)
		return err;
	mark.stars *= 2;
	return mark_put(call, &mark);
}
