/*
 * The alarm clock-jump. When most clocks are set, they agree again at once. But a wait that
 * spans the jump ends early or late, so the alarm lasts until the owner dismisses it.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stdint.h>

struct clock_jump {
	int64_t offset_us; /* of the last time that most clocks agreed on; 0 = none */
	int64_t stored_us; /* the offset in the file */
	int64_t step_us;   /* of the last jump; 0 = there is no alarm */
};

/* Read the alarm of an earlier start, and its offset if the machine has not booted since. */
void clock_jump_load(struct clock_jump *jump);
/* Most clocks have OFFSET_US now, as in skew.h. Returns whether it has raised the alarm. */
bool clock_jump_note(struct clock_jump *jump, int64_t offset_us);
/* Returns 0 without an alarm. Else ERR has its text, for this NODE. */
int clock_jump_check(const struct clock_jump *jump, const char *node, struct cell_error *err);
int clock_jump_dismiss(struct clock_jump *jump, struct cell_error *err);
