/*
 * Empty calls over a ring, of the kinds that `cell call` does not make. METHOD is a full
 *name.
 *
 *	ring_caller CELL METHOD                 one idempotent call
 *	ring_caller CELL METHOD COUNT           so many one-way calls
 *	ring_caller CELL METHOD payload BYTES   one call with so many zeros in shared memory
 */
#include <cell/cell.h>
#include <cell/payload.h>
#include <stdlib.h>

#include <common.cell.h>
#include <google/protobuf/wrappers.cell.h>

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
	if (argc == 5) {
		struct cell_payload *payload =
			cell_payload_new(call, strtoul(argv[4], NULL, 10));

		method.in = &protobuf_bytes_value_type;
		err = payload ? cell_invoke_payload(call, &ref, &method, payload, &nothing)
			      : cell_error(call)->code;
		cell_payload_free(payload);
		return cell_exit(call, err);
	}
	for (long n = strtol(argv[3], NULL, 10); n > 0 && err == 0; n--)
		err = cell_post(call, &ref, &method, &nothing);
	return cell_exit(call, err);
}
