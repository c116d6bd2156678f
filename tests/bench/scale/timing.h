/*
 * One round of a timed step.
 */
#pragma once

#include "scale.h"

/* A number from 0 to N - 1. */
uint64_t timing_random(uint64_t n);

/* Repeat OPERATION for one round; its median time. The first quarter warms up. */
double timing_p50_us(const struct scale_side *side,
		     void (*operation)(const struct scale_side *side));

double timing_us_since(uint64_t began_ns);
void timing_sleep_ms(unsigned ms);

/* Wait until PID uses next to no CPU. A store writes its map some time after the commits. */
void timing_await_rest(pid_t pid);
