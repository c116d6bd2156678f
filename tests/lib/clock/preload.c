/*
 * A library to preload: clocks and timeouts follow the file `state` in the folder
 * $TEST_CLOCK. It takes no lock, so a cell with threads may fork.
 *
 * time() stays the machine's, because Cell compares it with the times of files. So do timers
 * that send a signal, and timeouts of sockets.
 */
#include "state.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define MS     INT64_C(1000000)
#define SECOND (1000 * MS)
/* No machine has been up for 30 years, so a later time is one of the wall clock. */
#define UPTIME_MAX_S  1000000000
#define SLOW_READINGS 20000
#define WORDS_MAX     1024

/* The function that ours replaces. */
#define NEXT(name)                                                                           \
	({                                                                                   \
		static typeof(name) *_Atomic next;                                           \
		if (!next)                                                                   \
			next = dlsym(RTLD_NEXT, #name);                                      \
		atomic_load(&next);                                                          \
	})

static const struct clock_state *state;
static const char *folder, *rundir;
static uint64_t node_key, cell_key;

/* The constructor of another library may need it first. */
__attribute__((constructor)) static void state_map(void)
{
	char path[PATH_MAX];
	int fd;

	if (state)
		return;
	folder = getenv("TEST_CLOCK") ?: "";
	rundir = getenv("CELL_RUNDIR") ?: getenv("TEST_CLOCK_RUNDIR") ?: "";
	node_key = clock_key(rundir, "");
	cell_key = clock_key(rundir, getenv("CELL_NAME") ?: "");
	(void)snprintf(path, sizeof path, "%s/state", folder);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	state = mmap(NULL, sizeof *state, PROT_READ, MAP_SHARED, fd, 0);
	if (state == MAP_FAILED) {
		perror(path);
		abort();
	}
	(void)close(fd);
}

/* ---- reading the time ---- */

static int64_t ns_of(struct timespec time)
{
	if (time.tv_sec > INT64_MAX / 2 / SECOND)
		return INT64_MAX / 2;
	return time.tv_sec * SECOND + time.tv_nsec;
}

static struct timespec timespec_of(int64_t ns)
{
	return (struct timespec){ .tv_sec = ns / SECOND, .tv_nsec = ns % SECOND };
}

static int64_t shift_ns(void)
{
	for (size_t i = 0; i < CLOCK_SHIFTS_MAX && state->shifts[i].key; i++)
		if (state->shifts[i].key == node_key || state->shifts[i].key == cell_key)
			return state->shifts[i].ns;
	return 0;
}

static int64_t ahead_ns(clockid_t clock)
{
	state_map();
	switch (clock) {
	case CLOCK_REALTIME:
	case CLOCK_REALTIME_COARSE: return state->gained_ns + state->date_ns + shift_ns();
	case CLOCK_MONOTONIC:
	case CLOCK_MONOTONIC_COARSE:
	case CLOCK_MONOTONIC_RAW:
	case CLOCK_BOOTTIME: return state->gained_ns;
	default: return 0;
	}
}

static int64_t real_ns(clockid_t clock)
{
	struct timespec time;

	(void)NEXT(clock_gettime)(clock, &time);
	return ns_of(time);
}

static int64_t now_ns(clockid_t clock)
{
	return real_ns(clock) + ahead_ns(clock);
}

/*
 * libcell's clock_fast_ns() counts the CPU's cycles, which we cannot change. A thread gives
 * that up if a reading takes over 1,000 cycles, so its first readings do.
 */
static void cycles_waste(void)
{
#ifdef __x86_64__
	static _Thread_local __attribute__((tls_model("initial-exec"))) unsigned n_readings;
	uint64_t began;

	if (n_readings == SLOW_READINGS)
		return;
	n_readings++;
	began = __builtin_ia32_rdtsc();
	while (__builtin_ia32_rdtsc() - began <= 1000)
		continue;
#endif
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
	if (NEXT(clock_gettime)(clock, time) < 0)
		return -1;
	*time = timespec_of(ns_of(*time) + ahead_ns(clock));
	if (clock == CLOCK_MONOTONIC && state->speed > 1)
		cycles_waste();
	return 0;
}

int gettimeofday(struct timeval *time, void *)
{
	const struct timespec now = timespec_of(now_ns(CLOCK_REALTIME));

	TIMESPEC_TO_TIMEVAL(time, &now);
	return 0;
}

/* ---- waiting ---- */

/* How long to sleep in real time, and not miss DUE_NS even at full speed. 0: it is due. */
static int64_t slice_ns(clockid_t clock, int64_t due_ns)
{
	const int64_t left_ns = due_ns - now_ns(clock);

	if (left_ns <= 0)
		return 0;
	if (left_ns <= MS || state->speed <= 1)
		return left_ns;
	return MS + (left_ns - MS) / state->speed;
}

static int slice_ms(int64_t due_ns)
{
	return (int)((slice_ns(CLOCK_MONOTONIC, due_ns) + MS - 1) / MS);
}

int epoll_wait(int fd, struct epoll_event *events, int n, int timeout_ms)
{
	int64_t due_ns;
	int r;

	if (timeout_ms <= 0)
		return NEXT(epoll_wait)(fd, events, n, timeout_ms);
	due_ns = now_ns(CLOCK_MONOTONIC) + timeout_ms * MS;
	do
		r = NEXT(epoll_wait)(fd, events, n, slice_ms(due_ns));
	while (r == 0 && slice_ms(due_ns));
	return r;
}

int poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
	int64_t due_ns;
	int r;

	if (timeout_ms <= 0)
		return NEXT(poll)(fds, n, timeout_ms);
	due_ns = now_ns(CLOCK_MONOTONIC) + timeout_ms * MS;
	do
		r = NEXT(poll)(fds, n, slice_ms(due_ns));
	while (r == 0 && slice_ms(due_ns));
	return r;
}

int nanosleep(const struct timespec *time, struct timespec *ret_left)
{
	const int64_t due_ns = now_ns(CLOCK_MONOTONIC) + ns_of(*time);
	int64_t ns;
	int r = 0;

	while (r == 0 && (ns = slice_ns(CLOCK_MONOTONIC, due_ns))) {
		const struct timespec slice = timespec_of(ns);

		r = NEXT(nanosleep)(&slice, NULL);
	}
	if (r < 0 && ret_left) {
		ns = due_ns - now_ns(CLOCK_MONOTONIC);
		*ret_left = timespec_of(ns > 0 ? ns : 0);
	}
	return r;
}

int usleep(useconds_t us)
{
	const struct timespec time = timespec_of(us * INT64_C(1000));

	return nanosleep(&time, NULL);
}

static clockid_t clock_of(struct timespec due)
{
	return due.tv_sec > UPTIME_MAX_S ? CLOCK_REALTIME : CLOCK_MONOTONIC;
}

/* The end of the next slice, by the machine's clock. */
static struct timespec slice_end(struct timespec due)
{
	const clockid_t clock = clock_of(due);
	const int64_t ns = slice_ns(clock, ns_of(due));

	return timespec_of(real_ns(clock) + ns);
}

/* The end of a slice is a spurious wake-up. */
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
			   const struct timespec *due)
{
	const struct timespec end = slice_end(*due);
	int r = pthread_cond_clockwait(cond, mutex, clock_of(*due), &end);

	if (r == ETIMEDOUT && slice_ns(clock_of(*due), ns_of(*due)))
		return 0;
	return r;
}

/* The timer fires after one slice. Its owner then reads the clock, and sets it again. */
int timerfd_settime(int fd, int flags, const struct itimerspec *spec,
		    struct itimerspec *ret_old)
{
	struct itimerspec real = *spec;

	if ((flags & TFD_TIMER_ABSTIME) && ns_of(spec->it_value))
		real.it_value = slice_end(spec->it_value);
	return NEXT(timerfd_settime)(fd, flags, &real, ret_old);
}

/* ---- into the sandbox ---- */

struct words {
	const char *at[WORDS_MAX];
	size_t n;
};

static void word_add(struct words *words, const char *word)
{
	if (words->n == WORDS_MAX - 1)
		abort();
	words->at[words->n++] = word;
}

static void variable_add(struct words *words, const char *name, const char *value)
{
	char *pair;

	if (asprintf(&pair, "%s=%s", name, value) < 0)
		abort();
	word_add(words, pair);
}

/* cell-sandbox passes on neither our variables nor our folder, and has no option for that. */
static bool is_sandbox(void)
{
	return strcmp(program_invocation_short_name, "cell-sandbox") == 0;
}

static char *const *env_extend(struct words *room, char *const *env)
{
	if (!is_sandbox())
		return env;
	for (; *env; env++)
		word_add(room, *env);
	variable_add(room, "LD_PRELOAD", getenv("LD_PRELOAD"));
	variable_add(room, "TEST_CLOCK", folder);
	variable_add(room, "TEST_CLOCK_RUNDIR", rundir);
	return (char **)room->at;
}

static char *const *argv_extend(struct words *room, char *const *argv)
{
	if (!is_sandbox())
		return argv;
	for (; *argv; argv++) {
		/* This option of bwrap follows all mounts. */
		if (strcmp(*argv, "--remount-ro") == 0) {
			word_add(room, "--ro-bind");
			word_add(room, folder);
			word_add(room, folder);
		}
		word_add(room, *argv);
	}
	return (char **)room->at;
}

int execve(const char *path, char *const *argv, char *const *env)
{
	struct words arguments = { 0 }, variables = { 0 };

	return NEXT(execve)(path, argv_extend(&arguments, argv), env_extend(&variables, env));
}

int fexecve(int fd, char *const *argv, char *const *env)
{
	struct words variables = { 0 };

	return NEXT(fexecve)(fd, argv, env_extend(&variables, env));
}
