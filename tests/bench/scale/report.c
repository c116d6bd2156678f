#include "report.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#define FIGURES_MAX 32
#define VALUES_MAX  16
#define LABEL_WIDTH 62

struct figure {
	const char *label;
	size_t n;
	double values[VALUES_MAX];
};

struct report {
	size_t n;
	struct figure figures[FIGURES_MAX];
};

struct report *report_new(void)
{
	struct report *report = mmap(NULL, sizeof *report, PROT_READ | PROT_WRITE,
				     MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (report == MAP_FAILED)
		bench_die("mmap: %s", strerror(errno));
	return report;
}

void report_add(const struct scale_side *side, const char *label, double value)
{
	struct report *report = side->report;
	struct figure *figure;
	size_t i = 0;

	while (i < report->n && strcmp(report->figures[i].label, label) != 0)
		i++;
	if (i == FIGURES_MAX || report->figures[i].n == VALUES_MAX)
		bench_die("no room for a value of '%s'", label);
	report->n += i == report->n;
	figure = &report->figures[i];
	figure->label = label;
	figure->values[figure->n++] = value;
}

static int by_value(const void *a, const void *b)
{
	double left = *(const double *)a, right = *(const double *)b;

	return (left > right) - (left < right);
}

/* Sorts VALUES. */
static double median(double *values, size_t n)
{
	qsort(values, n, sizeof *values, by_value);
	return (values[(n - 1) / 2] + values[n / 2]) / 2;
}

static void value_print(double value)
{
	printf(" %10.*f", value >= 100 ? 0 : value >= 10 ? 1 : 2, value);
}

static void figure_print(struct figure *usual, struct figure *large)
{
	double ratios[VALUES_MAX];
	size_t n = 0;

	for (size_t i = 0; i < usual->n; i++)
		if (usual->values[i] > 0)
			ratios[n++] = large->values[i] / usual->values[i];
	printf("%-*s", LABEL_WIDTH, usual->label);
	value_print(median(usual->values, usual->n));
	value_print(median(large->values, large->n));
	if (n > 0)
		printf(" %6.2f", median(ratios, n));
	if (n > 1)
		printf("  %.2f-%.2f", ratios[0], ratios[n - 1]);
	printf("\n");
}

void report_print(const char *title, const struct scale_side *usual,
		  const struct scale_side *large)
{
	printf("\n%-*s %10llu %10llu %6s  min-max\n", LABEL_WIDTH, title,
	       (unsigned long long)usual->size, (unsigned long long)large->size, "ratio");
	for (int i = 0; i < LABEL_WIDTH + 40; i++)
		putchar('-');
	printf("\n");
	for (size_t i = 0; i < usual->report->n; i++)
		figure_print(&usual->report->figures[i], &large->report->figures[i]);
}
