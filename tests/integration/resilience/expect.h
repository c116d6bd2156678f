/* A program of named cases: its arguments say which run. */
#pragma once

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPECT(claim)                                                                        \
	((claim) ? (void)0                                                                   \
		 : (printf("line %d: %s; last error: %s\n", __LINE__, #claim,                \
			   cell_error(call)->text),                                          \
		    exit(1)))
#define SAYS(words) (strstr(cell_error(call)->text, words) != NULL)

struct named_case {
	const char *name;
	void (*run)(struct cell_call *call);
};
#define CASE(name) { #name, name }

static inline int cases_run(const struct named_case *cases, char **names)
{
	struct cell_call *call = cell_open("cases");

	for (; *names; names++) {
		const struct named_case *it = cases;

		while (it->name && strcmp(it->name, *names) != 0)
			it++;
		EXPECT(it->name);
		it->run(call);
	}
	return cell_exit(call, 0);
}
