/* A cell. With arguments, it adds a row to its table, asks those cells, and ends. */
#include <cell/cell.h>
#include <ops.cell.h>
#include <stdio.h>

struct [[db::table]] mark {
	[[db::key]] int64_t id;
};

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("migrate");
	int err;

	if (argc == 1)
		return cell_exit(call, cell_loop_run(call));
	err = mark_put(call, &(struct mark){ .id = argc - 1 });
	for (int i = 1; !err && i < argc; i++)
		err = ops_health(cell_to(call, argv[i], 0), &(struct ops_health_report){ 0 });
	return cell_exit(call, err);
}
