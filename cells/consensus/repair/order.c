#include "order.h"

#include "../member/found_file.h"
#include "../member/round.h"
#include "judge.h"
#include "recover.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

/* The other members may need so long to link to this node, and to elect a leader. */
#define OTHERS_MS 3000
#define LOOK_MS   200

/* Move a member's files from one folder of STATE to another, durably. 0 or -errno. */
static int parts_move(int state, const char *from, const char *to)
{
	static const char *const parts[] = { ORDER_PARTS };
	cell_cleanup(fd_close) int source = openat(state, from, O_DIRECTORY | O_CLOEXEC);
	cell_cleanup(fd_close) int target = openat(state, to, O_DIRECTORY | O_CLOEXEC);

	if (source < 0 || target < 0)
		return -errno;
	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
		if (renameat(source, parts[i], target, parts[i]) < 0 && errno != ENOENT)
			return -errno;
	return fsync(target) < 0 || fsync(source) < 0 ? -errno : 0;
}

static int files_change(int state, const struct order *order)
{
	int r;

	if (order->kind == ORDER_RECOVER)
		return 0;
	r = mkdirat(state, order->aside, 0700) < 0 ? -errno
						   : parts_move(state, ".", order->aside);
	if (r == 0 && order->kind == ORDER_ADOPT)
		r = parts_move(state, ORDER_INCOMING, ".");
	/* These go if they are empty. */
	(void)unlinkat(state, order->aside, AT_REMOVEDIR);
	(void)unlinkat(state, ORDER_INCOMING, AT_REMOVEDIR);
	return r;
}

/* It is removed first: after a crash, the owner decides again. */
static bool order_take(int state, int fd, struct order *ret_order)
{
	return unlinkat(state, ORDER_FILE, 0) == 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 &&
	       errno == EWOULDBLOCK &&
	       read(fd, ret_order, sizeof *ret_order) == sizeof *ret_order &&
	       ret_order->kind >= ORDER_RESET && ret_order->kind <= ORDER_ADOPT &&
	       memchr(ret_order->aside, '\0', sizeof ret_order->aside);
}

/* A member that cannot start has no list of members. The others show that they can do without
 * it. */
static int others_check(struct cell_call *call, const char *dir, const char *node,
			struct cell_error *err)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + OTHERS_MS;
	struct consensus_standing *others;
	struct found_record record;
	struct cell_error unread;
	bool is_known =
		found_load(&record, dir, &unread) == 0 && record.state == FOUND_MEMBER;
	size_t n;

	if (is_known && (record.has_successor || found_lacks_vote(&record)))
		return 0;
	do {
		if (round_survey(call, call, node, &others, &n) == 0 &&
		    judge_works_without(node, is_known ? record.cluster : NULL, others, n))
			return 0;
	} while (clock_ms(CLOCK_MONOTONIC) < until_ms && cell_sleep_ms(call, LOOK_MS) == 0);
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "no majority of other members answers: this member's keys could be "
			 "lost; --force resets it all the same");
}

static int order_run(int state, const char *dir, const char *node, struct order *order)
{
	int r = files_change(state, order);

	if (r < 0)
		return cell_fail(&order->answer, r, "moving files in '%s': %s", dir,
				 strerror(-r));
	return order->kind == ORDER_RESET ? 0 : recover(dir, node, &order->answer);
}

void order_obey(struct cell_call *call, const char *dir, const char *node)
{
	cell_cleanup(fd_close) int state = open(dir, O_DIRECTORY | O_CLOEXEC);
	cell_cleanup(fd_close) int fd = openat(state, ORDER_FILE, O_RDWR | O_CLOEXEC);
	struct order order;
	int r;

	if (fd < 0 || !order_take(state, fd, &order))
		return;
	r = order.needs_others ? others_check(call, dir, node, &order.answer) : 0;
	if (r == 0)
		r = order_run(state, dir, node, &order);
	if (r == 0)
		cell_log(CELL_LOG_WARN, "member",
			 order.kind == ORDER_RESET ? "reset" : "recovered", NULL);
	order.answer.code = r;
	order.is_answered = true;
	(void)fd_write_all_at(fd, &order, sizeof order, 0);
}
