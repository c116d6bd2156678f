#include "clock_jump.h"

#include "skew.h"

#include <cell/cell.h>
#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/time.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define JUMP_US (60 * CELL_TIME_SECOND)
/* It has `step_us`. */
#define JUMP_FILE "clock-jump"

static const char *path_print(char out[static PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/" JUMP_FILE, cell_state_folder());
	return out;
}

void clock_jump_load(struct clock_jump *jump)
{
	char path[PATH_MAX], text[32];
	long long step_us;

	if (file_read(path_print(path), text, sizeof text) <= 0)
		return;
	step_us = strtoll(text, NULL, 10);
	if (step_us >= -CELL_TIME_MAX && step_us <= CELL_TIME_MAX)
		jump->step_us = step_us;
}

bool clock_jump_note(struct clock_jump *jump, int64_t offset_us)
{
	const int64_t before_us = jump->offset_us;
	struct cell_error err;
	char text[32];

	jump->offset_us = offset_us;
	if (!offset_us || !before_us || llabs(offset_us - before_us) <= JUMP_US)
		return false;
	jump->step_us = offset_us - before_us;
	cell_log(CELL_LOG_ERR, "clocks", "clock_jump", "step_s=%" PRId64,
		 jump->step_us / CELL_TIME_SECOND);
	(void)snprintf(text, sizeof text, "%" PRId64 "\n", jump->step_us);
	if (file_replace(cell_state_folder(), JUMP_FILE, text, &err) < 0)
		cell_log(CELL_LOG_WARN, "clocks", "not_stored", "reason=\"%s\"", err.text);
	return true;
}

int clock_jump_check(const struct clock_jump *jump, const char *node, struct cell_error *err)
{
	char span[SKEW_SPAN_SIZE];

	if (!jump->step_us)
		return 0;
	/* Other nodes show 159 bytes of it. */
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "the time jumped %s %s, so waits may be wrong; see Clocks in "
			 "cell-gateway(8), then run on %s: cell gateway dismiss clock-jump",
			 skew_span_print(span, llabs(jump->step_us)),
			 jump->step_us < 0 ? "back" : "ahead", node);
}

int clock_jump_dismiss(struct clock_jump *jump, struct cell_error *err)
{
	char path[PATH_MAX];
	const int r = path_remove(path_print(path), err);

	if (r < 0)
		return r;
	jump->step_us = 0;
	return 0;
}
