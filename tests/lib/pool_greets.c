/*
 * usage: pool_greets [CELL]
 * Greets through a pool of greeters: for each line of standard input one greeting, and then a
 * line that names the nodes whose instances are members now.
 */
#include "greeter.cell.h"

#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

static const struct cell_method *greet_method(void)
{
	for (size_t i = 0; i < greeter_service.n_methods; i++)
		if (strcmp(greeter_service.methods[i].name, "Greet") == 0)
			return &greeter_service.methods[i];
	return NULL;
}

static int print_members(struct cell_pool *pool, struct cell_call *call)
{
	const struct greeter_hello hello = { .name = "all" };
	struct cell_pool_result *results;
	int n = cell_pool_broadcast(pool, call, greet_method(), &hello, &results);

	if (n == CELL_UNAVAILABLE)
		n = 0;
	for (int i = 0; i < n; i++)
		printf(" %s", results[i].err ? results[i].text : results[i].node);
	printf("\n");
	(void)fflush(stdout);
	return n < 0 ? n : 0;
}

int main(int argc, char **argv)
{
	const char *cell = argc > 1 ? argv[1] : "greeter";
	struct cell_call *call = cell_open("pool_greets");
	struct cell_pool *pool = cell_pool_open(call, cell, CELL_POOL_ROUND_ROBIN);
	int err = pool ? 0 : cell_error(call)->code;
	char line[64];

	while (!err && cell_wait_readable(call, 0) == 0 && fgets(line, sizeof line, stdin)) {
		const struct greeter_hello hello = { .name = "Ada" };
		struct cell_call *next = cell_pool_next(pool, call);
		struct greeter_greeting greeting;

		if (next && greeter_greet(next, &hello, &greeting) == 0)
			printf("%s", greeting.text);
		else
			printf("%s", cell_status_name(cell_error(call)->code));
		err = print_members(pool, call);
	}
	cell_pool_close(pool);
	return cell_exit(call, err);
}
