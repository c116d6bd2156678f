/*
 * Handlers that the linker has left in an archive. Nothing refers to a handler, so the linker
 * takes its file only for another symbol, or under --whole-archive.
 */
#pragma once

#include "link.h"

/* Whether an archive of the link has a handler. */
bool link_may_omit(const struct link *link);

/* After the link of PROGRAM: warn of each handler that it lacks, if it has others of that
 * service. */
void link_omitted_report(const struct link *link, const char *program);
