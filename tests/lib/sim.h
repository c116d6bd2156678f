/*
 * What all simulations share: a seed, a virtual clock, and a network that delays, loses,
 * repeats and splits. There is one world at a time. Each simulation chooses its unit of time,
 * and numbers its nodes.
 *
 *	SIM_SEEDS=N    how many runs
 *	SIM_SEED=N     only this one: a claim that fails prints it
 */
#pragma once

#include "chance.h"

#define SIM_NEVER UINT64_MAX

/* Zero is a perfect network. */
struct sim_weather {
	double loss_percent;
	double repeat_percent; /* sim_send() lets the copy straggle */
	double straggle_percent;
	uint64_t latency;  /* of every message */
	uint64_t delay;    /* added at random, at most */
	uint64_t straggle; /* the same, for a message that straggles */
};

/* A message on its way, or a timer. */
struct sim_event {
	uint64_t at;
	unsigned from, to;
	size_t len;
	void *data; /* from malloc(), or NULL; who takes the event frees it */
};

extern struct sim {
	uint64_t seed, now;
	uint64_t step;  /* the simulation counts it, for the message of a claim */
	char scene[64]; /* for that message too */
	struct sim_weather weather;
	size_t n_events;
	bool mixes_ties; /* events of one instant need not come in the order of posting */
} sim;

/* A new world at time 0, with no events and no partition. SEED also seeds draw(). */
void sim_begin(uint64_t seed);

/* The number in the environment variable NAME. */
uint64_t sim_setting(const char *name, uint64_t otherwise);

/* The seeds 1 to N, unless the environment names others. */
#define sim_each_seed(it, n)                                                                 \
	for (uint64_t it = sim_setting("SIM_SEED", 1),                                       \
		      last_seed = sim_setting("SIM_SEED", sim_setting("SIM_SEEDS", n));      \
	     (it) <= last_seed; (it)++)

/* If CONDITION is false, print the seed and exit with 1. A format may follow, as for printf.
 */
#define claim(condition, ...)                                                                \
	((condition) ? (void)0 : sim_fail(__FILE__, __LINE__, #condition, " " __VA_ARGS__))
__attribute__((noreturn, format(printf, 4, 5))) void sim_fail(const char *file, int line,
							      const char *condition,
							      const char *format, ...);

/* ---- events ---- */

void sim_post(struct sim_event event);
/* Post a copy of BYTES, whatever the weather. */
void sim_post_copy(uint64_t at, unsigned from, unsigned to, const void *bytes, size_t len);
/* When the next event is due, or SIM_NEVER. */
uint64_t sim_due(void);
/*
 * Take the next event that is due by UNTIL, and move the clock on to it. Without one, move
 * the clock on to UNTIL and return false. The clock never goes back.
 */
bool sim_next(uint64_t until, struct sim_event *ret_event);

/* ---- the network ---- */

/* Send a copy of BYTES through the weather. Nothing passes between two sides. */
void sim_send(unsigned from, unsigned to, const void *bytes, size_t len);
/* Draw the time at which a message arrives that is sent now. */
uint64_t sim_arrival(void);
/* All nodes start on side 0. */
unsigned sim_side(size_t node);
void sim_set_side(size_t node, unsigned side);

/* Sort N measured VALUES, the smallest first. */
void sim_sort(double *values, size_t n);
