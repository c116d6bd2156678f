/* Keeps the node's settings in its state directory, so that they last as long as that does.
 */
#pragma once

#include "launch.h"

/*
 * Note where the run directory's node.conf leads. If an editor has replaced a link into the
 * state directory by a file, move that file there, and make the link again.
 */
void conf_keep_link(struct launch *launch);

/* Bring the copy of machine/conf_copy.h up to date. */
void conf_keep_copy(struct launch *launch);

/* Why the settings would not last, with advice; or NULL. It lives in the daemon's arena. */
const char *conf_keep_fault(struct launch *launch);
