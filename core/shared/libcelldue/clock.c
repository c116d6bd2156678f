#include <cell/internal/due_worker.h>

#include <assert.h>
#include <cell/internal/due.h>
#include <cell/internal/mesh_clock.h>

static_assert(DUE_SKEW_US == 2 * MESH_CLOCK_TOLERANCE_US, "one clock may err to each side");

static struct mesh_clock mesh;

int due_clock_open(struct cell_call *root, struct cell_call *call)
{
	return mesh_clock_start(&mesh, root) ?: mesh_clock_await(&mesh, call);
}

cell_time due_clock_now(void)
{
	const cell_time own = cell_time_now();
	const cell_time earliest = mesh_clock_earliest(&mesh);

	return earliest < own ? earliest : mesh_clock_latest(&mesh);
}

cell_time due_clock_earliest(void)
{
	return mesh_clock_earliest(&mesh);
}

bool due_clock_is_known(void)
{
	return mesh.is_known;
}
