/*
 * Round trips between all nodes of made-up networks, and of a file: the truth in simulations.
 * All is symmetric; what is random is the same for the same seed.
 */
#pragma once

#include "chance.h"

struct latency {
	size_t n;
	double *ms; /* n rows of n; 0: not known */
};

/* The caller's to free; NULL when out of memory. */
struct latency *latency_new(size_t n);
void latency_free(struct latency *latency);

double latency_ms(const struct latency *latency, size_t a, size_t b);

/* Shapes that have an exact answer. */
struct latency *latency_line(size_t n, double step_ms);
struct latency *latency_grid(size_t side, double step_ms);
struct latency *latency_split(size_t n, double lan_ms, double wan_ms);
/* Node 0 is twice the radius away from each node of the circle. */
struct latency *latency_circle(size_t n, double radius_ms);

/* No shape at all: each pair on its own. */
struct latency *latency_random(size_t n, double mean_ms, double deviation_ms, uint64_t seed);
/* Continents, cities and access lines; ways longer than needed; one pair in twenty goes
 * round. */
struct latency *latency_internet(size_t n, uint64_t seed);
/* Scattered nodes, a tenth of them behind a slow line; one way in ten is a detour, so that
 * many a triangle is broken. */
struct latency *latency_detours(size_t n, uint64_t seed);

/* A square of comma-separated milliseconds, one row a line. NULL: PATH is none, errno says
 * why. */
struct latency *latency_load(const char *path);
