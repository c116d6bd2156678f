#include "clock_jump.h"

#include "skew.h"

#include <cell/cell.h>
#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <cell/time.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define JUMP_US (60 * CELL_TIME_SECOND)
/* A smaller change of the offset is not stored. */
#define DRIFT_US (10 * CELL_TIME_SECOND)
/* It has `step_us`. */
#define JUMP_FILE "clock-jump"
/* It has the boot's id, a blank, and `offset_us`. */
#define OFFSET_FILE  "clock-offset"
#define BOOT_ID_SIZE 37

static const char *path_print(char out[static PATH_MAX], const char *name)
{
	(void)snprintf(out, PATH_MAX, "%s/%s", cell_state_folder(), name);
	return out;
}

/* The number that follows PREFIX in the file NAME, or 0. */
static int64_t number_load(const char *name, const char *prefix)
{
	char path[PATH_MAX], text[BOOT_ID_SIZE + 32];
	const char *digits;
	long long number;

	if (file_read(path_print(path, name), text, sizeof text) <= 0)
		return 0;
	digits = text_after(text, prefix);
	if (!digits)
		return 0;
	number = strtoll(digits, NULL, 10);
	return number >= -CELL_TIME_MAX && number <= CELL_TIME_MAX ? number : 0;
}

static void number_store(const char *name, const char *prefix, int64_t number)
{
	char text[BOOT_ID_SIZE + 32];
	struct cell_error err;

	/* Outside a node, as in tests, a gateway has no folder. */
	if (!cell_state_folder())
		return;
	(void)snprintf(text, sizeof text, "%s%" PRId64 "\n", prefix, number);
	if (file_replace(cell_state_folder(), name, text, &err) < 0)
		cell_log(CELL_LOG_WARN, "clocks", "not_stored", "reason=\"%s\"", err.text);
}

/* An offset counts from the machine's boot. Returns its id and a blank, or NULL. */
static const char *boot_print(char out[static BOOT_ID_SIZE + 1])
{
	char id[64];

	if (file_read("/proc/sys/kernel/random/boot_id", id, sizeof id) <= 0)
		return NULL;
	(void)snprintf(out, BOOT_ID_SIZE + 1, "%.36s ", id);
	return out;
}

void clock_jump_load(struct clock_jump *jump)
{
	char boot[BOOT_ID_SIZE + 1];

	jump->step_us = number_load(JUMP_FILE, "");
	if (boot_print(boot))
		jump->offset_us = jump->stored_us = number_load(OFFSET_FILE, boot);
}

bool clock_jump_note(struct clock_jump *jump, int64_t offset_us)
{
	const int64_t step_us = jump->offset_us ? offset_us - jump->offset_us : 0;
	const bool is_jump = llabs(step_us) > JUMP_US;
	char boot[BOOT_ID_SIZE + 1];

	if (is_jump) {
		jump->step_us = step_us;
		cell_log(CELL_LOG_ERR, "clocks", "clock_jump", "step_s=%" PRId64,
			 step_us / CELL_TIME_SECOND);
		number_store(JUMP_FILE, "", step_us);
	}
	jump->offset_us = offset_us;
	if (llabs(offset_us - jump->stored_us) > DRIFT_US) {
		jump->stored_us = offset_us;
		if (boot_print(boot))
			number_store(OFFSET_FILE, boot, offset_us);
	}
	return is_jump;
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
	const int r = path_remove(path_print(path, JUMP_FILE), err);

	if (r < 0)
		return r;
	jump->step_us = 0;
	return 0;
}
