/* The tools and libraries of a build, as its sandbox shows them. */
#pragma once

#include "../resolve/lock.h"
#include "record.h"

#include <cell/internal/command.h>

/* Add those of PIN to RECORD. It works in the new FOLDER. Returns as sandbox_run(). */
int toolchain_record(struct command *command, const struct pin *pin, const char *folder,
		     struct record *record);
