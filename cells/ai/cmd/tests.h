/* Builds the program with sanitizers, and runs tests on it in the sandbox. All block. */
#pragma once

#include "tools.h"

#define TEST_NOT_COMPILED 1

struct tests {
	struct tools *tools;
	const char *memory;     /* the sandbox's limit for the program */
	const char **preludes;  /* of each unit: the text before a written test; or NULL */
	unsigned n_unavailable; /* inputs of the last run that needed a node */
};

/* Build the test program, and check that it starts. */
int tests_open(struct tests *tests, struct tools *tools);

/* Call FUNCTION with generated inputs, and put the result into its record. */
int tests_run_inputs(struct tests *tests, struct function *function);

/* The same for a written test. Returns 0, TEST_NOT_COMPILED or the command's error. */
int tests_run_written(struct tests *tests, struct function *function, const char *statements);
