/*
 * The main() of the test program, which `cell ai review` links and runs in the sandbox:
 *
 *	PROGRAM                   only shows that it can start
 *	PROGRAM SYMBOL INPUTS     calls SYMBOL with values for the description INPUTS
 *	PROGRAM LIBRARY           calls RUNNER_TEST of that shared object
 *
 * It prints RUNNER_PREFIX and a JSON object with `outcome`, `input`, `status` and `output`.
 * Its `unavailable` counts the inputs that needed a node, which the sandbox lacks.
 */
#pragma once

#define RUNNER_PREFIX "cell-ai-result:"
#define RUNNER_TEST   "cell_ai_test"

#define RUNNER_ROUNDS 1500
/* For one input, or for one written test. */
#define RUNNER_CPU_S      2
#define RUNNER_MEMORY_MIB 512

enum runner_outcome {
	RUNNER_NOT_LOADED,
	RUNNER_PASSED,
	RUNNER_FAILED,
	RUNNER_TOO_SLOW,
	RUNNER_TOO_LARGE,
};

/* The linker's --wrap puts it in the place of the program's own main(). */
int cell_ai_main(int argc, char **argv) __asm__("__wrap_main");
