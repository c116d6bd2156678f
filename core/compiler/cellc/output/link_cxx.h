/* Finds the C++ of a link that no compilation has checked for guards. */
#pragma once

#include "../cmdline/command.h"

/*
 * Warn of each such object of LINE. A shared library or a member of an archive is named only
 * if it shows a use of Cell. Returns the option that marks a shared library of checked C++,
 * or NULL if the output deserves no mark.
 */
const char *link_cxx_check(const struct command_line *line, struct cell_arena *arena);
