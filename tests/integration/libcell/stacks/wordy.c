/* A cell that takes the name of each greeting for its health. */
#include "greeter.cell.h"

#include <cell/cell.h>

static int greet(struct cell_call *call, void *, const struct greeter_hello *in,
		 struct greeter_greeting *)
{
	cell_set_health(call, in->name);
	return 0;
}

int main(void)
{
	static const struct greeter_handlers handlers = { .greet = greet };
	struct cell_call *call = cell_open("wordy");
	const int err = cell_serve(call, &greeter_service, &handlers, NULL);

	return cell_exit(call, err ?: cell_loop_run(call));
}
