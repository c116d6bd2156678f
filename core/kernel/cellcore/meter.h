/*
 * The memory limit of an instance that has no cgroup: measure what its processes use.
 *
 * No rlimit can do that. RLIMIT_DATA counts what is reserved, and threads and numerical
 * libraries reserve many times what they use.
 *
 * Memory grows only while a process runs. So a meter looks often while its processes use the
 * CPU. When they stop, it sets a timer on the CPU clock of each, and sleeps. Linux checks
 * such timers at its tick, so a process can start a child and sleep again unnoticed. A slow
 * sweep over all meters finds that child.
 */
#pragma once

#include <cell/internal/list.h>
#include <ev.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

/* An instance with more processes is looked at every second, even if it is idle. */
#define METER_ALARMS_MAX 16

struct meter;

/* All meters of the node. */
struct meters {
	struct ev_loop *loop;
	struct list all;
	int alarms; /* a signalfd for the CPU timers; -1: this machine cannot measure */
	ev_io on_alarm;
	ev_timer on_sweep;
	void (*on_exceeded)(struct meter *meter); /* the meter has stopped */
};

/* All zero is a meter that is stopped. */
struct meter {
	struct meters *meters;
	struct list in_meters;
	pid_t pid;
	uint64_t limit_bytes;
	uint64_t cpu_ns; /* of all its processes, at the last look */
	ev_timer on_look;
	timer_t alarms[METER_ALARMS_MAX];
	unsigned n_alarms;
};

void meters_open(struct meters *meters, struct ev_loop *loop,
		 void (*on_exceeded)(struct meter *meter));
/* Every meter must be stopped. Accepts meters that are all zero. */
void meters_close(struct meters *meters);

/* Watch PID and the processes below it. METERS must be able to measure. */
void meter_start(struct meter *meter, struct meters *meters, pid_t pid, uint64_t limit_bytes);
void meter_stop(struct meter *meter);
