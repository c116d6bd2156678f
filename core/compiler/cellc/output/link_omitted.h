/*
 * Handlers, hooks and tables that the linker has left in an archive. Nothing refers to them,
 * so the linker takes their file only for another symbol, or under --whole-archive.
 */
#pragma once

#include "link.h"

/* Note what the LEN BYTES of the archive's member WHERE register. */
void link_omitted_read(struct link *link, const char *where, const uint8_t *bytes,
		       size_t len);

/* After the link of PROGRAM: warn of each of these that it lacks, if it has any handler. */
void link_omitted_report(const struct link *link, const char *program);
