/* Tells a deploy whether the messages of a release would fit their topics. */
#pragma once

#include "stream.h"

#include <ops_release.cell.h>

/*
 * Try the newest version of RELEASE, and change nothing. If a message does not fit,
 * *RET_REFUSAL gets the reason, which lives in CALL. Never waits.
 */
int trial_run(struct stream *self, struct cell_call *call, const struct ops_release *release,
	      const char **ret_refusal);
