/* A user's cell that asks the gateway for a signature. The story sets NAME. */
#include <cell/cell.h>
#include <mesh.cell.h>

static int sign(struct cell_call *call, void *, const struct mesh_signed *in,
		struct mesh_signed *out)
{
	return mesh_sign(call, in, out);
}

int main(void)
{
	static const struct mesh_handlers handlers = { .sign = sign };
	struct cell_call *call = cell_open(NAME);

	return cell_exit(call, cell_serve(call, &mesh_service, &handlers, NULL)
				       ?: cell_loop_run(call));
}
