/*
 * Processes as the operating system sees them: who descends from whom, who has a file
 * locked, and waiting for their end. For cellcore, `cell up` and `cell down`.
 *
 * A number can be another's at any moment, and in another pid namespace it always is. So
 * each is kept as a pidfd, and what was asked of the number is asked again once there is one.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct processes {
	struct {
		pid_t pid;
		int fd; /* pidfd */
	} * list;
	size_t n;
	size_t n_seen; /* with those that have ended since */
};

/* All that descend from PID, without itself. */
void processes_add_below(struct processes *processes, pid_t pid);

/*
 * Children of ours in SESSION (0: in any but our own, where whoever started us may have left
 * some before), and all that descend from these.
 */
void processes_add_left(struct processes *processes, pid_t session);

/* What one process uses; 0 for what the kernel does not tell. */
struct process_usage {
	pid_t pid;
	uint64_t cpu_ns;       /* read before the memory */
	uint64_t memory_bytes; /* in use, also in swap; without files and shared memory */
};

#define PROCESSES_MEASURED_MAX 1024

/* Whether this kernel shows the children of a process, which measuring needs. */
bool processes_can_measure(void);

/* Measure PID and the processes below it. Returns how many of RET are filled. */
size_t processes_measure(pid_t pid, struct process_usage ret[static PROCESSES_MEASURED_MAX]);

/* The sums of that. */
void processes_usage(pid_t pid, uint64_t *ret_memory_bytes, uint64_t *ret_cpu_ns);

/*
 * The memory of N measured processes, with the pages that they share since a fork counted
 * once. Slow: the kernel looks at every page.
 */
uint64_t processes_memory_exact(const struct process_usage *list, size_t n);

/*
 * The process that has an exclusive BSD lock (flock(2)) on the file PATH: its pid as we see
 * it. 0 if none that we may look into has: it runs in another pid namespace, or is another
 * user's.
 */
pid_t processes_add_locker(struct processes *processes, const char *path);

/* Whether a debugger is attached to PID. */
bool processes_is_traced(pid_t pid);

/* The parent of PID, if it runs the same program. */
void processes_add_watcher(struct processes *processes, pid_t pid);

/*
 * Wait at most MS milliseconds for one more to end; those that have ended are taken out of
 * the list. Returns how many are left.
 */
size_t processes_wait(struct processes *processes, int ms);

void processes_signal(const struct processes *processes, int number);
void processes_free(struct processes *processes);
