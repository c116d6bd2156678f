/* market_map(): each of a few branches takes the next input until none is left. */
#include "market.h"

#include <cell/extend.h>
#include <cell/origin.h>

#define N_BRANCHES 16

struct map {
	cell_market_fn *function;
	const char *inputs;
	char *outputs;
	int *results;
	size_t input_size, output_size, n, next;
	struct cell_error error; /* the first one */
};

static int branch_run(struct cell_call *call, void *userdata)
{
	struct map *map = userdata;

	while (map->next < map->n && !map->error.code) {
		const size_t i = map->next++;
		const int err = map->function(call, map->inputs + i * map->input_size,
					      map->outputs + i * map->output_size);

		if (map->results)
			map->results[i] = err;
		if (err && !map->error.code)
			(void)cell_fail(&map->error, err, "input %zu: %s", i,
					cell_error(call)->text);
	}
	return 0;
}

int cell_market_map(struct cell_call *call, cell_market_fn *function, size_t n,
		    const void *inputs, size_t input_size, void *outputs, size_t output_size,
		    int *results)
{
	struct map map = { .function = function,
			   .inputs = inputs,
			   .outputs = outputs,
			   .results = results,
			   .input_size = input_size,
			   .output_size = output_size,
			   .n = n };
	struct cell_branch *branches[N_BRANCHES];
	size_t n_branches = 0;

	for (size_t i = 0; results && i < n; i++)
		results[i] = CELL_CANCELLED;
	/* A branch has no transaction, so it would not refuse the purchase. */
	if (cell_txn_depth(call))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "market_map() cannot run in a transaction");
	for (; n_branches < N_BRANCHES && n_branches < n; n_branches++) {
		branches[n_branches] = cell_branch_start(call, branch_run, &map);
		if (!branches[n_branches]) {
			map.error = *cell_error(call);
			break;
		}
	}
	for (size_t i = 0; i < n_branches; i++) {
		const int err = cell_branch_join(call, branches[i]);

		if (err && !map.error.code)
			(void)cell_fail(&map.error, err, "%s", cell_status_name(err));
	}
	if (map.error.code)
		return cell_refuse_as(call, CELL_ORIGIN_OTHER, map.error.code, "%s",
				      map.error.text);
	return 0;
}
