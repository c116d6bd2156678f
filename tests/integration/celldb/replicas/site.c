/* A cell with a raft table and a gossip table, and a handler for each. */
#include <cell/cell.h>

[[cell::service("site")]];

struct [[db::table(replicate = "raft")]] user {
	[[db::key]] uint64_t id;
	/* more */
};

struct [[db::table(replicate = "gossip")]] page {
	[[db::key]] uint64_t id;
};

[[cell::handler]] static int join(struct cell_call *call)
{
	return user_put(call, &(struct user){ .id = 1 });
}

[[cell::handler]] static int view(struct cell_call *call)
{
	return page_put(call, &(struct page){ .id = 1 });
}
