#include "bell.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* Programs and debuggers ignore this signal by default. */
#define ALARM SIGURG
/* A timer before the kernel's next tick would cost a write to the hardware. */
#define WRITE_LIMIT_NS 10000000
/* Centuries of reads, and room for as many writes. */
#define LASTING_COUNT (UINT64_C(1) << 62)
/* Each read makes room for one write, and the peer's own writes compete for it. */
#define UNBLOCK_READS 64

int bell_create(void)
{
	return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);
}

/* Returns what it took from the counter. */
static uint64_t read_now(int bell)
{
	uint64_t count = 0;
	const struct iovec part = { .iov_base = &count, .iov_len = sizeof count };

	(void)!preadv2(bell, &part, 1, -1, RWF_NOWAIT);
	return count;
}

static void on_alarm(int)
{
}

/* Returns false if the program has a handler of its own, which stays. */
static bool alarm_claim(void)
{
	struct sigaction old;

	if (sigaction(ALARM, NULL, &old) < 0)
		return false;
	if (old.sa_handler != SIG_DFL && old.sa_handler != SIG_IGN)
		return old.sa_handler == on_alarm;
	return sigaction(ALARM, &(struct sigaction){ .sa_handler = on_alarm }, NULL) == 0;
}

/* Only a write that sleeps is interrupted. */
static bool write_unless_interrupted(int bell, uint64_t count)
{
	return write(bell, &count, sizeof count) >= 0 || errno != EINTR;
}

static bool write_within_limit(int bell, uint64_t count)
{
	/* It repeats, because the first signal may come before the write. */
	static const struct itimerspec limit = { .it_value.tv_nsec = WRITE_LIMIT_NS,
						 .it_interval.tv_nsec = WRITE_LIMIT_NS };
	struct sigevent event = { .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = ALARM };
	sigset_t alarm_only, blocked;
	timer_t timer;
	bool is_in_time;

	event._sigev_un._tid = gettid();
	if (!alarm_claim() || timer_create(CLOCK_MONOTONIC, &event, &timer) < 0)
		return write_unless_interrupted(bell, count);
	(void)sigemptyset(&alarm_only);
	(void)sigaddset(&alarm_only, ALARM);
	(void)pthread_sigmask(SIG_UNBLOCK, &alarm_only, &blocked);
	(void)timer_settime(timer, 0, &limit, NULL);
	is_in_time = write_unless_interrupted(bell, count);
	(void)timer_delete(timer);
	if (sigismember(&blocked, ALARM))
		(void)pthread_sigmask(SIG_BLOCK, &alarm_only, NULL);
	return is_in_time;
}

bool bell_prepare_for_reads(int bell)
{
	/* A bell without EFD_SEMAPHORE gives its whole count to one read. */
	return write_within_limit(bell, LASTING_COUNT) && read_now(bell) == 1;
}

void bell_ring_by_read(int bell)
{
	(void)read_now(bell);
}

bool bell_ring_by_write(int bell)
{
	return write_within_limit(bell, 1);
}

bool bell_unblock(int bell)
{
	struct pollfd room = { .fd = bell, .events = POLLOUT };

	if (poll(&room, 1, 0) < 0 || (room.revents & POLLOUT))
		return false;
	for (int i = 0; i < UNBLOCK_READS; i++)
		(void)read_now(bell);
	return true;
}
