/* A cell with a raft table, and no route. */
#include <cell/cell.h>

[[cell::service("notes")]];

struct [[cell::message, db::table(replicate = "raft")]] note { [[db::key]] uint64_t id; };

[[cell::handler]]
static int add(struct cell_call *call, const struct note *in)
{
	return note_put(call, in);
}
