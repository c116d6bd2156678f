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
#define WAIT_LIMIT_NS 10000000
/* Centuries of reads, and room for as many writes. */
#define LASTING_COUNT (UINT64_C(1) << 62)
/* Each read makes room for one write, and the peer's own writes compete for it. */
#define UNBLOCK_READS 64

int bell_create(void)
{
	return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);
}

/* *ret_count is what it took from the counter. False: the system has no such read. */
static bool read_now(int bell, eventfd_t *ret_count)
{
	const struct iovec part = { .iov_base = ret_count, .iov_len = sizeof *ret_count };

	*ret_count = 0;
	return preadv2(bell, &part, 1, -1, RWF_NOWAIT) >= 0 || errno == EAGAIN;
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

typedef int transfer_fn(int bell, eventfd_t count);

static int read_once(int bell, eventfd_t count)
{
	return eventfd_read(bell, &count);
}

/* Only a call that sleeps is interrupted. */
static bool unless_interrupted(transfer_fn *transfer, int bell, eventfd_t count)
{
	return transfer(bell, count) == 0 || errno != EINTR;
}

static bool within_limit(transfer_fn *transfer, int bell, eventfd_t count)
{
	/* It repeats, because the first signal may come before the call. */
	static const struct itimerspec limit = { .it_value.tv_nsec = WAIT_LIMIT_NS,
						 .it_interval.tv_nsec = WAIT_LIMIT_NS };
	struct sigevent event = { .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = ALARM };
	sigset_t alarm_only, blocked;
	timer_t timer;
	bool is_in_time;

	event._sigev_un._tid = gettid();
	if (!alarm_claim() || timer_create(CLOCK_MONOTONIC, &event, &timer) < 0)
		return unless_interrupted(transfer, bell, count);
	(void)sigemptyset(&alarm_only);
	(void)sigaddset(&alarm_only, ALARM);
	(void)pthread_sigmask(SIG_UNBLOCK, &alarm_only, &blocked);
	(void)timer_settime(timer, 0, &limit, NULL);
	is_in_time = unless_interrupted(transfer, bell, count);
	(void)timer_delete(timer);
	if (sigismember(&blocked, ALARM))
		(void)pthread_sigmask(SIG_BLOCK, &alarm_only, NULL);
	return is_in_time;
}

bool bell_prepare_for_reads(int bell)
{
	eventfd_t count;

	/* Only such a read can take the count back. */
	if (!read_now(bell, &count) || !within_limit(eventfd_write, bell, LASTING_COUNT))
		return false;
	/* A bell without EFD_SEMAPHORE gives its whole count to one read. */
	return read_now(bell, &count) && count == 1;
}

bool bell_ring_by_read(int bell)
{
	eventfd_t count;

	return read_now(bell, &count);
}

bool bell_ring_by_write(int bell)
{
	return within_limit(eventfd_write, bell, 1);
}

bool bell_unblock(int bell)
{
	struct pollfd room = { .fd = bell, .events = POLLOUT };

	if (poll(&room, 1, 0) < 0 || (room.revents & POLLOUT))
		return false;
	for (int i = 0; i < UNBLOCK_READS; i++)
		if (!bell_ring_by_read(bell) && !within_limit(read_once, bell, 0))
			break;
	return true;
}
