/*
 * The parts of Cell that a build sees below /cell. The layout is that of an installation,
 * also if we run in the build tree.
 */
#pragma once

#include "../base/memory.h"

/* Add the options of cell-sandbox that show them. */
void sdk_show(struct strings *argv);

/* The same for `cell generate`, and for the runtime of LANGUAGE. */
void sdk_show_generator(struct strings *argv);
void sdk_show_runtime(struct strings *argv, const char *language);

/* Text that changes when Cell or the compiler is replaced. It is cheap, and only for here. */
const char *sdk_stamp(void);
