/* A cell with a route, and the topic TOPIC, which also names its mode. */
#include <cell/cell.h>

[[cell::service("news")]];

struct [[cell::message, stream::topic("TOPIC", replicate = "TOPIC")]] item {
	uint64_t id;
};

[[cell::handler, http::get("/TOPIC", public = true)]]
static int add(struct cell_call *call)
{
	return item_publish(call, &(struct item){ .id = 1 });
}
