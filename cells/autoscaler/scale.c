#include "scale.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A figure this near to its target changes nothing. */
#define TOLERANCE 0.1
/* One period multiplies the count by this at most, or adds so many: three make it tenfold. */
#define GROWTH_FACTOR 2.5
#define GROWTH_MIN    4
/* An instance that uses this much of its one CPU hides how much more is asked of it. */
#define SATURATED_PERCENT 90

#define REASON(decision, ...)                                                                \
	((void)snprintf((decision)->reason, sizeof(decision)->reason, __VA_ARGS__))

uint64_t scale_period_ms(const struct deploy_scaling *scaling)
{
	return scaling->period_ms ? scaling->period_ms : SCALE_PERIOD_MS;
}

static uint32_t growth_limit(uint32_t count)
{
	uint32_t grown = (uint32_t)ceil(count * GROWTH_FACTOR);

	return grown > count + GROWTH_MIN ? grown : count + GROWTH_MIN;
}

/*
 * Instances that are not ready count as idle for growing, and as on target for shrinking. So
 * neither a start nor a crash makes the count run away.
 */
static uint32_t wanted_by(double ratio, const struct scale_sample *sample)
{
	uint32_t ready = sample->ready < sample->count ? sample->ready : sample->count;
	double needed = ceil(fmin(ratio, 1e6) * ready - 1e-9);

	if (fabs(ratio - 1) <= TOLERANCE)
		return sample->count;
	if (ratio > 1)
		return (uint32_t)fmin(fmax(needed, sample->count), UINT32_MAX / 4);
	return (uint32_t)needed + (sample->count - ready);
}

static struct autoscaler_input *input_add(struct scale_decision *decision,
					  const struct scale_sample *sample, const char *name,
					  double target, bool is_known, double value)
{
	struct autoscaler_input *input = &decision->inputs[decision->n_inputs++];

	*input = (struct autoscaler_input){ .name = name, .target = target, .missing = true };
	if (!is_known || !isfinite(value) || value < 0)
		return input;
	input->missing = false;
	input->value = value;
	input->wanted = wanted_by(value / target, sample);
	return input;
}

static void inputs_read(struct scale_decision *decision, const struct deploy_scaling *scaling,
			const struct scale_sample *sample)
{
	const struct load *load = sample->load;
	bool is_known = load->measured_ms > 0 && sample->ready > 0;
	double ms = is_known ? (double)load->measured_ms : 1;
	struct autoscaler_input *input;

	if (scaling->cpu_percent) {
		input = input_add(decision, sample, "cpu", scaling->cpu_percent, is_known,
				  (double)load->cpu_us / 10 / ms);
		if (input->wanted > sample->count &&
		    fabs(input->value - 100) <= 100 - SATURATED_PERCENT)
			input->wanted = growth_limit(sample->ready);
	}
	if (scaling->memory_bytes)
		(void)input_add(decision, sample, "memory", (double)scaling->memory_bytes,
				is_known, load->memory_bytes_ms / ms);
	if (scaling->p99_us) {
		input = input_add(decision, sample, "p99", (double)scaling->p99_us, is_known,
				  (double)latency_quantile(&load->response, 0.99) / 1000);
		/* Latency does not fall in proportion, so it frees a tenth at a time. */
		if (!input->missing && input->wanted < sample->count && load->calls)
			input->wanted = sample->count - (input->value < input->target / 2
								 ? (sample->count + 9) / 10
								 : 0);
	}
	if (scaling->calls)
		(void)input_add(decision, sample, "calls", scaling->calls, is_known,
				load->in_flight_ms / ms);
	if (scaling->metric_target > 0)
		(void)input_add(decision, sample, "", scaling->metric_target,
				is_known && load->has_metric,
				load->metric * 1000 / (double)sample->period_ms /
					sample->ready);
}

/* The largest wins. */
static void recommend(struct scale_decision *decision, const struct deploy_scaling *scaling,
		      const struct scale_sample *sample)
{
	const struct autoscaler_input *largest = NULL, *missing = NULL;
	bool is_called = sample->load->calls || sample->load->in_flight_ms > 0;

	for (size_t i = 0; i < decision->n_inputs; i++) {
		const struct autoscaler_input *input = &decision->inputs[i];

		if (input->missing)
			missing = input;
		else if (!largest || input->wanted > largest->wanted)
			largest = input;
	}
	if (missing && (!largest || largest->wanted <= sample->count)) {
		REASON(decision, "%s was not measured",
		       missing->name[0] ? missing->name : scaling->metric);
	} else if (largest && !is_called && !scaling->min && largest->wanted <= 1) {
		decision->wanted = 0;
		REASON(decision, "nobody calls it");
	} else if (largest) {
		decision->wanted = largest->wanted ? largest->wanted : 1;
		REASON(decision, "%s is at %.0f %% of its target",
		       largest->name[0] ? largest->name : scaling->metric,
		       100 * largest->value / largest->target);
	}
}

/* Note WANTED, and return the highest recommendation within COOLDOWN_MS. */
static struct scale_mark remember(struct scale_memory *memory, uint32_t wanted,
				  uint64_t cooldown_ms, uint64_t now_ms)
{
	struct scale_mark *marks = memory->marks;

	while (memory->n && marks[memory->n - 1].wanted <= wanted)
		memory->n--;
	/* Without room, the last one stands for this one too: that errs on the large side. */
	if (memory->n < SCALE_MARKS_MAX)
		marks[memory->n++].wanted = wanted;
	marks[memory->n - 1].at_ms = now_ms;
	while (memory->n > 1 && now_ms - marks[0].at_ms >= cooldown_ms)
		memmove(marks, marks + 1, --memory->n * sizeof *marks);
	return marks[0];
}

/* A rule makes COUNT the result. */
__attribute__((format(printf, 3, 4))) static void limit(struct scale_decision *decision,
							uint32_t count, const char *format,
							...)
{
	size_t len = strlen(decision->reason);
	va_list args;

	decision->result = count;
	va_start(args, format);
	(void)vsnprintf(decision->reason + len, sizeof decision->reason - len, format, args);
	va_end(args);
}

struct scale_decision scale_decide(struct scale_memory *memory,
				   const struct deploy_scaling *scaling,
				   const struct scale_sample *sample, uint64_t now_ms)
{
	uint64_t cooldown_ms =
		scaling->cooldown_ms ? scaling->cooldown_ms : SCALE_COOLDOWN_MS;
	uint32_t count = sample->count;
	struct scale_decision decision = { .count = count,
					   .measured = sample->ready,
					   .wanted = count };
	struct scale_mark highest;

	inputs_read(&decision, scaling, sample);
	recommend(&decision, scaling, sample);
	/* The count that it finds was wanted until now. */
	if (memory->n == 0)
		(void)remember(memory, count, cooldown_ms, now_ms - sample->period_ms);
	highest = remember(memory, decision.wanted, cooldown_ms, now_ms);
	decision.result = decision.wanted;
	if (decision.wanted > growth_limit(count))
		limit(&decision, growth_limit(count), "; it grows to %u at most in a period",
		      growth_limit(count));
	else if (decision.wanted < count && sample->is_rolling)
		limit(&decision, count, "; nothing shrinks during a rollout");
	else if (decision.wanted < count && highest.wanted > decision.wanted)
		limit(&decision, highest.wanted < count ? highest.wanted : count,
		      "; the cooldown lasts %" PRIu64 " s more",
		      (highest.at_ms + cooldown_ms - now_ms + 999) / 1000);
	if (decision.result > scaling->max)
		limit(&decision, scaling->max, "; the maximum is %u", scaling->max);
	if (decision.result < scaling->min)
		limit(&decision, scaling->min, "; the minimum is %u", scaling->min);
	return decision;
}
