#include "clock_jump.h"

#include "gateway.h"
#include "skew.h"

#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define JUMP_US (60 * CELL_TIME_SECOND)
#define NEVER_S INT64_C(9000000000)
/* It has `step_us`. */
#define JUMP_FILE "clock-jump"

static const char *path_print(char out[static PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/" JUMP_FILE, cell_state_folder());
	return out;
}

static void alarm_load(struct gateway *gateway)
{
	char path[PATH_MAX], text[32];
	long long step_us;

	if (file_read(path_print(path), text, sizeof text) <= 0)
		return;
	step_us = strtoll(text, NULL, 10);
	if (step_us < -CELL_TIME_MAX || step_us > CELL_TIME_MAX)
		return;
	gateway->clocks.jump.step_us = step_us;
	gateway_tell_health(gateway);
}

/* The timer never ends. It becomes readable each time that the clock is set. */
static void on_clock_set(struct ev_loop *, ev_io *watcher, int)
{
	uint64_t count;

	(void)!read(watcher->fd, &count, sizeof count);
	clocks_review(watcher->data);
}

int clock_jump_start(struct gateway *gateway, struct cell_error *err)
{
	const struct itimerspec never = { .it_value.tv_sec = NEVER_S };
	const int flags = TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET;
	ev_io *watcher = &gateway->clocks.jump.clock_set;
	/* It stays open until the process ends. */
	const int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);

	if (fd < 0 || timerfd_settime(fd, flags, &never, NULL) < 0)
		return cell_fail(err, -errno, "watching the clock: %s", strerror(errno));
	ev_io_init(watcher, on_clock_set, fd, EV_READ);
	watcher->data = gateway;
	ev_io_start(gateway->loop, watcher);
	alarm_load(gateway);
	clocks_review(gateway);
	return 0;
}

void clock_jump_note(struct gateway *gateway, int64_t offset_us)
{
	struct clock_jump *jump = &gateway->clocks.jump;
	const int64_t before_us = jump->offset_us;
	struct cell_error err;
	char text[32];

	jump->offset_us = offset_us;
	if (!offset_us || !before_us || llabs(offset_us - before_us) <= JUMP_US)
		return;
	jump->step_us = offset_us - before_us;
	cell_log(CELL_LOG_ERR, "clocks", "clock_jump", "step_s=%" PRId64,
		 jump->step_us / CELL_TIME_SECOND);
	(void)snprintf(text, sizeof text, "%" PRId64 "\n", jump->step_us);
	if (file_replace(cell_state_folder(), JUMP_FILE, text, &err) < 0)
		cell_log(CELL_LOG_WARN, "clocks", "not_stored", "reason=\"%s\"", err.text);
	gateway_tell_health(gateway);
}

int clock_jump_check(const struct gateway *gateway, struct cell_error *err)
{
	const int64_t step_us = gateway->clocks.jump.step_us;
	char span[SKEW_SPAN_SIZE];

	if (!step_us)
		return 0;
	/* Other nodes show 159 bytes of it. */
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "the time jumped %s %s, so waits may be wrong; see Clocks in "
			 "cell-gateway(8), then run on %s: cell gateway dismiss clock-jump",
			 skew_span_print(span, llabs(step_us)),
			 step_us < 0 ? "back" : "ahead", gateway->node);
}

int clock_jump_dismiss(struct gateway *gateway, struct cell_error *err)
{
	char path[PATH_MAX];
	const int r = path_remove(path_print(path), err);

	if (r < 0)
		return r;
	gateway->clocks.jump.step_us = 0;
	gateway_tell_health(gateway);
	return 0;
}
