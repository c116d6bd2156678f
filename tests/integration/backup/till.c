/* A program whose outbox is in SQLite. */
#include <cell/cell.h>

[[cell::service("till")]];

struct [[cell::message, stream::topic("coins")]] coin { int64_t n; };
struct [[sqlite::table]] drawer { [[sqlite::key]] int64_t id; };

/* It adds N entries to the outbox. */
[[cell::handler, sqlite::atomic]]
static int pay(struct cell_call *call, const struct coin *in)
{
	int err = drawer_put(call, &(struct drawer){ in->n });

	for (int64_t i = 0; !err && i < in->n; i++)
		err = coin_publish(call, &(struct coin){ i });
	return err;
}
