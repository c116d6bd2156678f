#include "meter.h"

#include "../../runtime/machine/processes.h"

#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* It is ignored by default, so one that is pending cannot harm the program after an upgrade.
 */
#define ALARM SIGURG
/* About as fast as one CPU fills new pages. The next look comes before the limit is reached.
 */
#define GROWTH_BYTES_PER_S 2e9
#define LOOK_MIN_S         0.05
#define LOOK_MAX_S         1.0
/* A meter pauses so many times as long as its look took. */
#define LOOK_COST_FACTOR 50
#define SWEEP_S          30.0

static sigset_t alarm_set(void)
{
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, ALARM);
	return set;
}

static void alarms_clear(struct meter *meter)
{
	while (meter->n_alarms > 0)
		(void)timer_delete(meter->alarms[--meter->n_alarms]);
}

/* It rings as soon as the process has run since it was measured. */
static bool alarm_add(struct meter *meter, const struct process_usage *process)
{
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL,
				  .sigev_signo = ALARM,
				  .sigev_value.sival_int = meter->pid };
	uint64_t at_ns = process->cpu_ns + 1;
	const struct itimerspec when = { .it_value = { (time_t)(at_ns / 1000000000),
						       (long)(at_ns % 1000000000) } };
	clockid_t clock;

	if (meter->n_alarms == METER_ALARMS_MAX ||
	    clock_getcpuclockid(process->pid, &clock) != 0 ||
	    timer_create(clock, &event, &meter->alarms[meter->n_alarms]) < 0)
		return false;
	return timer_settime(meter->alarms[meter->n_alarms++], TIMER_ABSTIME, &when, NULL) ==
	       0;
}

static void look_in(struct meter *meter, double after_s)
{
	alarms_clear(meter);
	ev_timer_stop(meter->meters->loop, &meter->on_look);
	ev_timer_set(&meter->on_look, after_s, 0);
	ev_timer_start(meter->meters->loop, &meter->on_look);
}

static void meter_sleep(struct meter *meter, const struct process_usage *list, size_t n)
{
	sigset_t set = alarm_set();

	/* Not once for all: an upgrade clears the mask when it has taken over. */
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	for (size_t i = 0; i < n; i++) {
		if (!alarm_add(meter, &list[i])) {
			look_in(meter, LOOK_MAX_S);
			return;
		}
	}
}

static void on_look(struct ev_loop *, ev_timer *timer, int)
{
	struct meter *meter = list_entry(timer, struct meter, on_look);
	struct meters *meters = meter->meters;
	uint64_t began_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID), bytes = 0, cpu_ns = 0;
	struct process_usage list[PROCESSES_MEASURED_MAX];
	size_t n = processes_measure(meter->pid, list);
	double pause_s, cost_s;

	for (size_t i = 0; i < n; i++) {
		bytes += list[i].memory_bytes;
		cpu_ns += list[i].cpu_ns;
	}
	if (bytes > meter->limit_bytes)
		bytes = processes_memory_exact(list, n);
	if (bytes > meter->limit_bytes) {
		meter_stop(meter);
		meters->on_exceeded(meter);
		return;
	}
	if (cpu_ns == meter->cpu_ns) {
		meter_sleep(meter, list, n);
		return;
	}
	meter->cpu_ns = cpu_ns;
	pause_s = MAX((double)(meter->limit_bytes - bytes) / GROWTH_BYTES_PER_S, LOOK_MIN_S);
	cost_s = (double)(clock_ns(CLOCK_THREAD_CPUTIME_ID) - began_ns) / 1e9;
	look_in(meter, MIN(MAX(pause_s, cost_s * LOOK_COST_FACTOR), LOOK_MAX_S));
}

/* Wake the meter of PID, or (0) all that sleep. */
static void meters_wake(struct meters *meters, pid_t pid)
{
	struct meter *meter;

	list_walk(meter, &meters->all, struct meter, in_meters)
		if (meter->n_alarms > 0 && (!pid || meter->pid == pid))
			look_in(meter, 0);
}

static void on_alarm(struct ev_loop *, ev_io *io, int)
{
	struct signalfd_siginfo info;

	if (read(io->fd, &info, sizeof info) == sizeof info && info.ssi_code == SI_TIMER)
		meters_wake(list_entry(io, struct meters, on_alarm), info.ssi_int);
}

static void on_sweep(struct ev_loop *, ev_timer *timer, int)
{
	meters_wake(list_entry(timer, struct meters, on_sweep), 0);
}

void meters_open(struct meters *meters, struct ev_loop *loop,
		 void (*on_exceeded)(struct meter *meter))
{
	sigset_t set = alarm_set();

	*meters = (struct meters){ .loop = loop, .alarms = -1, .on_exceeded = on_exceeded };
	list_init(&meters->all);
	if (processes_can_measure())
		meters->alarms = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	ev_io_init(&meters->on_alarm, on_alarm, meters->alarms, EV_READ);
	ev_timer_init(&meters->on_sweep, on_sweep, 0, SWEEP_S);
}

void meters_close(struct meters *meters)
{
	if (meters->loop)
		fd_close(&meters->alarms);
}

void meter_start(struct meter *meter, struct meters *meters, pid_t pid, uint64_t limit_bytes)
{
	if (list_is_empty(&meters->all)) {
		ev_io_start(meters->loop, &meters->on_alarm);
		ev_timer_again(meters->loop, &meters->on_sweep);
	}
	*meter = (struct meter){ .meters = meters, .pid = pid, .limit_bytes = limit_bytes };
	list_append(&meters->all, &meter->in_meters);
	ev_timer_init(&meter->on_look, on_look, 0, 0);
	look_in(meter, LOOK_MIN_S);
}

void meter_stop(struct meter *meter)
{
	struct meters *meters = meter->meters;

	if (!meters)
		return;
	alarms_clear(meter);
	ev_timer_stop(meters->loop, &meter->on_look);
	list_unlink(&meter->in_meters);
	meter->meters = NULL;
	if (list_is_empty(&meters->all)) {
		ev_io_stop(meters->loop, &meters->on_alarm);
		ev_timer_stop(meters->loop, &meters->on_sweep);
	}
}
