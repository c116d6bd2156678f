/*
 * A cell's own metrics, for its handler of Metrics.Collect in proto/ops_metrics.proto.
 * cells/cache/metrics.c is a small example. Nothing here waits.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <ops_metrics.cell.h>

/* A reply that is being filled. */
struct samples {
	struct cell_call *call;
	struct ops_sample_list *out;
	int err; /* the first failure, which the handler returns */
};

/* Returns 0, or CELL_PERMISSION_DENIED if the peer of CALL may not collect metrics. */
static inline int samples_begin(struct samples *samples, struct cell_call *call,
				struct ops_sample_list *out)
{
	const struct cell_peer *peer = cell_call_peer(call);

	*samples = (struct samples){ .call = call, .out = out };
	if (peer->is_owner ||
	    (!peer->is_outside && facts_have_role(facts_of_caller(call), ROLE_COLLECTOR)))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner and its telemetry may collect metrics");
}

/* The labels of SAMPLE are copied. Its name and help must be static. */
static inline void samples_add(struct samples *samples, struct ops_sample sample)
{
	struct cell_arena *arena = cell_arena(samples->call);
	const char **labels = cell_arena_calloc(arena, sample.n_labels + 1, sizeof *labels);
	bool is_copied = labels;

	for (size_t i = 0; is_copied && i < sample.n_labels; i++) {
		labels[i] = cell_arena_strdup(arena, sample.labels[i] ?: "");
		is_copied = labels[i];
	}
	if (!is_copied)
		samples->err = no_memory(cell_error_slot(samples->call), "%s", sample.name);
	sample.labels = labels;
	if (!samples->err)
		samples->err = cell_append(samples->call, samples->out->n_samples,
					   samples->out->samples, sample);
}

/*
 * Add a sample of the metric cell_NAME. KIND is COUNTER, GAUGE or MAXIMUM. Each label follows
 * as its name and its value.
 */
#define SAMPLE(samples, KIND, NAME, HELP, VALUE, ...)                                        \
	do {                                                                                 \
		const char *const labels_[] = { NULL, __VA_ARGS__ };                         \
                                                                                             \
		samples_add(samples,                                                         \
			    (struct ops_sample){                                             \
				    .name = "cell_" NAME,                                    \
				    .kind = OPS_SAMPLE_KIND_##KIND,                          \
				    .help = (HELP),                                          \
				    .n_labels = sizeof labels_ / sizeof *labels_ - 1,        \
				    .labels = labels_ + 1,                                   \
				    .value = (double)(VALUE),                                \
			    });                                                              \
	} while (0)
