#include "codegen.h"
#include "worker.h"

#include <cell/cell.h>

/* The manifest has memory for this many workers, and for the requests that wait. */
#define WORKERS_MAX 2
#define CALLS_MAX   32
/* Also for a caller without a deadline. */
#define WORK_TIMEOUT_MS 60000

static int generate_in_turn(struct cell_call *call, struct codegen *codegen,
			    const struct codegen_request *in, struct codegen_output *out)
{
	int r = 0;

	while (r == 0 && codegen->n_workers == WORKERS_MAX)
		r = condition_wait(&codegen->worker_ended, call);
	if (r < 0)
		return r;
	codegen->n_workers++;
	r = worker_ask(cell_within_ms(call, WORK_TIMEOUT_MS), in, out);
	codegen->n_workers--;
	condition_wake(&codegen->worker_ended);
	return r;
}

static int on_generate(struct cell_call *call, void *self, const struct codegen_request *in,
		       struct codegen_output *out)
{
	struct codegen *codegen = self;
	int r;

	if (codegen->n_calls == CALLS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d calls are in progress; try again later", CALLS_MAX);
	codegen->n_calls++;
	r = generate_in_turn(call, codegen, in, out);
	codegen->n_calls--;
	return r;
}

const struct codegen_handlers codegen_handlers = { .generate = on_generate };
