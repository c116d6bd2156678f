/*
 * Takes our breaker through histories on stdin, and fails at the first step that differs:
 *
 *	new FAILURES PROBES OPEN_MS
 *	wait MS 0 STATE
 *	begin ID IS_ADMITTED STATE
 *	end ID VERDICT STATE
 */
#include "resilience/client/rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define IDS_MAX 1000

int main(void)
{
	static const char *const names[] = { "closed", "open", "half-open" };
	unsigned long n_histories = 0, n_lines = 0, n_changes = 0;
	uint64_t now_ns = 0, generations[IDS_MAX];
	struct circuit circuit = { 0 };
	char what[16], state[16];
	unsigned a, b;

	while (scanf("%15s %u %u %15s", what, &a, &b, state) == 4 && a < IDS_MAX) {
		const uint64_t before = circuit.generation;
		bool agrees = true;

		n_lines++;
		if (strcmp(what, "new") == 0) {
			circuit =
				(struct circuit){ a, b,
						  .open_ns = strtoul(state, NULL, 10) * MS };
			n_histories++;
			continue;
		}
		if (strcmp(what, "wait") == 0) {
			now_ns += a * MS;
		} else if (strcmp(what, "begin") == 0) {
			agrees = circuit_admit(&circuit, now_ns) == b;
			generations[a] = circuit.generation;
		} else {
			circuit_judge(&circuit, generations[a], b, now_ns);
		}
		if (!agrees || strcmp(names[circuit_state(&circuit, now_ns)], state) != 0) {
			printf("line %lu differs: %s %u %u %s\n", n_lines, what, a, b, state);
			return 1;
		}
		n_changes += circuit.generation - before;
	}
	printf("%lu histories agree, with %lu changes of state\n", n_histories, n_changes);
	return !feof(stdin);
}
