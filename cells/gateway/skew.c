#include "skew.h"

#include <cell/internal/mesh_clock.h>
#include <stdio.h>
#include <stdlib.h>

int64_t skew_offset(int64_t time_us, int64_t asked_us, int64_t answered_us, int64_t own_us)
{
	if (own_us < time_us - answered_us)
		return time_us - answered_us;
	if (own_us > time_us - asked_us)
		return time_us - asked_us;
	return own_us;
}

static int offset_order(const void *a, const void *b)
{
	const struct skew_clock *x = a, *y = b;

	return (x->offset_us > y->offset_us) - (x->offset_us < y->offset_us);
}

static int64_t distance_us(const struct skew_clock *a, const struct skew_clock *b)
{
	return llabs(a->offset_us - b->offset_us);
}

const char *skew_span_print(char text[static SKEW_SPAN_SIZE], int64_t span_us)
{
	const long long seconds = (span_us + CELL_TIME_SECOND / 2) / CELL_TIME_SECOND;
	const long long minutes = (seconds + 30) / 60;

	if (minutes < 10)
		(void)snprintf(text, SKEW_SPAN_SIZE, "%llds", seconds);
	else
		(void)snprintf(text, SKEW_SPAN_SIZE, "%lldh %lldm", minutes / 60,
			       minutes % 60);
	return text;
}

size_t skew_count_agreeing(const struct skew_clock *clocks, size_t n, int64_t offset_us)
{
	size_t n_agreeing = 0;

	for (size_t i = 0; i < n; i++)
		if (llabs(clocks[i].offset_us - offset_us) <= MESH_CLOCK_TOLERANCE_US)
			n_agreeing++;
	return n_agreeing;
}

int64_t skew_judge(struct skew_clock *clocks, size_t n, struct cell_error *ret_fault)
{
	const struct skew_clock *median = &clocks[(n - 1) / 2], *worst = median;
	char span[SKEW_SPAN_SIZE];
	size_t n_agreeing;
	const char *side;

	qsort(clocks, n, sizeof *clocks, offset_order);
	n_agreeing = skew_count_agreeing(clocks, n, median->offset_us);
	for (size_t i = 0; i < n; i++)
		if (distance_us(&clocks[i], median) > distance_us(worst, median))
			worst = &clocks[i];
	*ret_fault = (struct cell_error){ 0 };
	if (n_agreeing == n)
		return median->offset_us;
	(void)skew_span_print(span, distance_us(worst, median));
	side = worst > median ? "ahead of" : "behind";
	if (2 * n_agreeing > n)
		(void)cell_fail(
			ret_fault, CELL_FAILED_PRECONDITION,
			"the clock of %s is %s %s those of %zu nodes; set it, or run NTP there",
			worst->node, span, side, n_agreeing);
	else
		(void)cell_fail(
			ret_fault, CELL_FAILED_PRECONDITION,
			"the clock of %s is %s %s that of %s; set the wrong one, or run NTP on both",
			worst->node, span, side, median->node);
	return median->offset_us;
}
