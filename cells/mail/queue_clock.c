#include "queue_clock.h"

#include <cell/internal/mesh_clock.h>

static struct mesh_clock mesh;

int queue_clock_open(struct cell_call *root, struct cell_call *call)
{
	return mesh_clock_start(&mesh, root) ?: mesh_clock_await(&mesh, call);
}

cell_time queue_clock_now(void)
{
	return mesh_clock_earliest(&mesh);
}
