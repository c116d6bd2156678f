/* A cell with each kind of state. */
#include <cell/cell.h>
#include <cell/jobs.h>

[[cell::service("keeper")]];

struct [[db::table]] note {
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "gossip")]] visit {
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "raft")]] account {
	[[db::key]] uint64_t id;
};

struct [[cell::message, stream::topic("orders", replicate = "raft")]] placed {
	uint64_t id;
};

struct [[cell::message, stream::topic("clicks", replicate = "local")]] clicked
{
	uint64_t id;
};

[[jobs::task(retries = 0)]]
static int mail(struct cell_call *call, const struct placed *in)
{
	return cell_refuse(call, CELL_INTERNAL, "no stamp for %d", (int)in->id);
}

[[cell::handler]]
static int fill(struct cell_call *call, const struct placed *in)
{
	return note_put(call, &(struct note){ .id = in->id }) ?: placed_publish(call, in);
}

[[cell::handler]]
static int click(struct cell_call *call, const struct clicked *in)
{
	return clicked_publish(call, in);
}
