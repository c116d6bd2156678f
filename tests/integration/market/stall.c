/* A seller whose offers are marks in its schema, as in other languages. */
#include "stall.cell.h"

#include <cell/cell.h>

static int twice(struct cell_call *call, void *, const struct stall_number *in,
		 struct stall_number *out)
{
	if (!in->n)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the number is missing");
	out->n = 2 * in->n;
#ifdef MISCOUNTS
	out->n++;
#endif
#ifdef GARBLES
	out->note = "\xff";
#endif
	return 0;
}

int main(void)
{
	static const struct stall_handlers handlers = { .twice = twice };
	struct cell_call *call = cell_open("stall");

	return cell_exit(call, cell_serve(call, &stall_service, &handlers, NULL)
				       ?: cell_loop_run(call));
}
