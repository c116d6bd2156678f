/*
 * The random numbers of all tests: SplitMix64. Any seed is a good one, and it gives the same
 * numbers on every machine. draw() uses the state of the process; a helper that must not
 * disturb that sequence keeps its own, and passes it to chance().
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

static inline uint64_t chance_bits(uint64_t *state)
{
	uint64_t it = *state += UINT64_C(0x9e3779b97f4a7c15);

	it = (it ^ (it >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	it = (it ^ (it >> 27)) * UINT64_C(0x94d049bb133111eb);
	return it ^ (it >> 31);
}

/* Below 1. */
static inline double chance(uint64_t *state)
{
	return (double)(chance_bits(state) >> 11) * 0x1p-53;
}

/* Below N, which is at most 2^53; 0 for 0. */
static inline uint64_t chance_below(uint64_t *state, uint64_t n)
{
	return (uint64_t)(chance(state) * (double)n);
}

/* Of mean 0 and deviation 1. */
double chance_normal(uint64_t *state);
/* Of mean 1, as waiting times are. */
double chance_wait(uint64_t *state);

/* The state of the process. It starts at 0; assign a seed for another sequence. */
extern uint64_t draw_state;

uint64_t draw_bits(void);
/* Below N, as chance_below(). */
uint64_t draw(uint64_t n);
/* True in so many of a hundred cases. */
bool draw_percent(double percent);
void draw_bytes(void *bytes, size_t len);
