/* image: makes smaller copies of the images in buckets. See cell-image(8). */
#include "state.h"
#include "worker.h"

#include <cell/cell.h>
#include <string.h>

static int serve(struct cell_call *call, struct converter *converter)
{
	int r = cell_serve(call, &image_service, &image_handlers, converter);

	if (r < 0)
		return r;
	r = image_metrics_serve(call, converter);
	if (r < 0)
		return r;
	r = cell_provide_kit(call, &image_kit, NULL);
	if (r < 0)
		return r;
	return cell_loop_run(call);
}

int main(int argc, char **argv)
{
	static struct converter converter;
	struct cell_call *call;
	int exit_code;

	if (argc == 3 && strcmp(argv[1], WORKER_OPTION) == 0)
		return worker_main(argv[2]);
	call = cell_open("image");
	exit_code = cell_exit(call, serve(call, &converter));
	cell_arena_deinit(&converter.names);
	return exit_code;
}
