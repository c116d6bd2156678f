/* The last release wrote the locks beside this file. */
#include <cell/cell.h>

struct job {
	uint8_t id[4];
	int32_t size;
};

struct [[cell::service("jobs"), dht::announce(ttl = "5m", data = "eu")]] jobs {
	int unused;
};

[[cell::handler, coord::rate_limit(5), coord::leader_only]]
static int tick(struct cell_call *call)
{
	return call ? 0 : CELL_INTERNAL;
}

[[coord::rate_limit(5, per = "1m", name = "{size}"), coord::once("job-{id}"),
  coord::mutex(wait = false), db::atomic]]
int work(struct cell_call *call, const struct job *in)
{
	return call && in ? 0 : CELL_INTERNAL;
}
