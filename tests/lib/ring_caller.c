/*
 * Empty calls over a ring, of the kinds that `cell call` does not make. METHOD is a full name.
 *
 *	ring_caller CELL METHOD         one idempotent call
 *	ring_caller CELL METHOD COUNT   so many one-way calls
 */
#include <cell/cell.h>
#include <stdlib.h>

#include <common.cell.h>

int main(int argc, char **argv)
{
	struct cell_method method = {
		.flags = CELL_METHOD_IDEMPOTENT,
		.in = &common_empty_type,
		.out = &common_empty_type,
	};
	struct common_empty nothing = { 0 };
	struct cell_ref ref = { 0 };
	struct cell_call *call;
	int err = 0;

	if (argc < 3)
		return 2;
	ref.cell = argv[1];
	method.name = method.full_name = argv[2];
	method.hash = cell_method_hash(argv[2]);
	call = cell_open("ring_caller");
	if (argc == 3)
		return cell_exit(call, cell_invoke(call, &ref, &method, &nothing, &nothing));
	for (long n = strtol(argv[3], NULL, 10); n > 0 && err == 0; n--)
		err = cell_post(call, &ref, &method, &nothing);
	return cell_exit(call, err);
}
