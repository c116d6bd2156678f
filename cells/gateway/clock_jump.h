/*
 * The alarm clock-jump. When most clocks are set, they agree again at once. But a wait that
 * spans the jump ends early or late, so the alarm lasts until the owner dismisses it.
 */
#pragma once

#include <cell/error.h>
#include <ev.h>
#include <stdint.h>

struct gateway;

struct clock_jump {
	int64_t offset_us; /* of the last time that most clocks agreed on; 0 = none */
	int64_t step_us;   /* of the last jump; 0 = there is no alarm */
	ev_io clock_set;   /* a gateway without links has no tick */
};

/* Read the alarm of an earlier start, and watch this machine's clock from now on. */
int clock_jump_start(struct gateway *gateway, struct cell_error *err);
/* Most clocks have OFFSET_US now, as in skew.h. 0: this node hears no other. */
void clock_jump_note(struct gateway *gateway, int64_t offset_us);
/* Returns 0 without an alarm. Else ERR has its text. */
int clock_jump_check(const struct gateway *gateway, struct cell_error *err);
int clock_jump_dismiss(struct gateway *gateway, struct cell_error *err);
