/*
 * Three simulated nodes share a queue, and decide by <cell/internal/due.h>. They meet a clock
 * that is ahead and is mended, a frozen holder, a partition, a server that is down for a day,
 * and bad items among good ones.
 */
#pragma once

#include <cell/internal/due.h>

/* Run each scene once with these RULES. It fails as claim() of sim.h does. */
void due_suite_run(const struct due_rules *rules, uint64_t seed);
