/* A cell that calls throwing.cc. It waits within that library for the name "within". */
#include "greeter.cell.h"

#include <cell/cell.h>
#include <string.h>

int rethrow(int number, void (*wait)(void *), void *call);

static void nothing(struct cell_call *, void *)
{
}

/* Beside another task, so that the stacks switch. */
static void wait_briefly(void *call)
{
	if (call && cell_spawn_task(call, nothing, NULL) == 0)
		(void)cell_sleep_ms(call, 20);
}

static int greet(struct cell_call *call, void *, const struct greeter_hello *in,
		 struct greeter_greeting *)
{
	(void)rethrow(1, wait_briefly, strcmp(in->name, "within") == 0 ? call : NULL);
	wait_briefly(call);
	return 0;
}

int main(void)
{
	static const struct greeter_handlers handlers = { .greet = greet };
	struct cell_call *call = cell_open("hiding");

	return cell_exit(call, cell_serve(call, &greeter_service, &handlers, NULL) ?: cell_loop_run(call));
}
