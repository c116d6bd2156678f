/* Each request keeps its instance for 20 ms. */
#include <cell/cell.h>
#include <stdlib.h>
#include <unistd.h>

[[cell::service("report")]];

struct [[cell::message]] spot {
	const char *node;
};

[[cell::handler, http::get("/report", public = true)]]
static int make(struct cell_call *, struct spot *out)
{
	usleep(20000);
	out->node = getenv("CELL_NODE");
	return 0;
}
