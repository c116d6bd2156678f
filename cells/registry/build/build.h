/*
 * Builds of packages: sandboxed, reproducible and cached. cell-package-build(7) has the
 * rules.
 *
 * The functions block, and take pins that workspace_fetch() has filled. They return 0,
 * CELL_PERMISSION_DENIED if the build or a product breaks a rule, CELL_FAILED_PRECONDITION if
 * the build fails, or another error. The text is in command->error, and a failed build's last
 * lines go to stderr. Results live until the command ends.
 */
#pragma once

#include "../resolve/lock.h"
#include "record.h"

#include <cell/internal/command.h>

/*
 * Build PIN and all that it needs, unless the cache has them. *RET_PRODUCTS is a folder with
 * cells/NAME/NAME.cell, include, lib and proto. Its path changes with any input of the build.
 */
int build_pin(struct command *command, struct pin *pin, const char **ret_products);

/* Build the pins of LOCK, and fill PACKAGES_FOLDER of the project in ROOT. */
int build_project(struct command *command, const struct lock *lock, const char *root);

/* Build a new release from its tree in FOLDER. The record is "" if it provides nothing. */
int build_record(struct command *command, const struct package *package, const char *folder,
		 const char **ret_record);

/* Build PIN anew, and compare with the record in its tag. */
int build_compare(struct command *command, struct pin *pin, struct comparison *ret);
