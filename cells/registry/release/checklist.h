/*
 * What a package's folder must have before its build is worth the wait. These functions
 * block, and their advice works from any folder.
 */
#pragma once

#include "../base/problems.h"
#include "draft.h"

/* Add all that keeps DRAFT from being a new release. READ is the outcome of draft_read(). */
void checklist_run(const struct draft *draft, const struct cell_error *read,
		   struct problems *problems, struct strings *warnings);

/* Only add a tracked file that differs from the commit. */
void checklist_changes(const struct draft *draft, struct problems *problems);

/* Why the project in FOLDER needs `make vendor`; NULL if it does not. */
const char *checklist_vendor(const char *folder);
