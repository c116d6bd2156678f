/*
 * The parts of Cell that a build sees below /cell. The layout is that of an installation,
 * also if we run in the build tree.
 */
#pragma once

#include "../base/memory.h"

/* Add the options of cell-sandbox that show them. */
void sdk_show(struct strings *argv);

/* Text that changes when Cell or the compiler is replaced. It is cheap, and only for here. */
const char *sdk_stamp(void);
