/* squares FIRST N: buy N squares, and count the right and the wrong ones. The story sets NAME and POLICY. */
#include "messages.h"

#include <cell/market.h>
#include <stdio.h>
#include <stdlib.h>

#define N_MAX 100000

[[market::buy("math", POLICY)]]
int math_square(struct cell_call *call, const struct number *in, struct number *out);

int main(int, char **argv)
{
	static struct number inputs[N_MAX], outputs[N_MAX];
	static int results[N_MAX];
	struct cell_call *call = cell_open(NAME);
	const size_t n = strtoul(argv[2], NULL, 10);
	size_t n_right = 0, n_done = 0;
	int err;

	cell_assert(n <= N_MAX);
	for (size_t i = 0; i < n; i++)
		inputs[i].value = atol(argv[1]) + (int64_t)i;
	err = market_map(call, math_square, n, inputs, outputs, results);
	for (size_t i = 0; i < n; i++) {
		n_done += !results[i];
		n_right += !results[i] && outputs[i].value == inputs[i].value * inputs[i].value;
	}
	printf("%zu right, %zu wrong\n", n_right, n_done - n_right);
	return cell_exit(call, err);
}
