/* A link without effects. It tells whether the real one would pass. */
#pragma once

#include "../cmdline/compiler.h"

/*
 * Link LINE with OBJECTS, as for link_read(), into FOLDER. It prints nothing.
 * False if it cannot try, as when the link has an input that can be read only once.
 */
bool link_trial_fails(const struct command_line *line, const struct compiler *compiler,
		      const char *const *objects, const char *folder,
		      struct cell_arena *arena);
