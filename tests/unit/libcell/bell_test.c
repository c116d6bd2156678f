/* A doorbell wakes the peer, and the peer cannot stop us with it. */
#include "libcell/transport/bell.h"
#include "libcell/transport/carrier.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "test.h"

static struct carrier ours, peer;
static bool lacks_preadv2;

/* An emulator or a container's filter may lack the system call. */
ssize_t preadv2(int fd, const struct iovec *parts, int n, off_t offset, int flags)
{
	if (!lacks_preadv2)
		return syscall(SYS_preadv2, fd, parts, n, offset, offset, flags);
	errno = ENOTSUP;
	return -1;
}

static void setup(void)
{
	int memfd, lifeline[2], bells[] = { bell_create(), bell_create() };

	ck_assert_int_eq(ring_create(&memfd, NULL), 0);
	ck_assert_int_eq(sock_pair(lifeline, SOCK_SEQPACKET, NULL), 0);
	ck_assert_int_eq(carrier_open_ring(&ours, memfd, 1, bells[1], dup(bells[0]),
					   lifeline[1], NULL),
			 0);
	ck_assert_int_eq(carrier_open_ring(&peer, memfd, 0, bells[0], dup(bells[1]),
					   lifeline[0], NULL),
			 0);
	close(memfd);
}

static void teardown(void)
{
	carrier_close(&ours);
	carrier_close(&peer);
}

static void make_block(int bell)
{
	ck_assert_int_eq(eventfd_write(bell, UINT64_MAX - 1), 0);
	ck_assert_int_eq(fcntl(bell, F_SETFL, 0), 0);
}

static bool has_hung_up(void)
{
	char byte;

	return recv(peer.fd, &byte, 1, MSG_DONTWAIT) == 0;
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(each_read_wakes_a_prepared_peer_once)
{
	struct epoll_event event = { .events = EPOLLIN | EPOLLOUT | EPOLLET };
	int waits = epoll_create1(EPOLL_CLOEXEC);

	carrier_prepare_bell(&peer);
	ck_assert(peer.wakes_by_read);
	ck_assert_int_eq(epoll_ctl(waits, EPOLL_CTL_ADD, peer.bell, &event), 0);
	for (int i = 0; i < 100; i++) {
		carrier_ring_bell(&ours);
		ck_assert_int_eq(epoll_wait(waits, &event, 1, 0), 1);
		ck_assert_int_eq(epoll_wait(waits, &event, 1, 0), 0);
	}
	close(waits);
}

TEST(a_peer_that_reads_its_bell_finds_one_ring)
{
	eventfd_t count;

	carrier_ring_bell(&ours);
	ck_assert_int_eq(eventfd_read(peer.bell, &count), 0);
	ck_assert_uint_eq(count, 1);
	ck_assert_int_eq(eventfd_read(peer.bell, &count), -1);
	ck_assert(!has_hung_up());
}

TEST(a_bell_of_an_older_cellcore_stays_as_it_was)
{
	int bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	eventfd_t count;

	ck_assert(!bell_prepare_for_reads(bell));
	ck_assert_int_eq(eventfd_read(bell, &count), -1);
	close(bell);
}

TEST(a_bell_that_blocks_ends_the_connection, .times = 2)
{
	const bool blocks_signal = _i;
	sigset_t signals;

	sigemptyset(&signals);
	sigaddset(&signals, SIGURG);
	sigprocmask(blocks_signal ? SIG_BLOCK : SIG_UNBLOCK, &signals, NULL);
	make_block(peer.bell);
	carrier_ring_bell(&ours);
	ck_assert(has_hung_up());
	sigprocmask(SIG_BLOCK, NULL, &signals);
	ck_assert_int_eq(sigismember(&signals, SIGURG), blocks_signal);
}

TEST(an_empty_bell_does_not_block_a_read)
{
	ck_assert_int_eq(fcntl(peer.bell, F_SETFL, 0), 0);
	peer.ring.own->wakes_by_read = true;
	carrier_ring_bell(&ours);
	ck_assert(!has_hung_up());
}

TEST(our_own_bell_does_not_block_us)
{
	make_block(peer.peer_bell);
	carrier_prepare_bell(&ours);
	ck_assert(!ours.wakes_by_read);
}

TEST(without_preadv2_a_write_wakes_a_prepared_peer)
{
	struct epoll_event event = { .events = EPOLLIN | EPOLLOUT | EPOLLET };
	int waits = epoll_create1(EPOLL_CLOEXEC);

	ck_assert_int_eq(eventfd_write(peer.bell, UINT64_C(1) << 62), 0);
	peer.ring.own->wakes_by_read = true;
	ck_assert_int_eq(epoll_ctl(waits, EPOLL_CTL_ADD, peer.bell, &event), 0);
	ck_assert_int_eq(epoll_wait(waits, &event, 1, 0), 1);
	lacks_preadv2 = true;
	carrier_ring_bell(&ours);
	ck_assert_int_eq(epoll_wait(waits, &event, 1, 0), 1);
	close(waits);
}

TEST(without_preadv2_our_bell_stays_empty)
{
	eventfd_t count;

	lacks_preadv2 = true;
	carrier_prepare_bell(&ours);
	ck_assert(!ours.wakes_by_read);
	ck_assert_int_eq(eventfd_read(ours.bell, &count), -1);
}

TEST(only_a_full_bell_is_unblocked, .times = 2)
{
	lacks_preadv2 = _i;
	ck_assert(!bell_unblock(ours.peer_bell));
	make_block(peer.bell);
	ck_assert(bell_unblock(ours.peer_bell));
	ck_assert(bell_ring_by_write(ours.peer_bell));
}
