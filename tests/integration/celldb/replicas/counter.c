/* A counter that all nodes share. */
#include <cell/cell.h>

struct [[cell::service("counter"), db::persist(replicate = "raft")]] counter
{
	uint64_t n;
};
struct [[cell::message]] total {
	uint64_t n;
};

[[cell::handler]] static int add(struct cell_call *call, struct counter *counter,
				 struct total *out)
{
	(void)call;
	out->n = ++counter->n;
	return 0;
}
