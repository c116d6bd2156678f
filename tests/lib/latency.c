#include "latency.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define CONTINENTS 6
#define CITIES     12

struct latency *latency_new(size_t n)
{
	struct latency *latency = calloc(1, sizeof *latency);

	if (!latency)
		return NULL;
	latency->n = n;
	latency->ms = calloc(n * n, sizeof *latency->ms);
	if (!latency->ms) {
		free(latency);
		return NULL;
	}
	return latency;
}

void latency_free(struct latency *latency)
{
	if (latency)
		free(latency->ms);
	free(latency);
}

double latency_ms(const struct latency *latency, size_t a, size_t b)
{
	return latency->ms[a * latency->n + b];
}

static void set(struct latency *latency, size_t a, size_t b, double ms)
{
	latency->ms[a * latency->n + b] = latency->ms[b * latency->n + a] = ms;
}

/* ---- shapes --------------------------------------------------------------------------- */

struct latency *latency_line(size_t n, double step_ms)
{
	struct latency *latency = latency_new(n);

	for (size_t a = 0; latency && a < n; a++)
		for (size_t b = 0; b < a; b++)
			set(latency, a, b, step_ms * (double)(a - b));
	return latency;
}

struct latency *latency_grid(size_t side, double step_ms)
{
	struct latency *latency = latency_new(side * side);

	for (size_t a = 0; latency && a < latency->n; a++)
		for (size_t b = 0; b < a; b++)
			set(latency, a, b,
			    step_ms * hypot((double)(a / side) - (double)(b / side),
					    (double)(a % side) - (double)(b % side)));
	return latency;
}

struct latency *latency_split(size_t n, double lan_ms, double wan_ms)
{
	struct latency *latency = latency_new(n);

	for (size_t a = 0; latency && a < n; a++)
		for (size_t b = 0; b < a; b++)
			set(latency, a, b,
			    (a < n / 2) == (b < n / 2) ? lan_ms : lan_ms + wan_ms);
	return latency;
}

struct latency *latency_circle(size_t n, double radius_ms)
{
	struct latency *latency = latency_new(n);

	for (size_t a = 0; latency && a < n; a++)
		for (size_t b = 0; b < a; b++)
			set(latency, a, b,
			    b ? 2 * radius_ms * sin(M_PI * (double)(a - b) / (double)n)
			      : 2 * radius_ms);
	return latency;
}

struct latency *latency_random(size_t n, double mean_ms, double deviation_ms, uint64_t seed)
{
	struct latency *latency = latency_new(n);

	for (size_t a = 0; latency && a < n; a++)
		for (size_t b = 0; b < a; b++)
			set(latency, a, b,
			    fabs(mean_ms + deviation_ms * chance_normal(&seed)) + 0.01);
	return latency;
}

struct site {
	double x, y, z, access;
};

static struct site in_some_city(const struct site *cities, uint64_t *random)
{
	/* Most nodes are on few continents. */
	double at = chance(random) * chance(random);
	size_t continent = (size_t)(at * CONTINENTS);
	const struct site *city =
		&cities[continent * CITIES + (size_t)(chance(random) * CITIES)];
	double slowness = chance(random) < 0.3 ? 6 : 0.5;

	return (struct site){ .x = city->x + chance_normal(random) * 0.2,
			      .y = city->y + chance_normal(random) * 0.2,
			      .access = 0.05 + slowness * chance_wait(random) };
}

struct latency *latency_internet(size_t n, uint64_t seed)
{
	struct latency *latency = latency_new(n);
	struct site cities[CONTINENTS * CITIES], *sites = calloc(n, sizeof *sites);

	if (!latency || !sites) {
		latency_free(latency);
		free(sites);
		return NULL;
	}
	for (size_t i = 0; i < CONTINENTS * CITIES; i++) {
		const struct site *middle = &cities[i - i % CITIES];

		cities[i].x = i % CITIES ? middle->x + chance_normal(&seed) * 9
					 : chance(&seed) * 160;
		cities[i].y = i % CITIES ? middle->y + chance_normal(&seed) * 7
					 : chance(&seed) * 80;
	}
	for (size_t a = 0; a < n; a++) {
		sites[a] = in_some_city(cities, &seed);
		for (size_t b = 0; b < a; b++) {
			double way = hypot(sites[a].x - sites[b].x, sites[a].y - sites[b].y);

			way *= exp(fabs(chance_normal(&seed)) * 0.18);
			if (chance(&seed) < 0.05)
				way *= 1 + chance(&seed);
			set(latency, a, b, way + sites[a].access + sites[b].access);
		}
	}
	free(sites);
	return latency;
}

struct latency *latency_detours(size_t n, uint64_t seed)
{
	struct latency *latency = latency_new(n);
	struct site *sites = calloc(n, sizeof *sites);

	for (size_t a = 0; latency && sites && a < n; a++) {
		sites[a] = (struct site){ chance(&seed) * 100, chance(&seed) * 100,
					  chance(&seed) * 100,
					  chance(&seed) * (chance(&seed) < 0.1 ? 100 : 3) };
		for (size_t b = 0; b < a; b++) {
			double way =
				hypot(hypot(sites[a].x - sites[b].x, sites[a].y - sites[b].y),
				      sites[a].z - sites[b].z);

			way *= exp(chance_normal(&seed) * 0.08);
			if (chance(&seed) < 0.1)
				way *= 1.5 + 1.5 * chance(&seed);
			set(latency, a, b, way + sites[a].access + sites[b].access + 0.1);
		}
	}
	free(sites);
	return latency;
}

/* ---- files ------------------------------------------------------------------------------
 */

/* The numbers of LINE; as many as ROW has room for are put there. */
static size_t parse_row(const char *line, double *row, size_t room)
{
	size_t n = 0;

	for (char *end; *line && *line != '\n'; line = end + (*end == ',')) {
		double ms = strtod(line, &end);

		if (end == line || !isfinite(ms) || ms < 0)
			return 0;
		if (n++ < room)
			row[n - 1] = ms;
	}
	return n;
}

static struct latency *load(FILE *file)
{
	struct latency *latency = NULL;
	char *line = NULL;
	size_t size = 0, rows = 0;

	while (getline(&line, &size, file) > 0) {
		size_t n = parse_row(line, NULL, 0);

		if (!latency)
			latency = latency_new(n);
		if (!latency || n != latency->n || rows == n ||
		    parse_row(line, latency->ms + rows++ * n, n) != n) {
			rows = 0;
			break;
		}
	}
	free(line);
	if (latency && rows == latency->n && rows > 1)
		return latency;
	latency_free(latency);
	errno = EINVAL;
	return NULL;
}

struct latency *latency_load(const char *path)
{
	FILE *file = fopen(path, "re");
	struct latency *latency = file ? load(file) : NULL;

	if (file)
		(void)fclose(file);
	return latency;
}
