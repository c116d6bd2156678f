/* Calls and storage that other meshes sell. See market-macros(7). */
#pragma once

#include <cell/cell.h>
#include <cell/hook.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Call FUNCTION(call, &INPUTS[i], &OUTPUTS[i]) for each i below N, 16 at a time, and wait for
 * all. The outputs live in CALL. Returns 0 or the first error, after which no call begins.
 * RESULTS is NULL, or gets the result of each: CELL_CANCELLED for one that has not begun.
 */
#define market_map(call, function, n, inputs, outputs, results)                              \
	((void)sizeof((function)((call), (inputs), (outputs))),                              \
	 cell_market_map((call), (cell_market_fn *)(function), (n), (inputs),                \
			 sizeof *(inputs), (outputs), sizeof *(outputs), (results)))

/* --- what generated code calls --- */

/* Static. The members are those of Policy in market.proto. */
struct cell_market_policy {
	const char *name, *capability;
	uint64_t budget, max_price;
	uint32_t latency_ms, timeout_ms;
	const void *reserved[2];
};

/* Static. It buys METHOD; without one, each call to the cell with the policy's name. */
struct cell_market_client {
	struct cell_hook hook; /* CELL_MARKET_HOOK */
	const struct cell_method *method;
	struct cell_market_policy policy;
	uint32_t agree;
};

/* It stands inside the hooks of resilience and of tests. */
#define CELL_MARKET_HOOK                                                                     \
	{ .linked = CELL_HOOK_RECORD,                                                        \
	  .order = 950,                                                                      \
	  .wants = cell_market_wants,                                                        \
	  .around = cell_market_around }

bool cell_market_wants(const struct cell_hook *hook, struct cell_call *call,
		       const struct cell_outgoing *outgoing);
int cell_market_around(const struct cell_hook *hook, struct cell_call *call,
		       struct cell_outgoing *outgoing);

typedef int cell_market_fn(struct cell_call *call, const void *in, void *out);
int cell_market_map(struct cell_call *call, cell_market_fn *function, size_t n,
		    const void *inputs, size_t input_size, void *outputs, size_t output_size,
		    int *results);

int cell_market_put(struct cell_call *call, const struct cell_market_policy *policy,
		    const void *bytes, size_t len, uint64_t seconds, const char **ret_lease);
int cell_market_get(struct cell_call *call, const char *lease, struct cell_bytes *ret_bytes);

#ifdef __cplusplus
}
#endif
